//go:build compat

package compat

import (
	"encoding/json"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/auth"
	"github.com/coordsvc/coordsvc/test/program"
)

func TestCompatReleasedTokenFile(t *testing.T) {
	t.Parallel()
	program.EachSince(t, program.Format1, func(t *testing.T, release program.Release) {
		file, err := auth.Load(release.Recorded(t, "tokens.yaml"))
		require.NoError(t, err)
		var secrets map[string]string
		require.NoError(t, json.Unmarshal([]byte(read(t, release.Recorded(t, "tokens.json"))), &secrets))
		verify := func(want auth.Principal) auth.Entry {
			entry, known := file.Verify(secrets[want.Name])
			assert.True(t, known, want.Name)
			assert.Equal(t, want, entry.Principal)
			return entry
		}
		shop := []string{"shop"}
		verify(auth.Principal{Name: "root", Scope: auth.Admin})
		verify(auth.Principal{Name: "shop-worker", Scope: auth.Worker, Groups: shop, Instances: []string{"w-*"}})
		if release.AtLeast(program.Format3) {
			limited := verify(auth.Principal{Name: "limited", Scope: auth.Viewer, RateLimit: 5})
			assert.Equal(t, "2035-01-31", limited.ExpiresAt.Format(time.DateOnly))
			account, _ := file.Account("orders/invoices")
			assert.True(t, account.BindToPod)
			assert.Equal(t, []string{"orders"}, account.Groups)
		}
		if release.AtLeast(program.Format4) {
			verify(auth.Principal{Name: "signup", Scope: auth.Members, GroupPatterns: []string{"feed*"}})
			require.Len(t, file.Identities(), 2)
			assert.Equal(t, auth.Principal{Name: "groups=shop-team", Scope: auth.Operator, Groups: shop},
				file.Identities()[1].Principal)
		}
	})
}
