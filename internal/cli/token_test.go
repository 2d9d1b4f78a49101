package cli

import (
	"crypto/sha256"
	"encoding/hex"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/auth"
)

// newToken runs `token new` and returns the token, which is all that it prints.
func newToken(t *testing.T, args ...string) string {
	t.Helper()
	code, out, errOut := execute(t, nil, append([]string{"token", "new"}, args...)...)
	require.Equal(t, exitOK, code, errOut)
	assert.Empty(t, errOut)
	require.Regexp(t, `^coordsvc_[0-9a-z]{8}_[0-9a-z]{52}\n$`, out)
	return strings.TrimSpace(out)
}

func TestTokenNewCommand_ANewTokenIsThePrincipalThatItsFlagsSay(t *testing.T) {
	path := filepath.Join(t.TempDir(), "tokens.yaml")
	worker := newToken(t, "--auth-file", path, "--name", "orders worker", "--scope", "worker",
		"--group", "a,b", "--group", "c", "--instance", "w-*", "--instance", "v[0-9]")
	admin := newToken(t, "--auth-file", path, "--name", "alice", "--scope", "admin")
	tokens, err := auth.Load(path)
	require.NoError(t, err)
	assert.Empty(t, tokens.Warnings())
	for token, want := range map[string]auth.Principal{
		worker: {
			Name: "orders worker", Scope: auth.Worker, Groups: []string{"a", "b", "c"},
			Instances: []string{"w-*", "v[0-9]"},
		},
		admin: {Name: "alice", Scope: auth.Admin},
	} {
		got, ok := tokens.Verify(token)
		assert.True(t, ok)
		assert.Equal(t, want, got.Principal)
	}
}

func TestTokenNewCommand_TakesAnExpiryAndARateLimit(t *testing.T) {
	path := filepath.Join(t.TempDir(), "tokens.yaml")
	args := []string{"--auth-file", path, "--name", "ann", "--scope", "viewer"}
	newToken(t, append(args, "--expires", "90d", "--rate-limit", "off")...)
	newToken(t, append(args, "--expires", "2999-01-31", "--rate-limit", "25")...)
	tokens, err := auth.Load(path)
	require.NoError(t, err)
	first := tokens.Entries()[0]
	assert.Equal(t, 90*24*time.Hour, first.ExpiresAt.Sub(first.CreatedAt))
	assert.Equal(t, auth.Unlimited, first.RateLimit)
	_, out, _ := execute(t, nil, "token", "list", "--auth-file", path)
	assert.Regexp(t, `EXPIRES +RATE LIMIT\n.* off\n.* 2999-01-31T00:00:00Z +25\n`, out)
	for _, wrong := range [][]string{
		{"--expires", "0"},
		{"--expires", "2020-01-01"},
		{"--expires", "soon"},
		{"--rate-limit", "1.5"},
		{"--expires", "9999-12-31T23:00:00-05:00"},
	} {
		code, _, errOut := execute(t, nil, slices.Concat([]string{"token", "new"}, args, wrong)...)
		assert.Equal(t, exitUsage, code, wrong)
		assert.Contains(t, errOut, wrong[0]+" must be")
	}
}

func TestListTokens_TheListShowsWhoseTokensThereAreAndNeverTheTokens(t *testing.T) {
	path := filepath.Join(t.TempDir(), "tokens.yaml")
	secrets := []string{
		newToken(t, "--auth-file", path, "--name", "orders", "--scope", "worker", "--group", "a", "--group", "b",
			"--instance", "w-*"),
		newToken(t, "--auth-file", path, "--name", "alice", "--scope", "operator"),
	}
	require.NoError(t, os.Chmod(path, 0o644))
	code, out, errOut := execute(t, []string{"COORDSVC_AUTH_FILE=" + path}, "token", "list")
	require.Equal(t, exitOK, code, errOut)
	created := regexp.MustCompile(`\d{4}-\d\d-\d\dT\d\d:\d\d:\d\dZ`)
	assert.Equal(t, ""+
		"NAME    SCOPE     GROUPS  INSTANCES  CREATED\n"+
		"orders  worker    a,b     w-*        TIME\n"+
		"alice   operator  (all)   (all)      TIME\n", created.ReplaceAllString(out, "TIME"))
	assert.Contains(t, errOut, "coordsvc: warning: "+path+" has mode 0644")
	for _, secret := range secrets {
		sum := sha256.Sum256([]byte(secret))
		for _, hidden := range []string{
			secret[len("coordsvc_"):], secret[len(secret)-52:], hex.EncodeToString(sum[:]),
		} {
			assert.NotContains(t, out+errOut, hidden)
		}
	}
}

func TestTokenError_WhatIsWrongWithATokenHasItsExitCode(t *testing.T) {
	dir := t.TempDir()
	path, missing, damaged := filepath.Join(dir, "tokens.yaml"), filepath.Join(dir, "missing.yaml"),
		filepath.Join(dir, "damaged.yaml")
	newToken(t, "--auth-file", path, "--name", "alice", "--scope", "admin")
	require.NoError(t, os.WriteFile(damaged, []byte("tokens:\n  - name: alice\n"), 0o600))
	before, err := os.ReadFile(path)
	require.NoError(t, err)
	for name, c := range map[string]struct {
		args []string
		code int
		text string
	}{
		"no file": {
			[]string{"new", "--name", "a", "--scope", "admin"}, exitUsage, "--auth-file is missing",
		},
		"no file to list": {[]string{"list"}, exitUsage, "--auth-file is missing"},
		"no name": {
			[]string{"new", "--auth-file", path, "--scope", "admin"},
			exitUsage,
			"name: is empty; name the token's user",
		},
		"no scope": {
			[]string{"new", "--auth-file", path, "--name", "a"},
			exitUsage,
			`scope: "" is not a scope; use worker, members, viewer, operator or admin`,
		},
		"another scope": {
			[]string{"new", "--auth-file", path, "--name", "a", "--scope", "root"}, exitUsage, `scope: "root" is not a scope`,
		},
		"a malformed pattern": {
			[]string{"new", "--auth-file", path, "--name", "a", "--scope", "worker", "--instance", "[a"},
			exitUsage,
			`instances: "[a" has a class`,
		},
		"an empty group": {
			[]string{"new", "--auth-file", path, "--name", "a", "--scope", "worker", "--group", ""},
			exitUsage,
			"--group is empty",
		},
		"another binding": {
			[]string{"new", "--auth-file", path, "--name", "alice", "--scope", "viewer"},
			exitUsage,
			"have one name but differ in scope",
		},
		"a damaged file": {
			[]string{"new", "--auth-file", damaged, "--name", "a", "--scope", "admin"},
			exitUsage,
			`damaged.yaml:2: token 1 ("alice"): id is missing`,
		},
		"a damaged list": {
			[]string{"list", "--auth-file", damaged}, exitUsage, `damaged.yaml:2: token 1 ("alice"): id is missing`,
		},
		"a file that is gone": {[]string{"list", "--auth-file", missing}, exitFailed, "no such file"},
		"no directory": {
			[]string{"new", "--auth-file", filepath.Join(missing, "f"), "--name", "a", "--scope", "admin"},
			exitFailed,
			"no such file",
		},
		"an argument": {[]string{"new", "alice"}, exitUsage, "unknown command"},
		"an unknown flag": {
			[]string{"new", "--nmae", "alice"}, exitUsage, "unknown flag: --nmae; see `coordsvc token new --help`",
		},
	} {
		code, out, errOut := execute(t, nil, append([]string{"token"}, c.args...)...)
		assert.Equal(t, c.code, code, name)
		assert.Contains(t, errOut, c.text, name)
		assert.Empty(t, out, name)
	}
	after, err := os.ReadFile(path)
	require.NoError(t, err)
	assert.Equal(t, string(before), string(after))
	assert.NoFileExists(t, missing)
}

func TestTokenNewCommand_ReadsAListOfGroups(t *testing.T) {
	file := "--auth-file=" + filepath.Join(t.TempDir(), "tokens.yaml")
	newToken(t, file, "--name", "team", "--scope", "worker", "--group", "orders, billing")
	newToken(t, file, "--name", "other", "--scope", "worker", "--group", "mail")
	_, out, _ := execute(t, nil, "token", "list", file, "--group", "billing")
	assert.Contains(t, out, "team")
	assert.NotContains(t, out, "other")
}
