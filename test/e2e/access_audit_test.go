//go:build e2e

package e2e

import (
	"fmt"
	"net/http"
	"net/url"
	"os"
	"os/user"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestARestoreRevivesNoSessionAndIsAudited(t *testing.T) {
	t.Parallel()
	dir, file, backup := t.TempDir(), filepath.Join(t.TempDir(), "tokens.yaml"), filepath.Join(t.TempDir(), "backup")
	token := newToken(t, file, "admin")
	s := serve(t, dir, "--auth-file", file)
	session := s.logIn(token)
	require.NoError(t, os.WriteFile(backup, []byte(s.fetch("/v1/backup", nil, session...).text), 0o600))
	s.fetch("/logout", url.Values{}, session...)
	s.terminate()
	require.Empty(t, operate(t, "", "store", "restore", backup, "--data-dir", dir, "--replace").err)
	s = serve(t, dir, "--auth-file", file)
	assert.Equal(t, http.StatusUnauthorized, s.fetch("/v1/peers", nil, session...).status)
	s.awaitLogged(`"action":"store.restore"`, 1)
	s.terminate()
	s = serve(t, dir, "--auth-file", file)
	s.awaitLogged("leader.changed", 1)
	assert.NotContains(t, s.logged(), "store.restore", "only one leader logs it")
	assert.Subset(t, items(t, s.with(token).get("/v1/audit?action=store.restore"))[0], object{"via": "store"})
}

func TestChangesOfTheTokenFileAreAudited(t *testing.T) {
	t.Parallel()
	dir, file := t.TempDir(), filepath.Join(t.TempDir(), "tokens.yaml")
	admin := newToken(t, file, "admin")
	onlyAdmin, err := os.ReadFile(file)
	require.NoError(t, err)
	s := serve(t, dir, "--auth-file", file)
	newToken(t, file, "viewer", "--name", "ann", "--group", "orders")
	s.awaitLogged(`"action":"token.create"`, 2)
	s.terminate()
	const edits = "    expires_at: 9999-12-31T23:59:59-05:00\n" + // in UTC, that is the year 10000
		"service_accounts:\n  - {namespace: orders, name: worker, scope: worker}\n"
	require.NoError(t, os.WriteFile(file, append(onlyAdmin, edits...), 0o600))
	s = serve(t, dir, "--auth-file", file)
	s.awaitLogged(`"action":"token.delete"`, 1)

	me, err := user.Current()
	require.NoError(t, err)
	var records []string
	for _, r := range items(t, s.with(admin).get("/v1/audit")) {
		records = append(records, fmt.Sprint(r["action"], " ", r["changes"].([]any)[0].(object)["name"], " ", r["by"]))
	}
	assert.ElementsMatch(t, []string{
		"token.create admin " + me.Username, "token.create ann " + me.Username,
		"token.create orders/worker <nil>", "token.update admin <nil>", "token.delete ann <nil>",
	}, records)
}
