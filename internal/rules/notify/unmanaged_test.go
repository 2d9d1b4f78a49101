package notify

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/coordsvc/coordsvc/internal/state"
)

func TestTeamAdmins_ManageAWebhookOnlyWithAllItsGroups(t *testing.T) {
	t.Parallel()
	admin := func(kind string, groups ...string) state.Credential {
		return state.Credential{Kind: kind, Scope: "admin", Groups: groups}
	}
	expired := admin("token", "a", "b")
	expired.ExpiresAt = "2001-01-01T00:00:00Z"
	for name, c := range map[string]struct {
		file    []state.Credential
		managed bool
	}{
		"a token":             {[]state.Credential{admin("token", "a", "b", "c")}, true},
		"an expired token":    {[]state.Credential{expired}, true},
		"a pattern":           {[]state.Credential{{Scope: "admin", GroupPatterns: []string{"?"}}}, true},
		"two identities":      {[]state.Credential{admin("identity", "a"), admin("identity", "b")}, true},
		"two tokens":          {[]state.Credential{admin("token", "a"), admin("token", "b")}, false},
		"the service's admin": {[]state.Credential{admin("token")}, false},
		"an operator":         {[]state.Credential{{Scope: "operator", Groups: []string{"a", "b"}}}, false},
	} {
		w := &state.Webhook{OfTeam: true, Groups: []string{"a", "b"}}
		assert.Equal(t, c.managed, isManaged(w, TeamAdmins(c.file)), name)
	}
}
