package web

import (
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/auth"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/query"
	"github.com/coordsvc/coordsvc/internal/webhook"
)

// twoTeams views all groups, and operates one.
type twoTeams struct {
	session

	group string
}

func (l *twoTeams) Authenticate(*http.Request) (auth.Principal, error) {
	p := auth.Principal{Scope: auth.Operator, Groups: []string{l.group}}
	p.Entries = []auth.Principal{p, {Scope: auth.Viewer}}
	return p, nil
}

// narrowable is for pages that read no webhook of a team.
type narrowable struct{ Webhooks }

func (narrowable) For(model.Team) *webhook.Webhooks { return nil }

func (s *stage) SummaryOf(model.Team) query.Summary { return s.BoundedSummary("") }

func TestMayDoTo_OffersAndAllowsActionsOnlyInTheOperatedGroup(t *testing.T) {
	t.Parallel()
	stage := rollout()
	peers, err := stage.Peers(query.PeerQuery{})
	require.NoError(t, err)
	hooks := narrowable{stage.hooks}
	peer := peers.Items[0]
	for group, operates := range map[string]bool{peer.Group: true, "another": false} {
		h, err := New(Options{Service: stage, Reader: stage, Webhooks: hooks, Login: &twoTeams{group: group}})
		require.NoError(t, err)
		page := get(t, h, "/peers/"+peer.InstanceID+"?group="+peer.Group)
		require.Equal(t, http.StatusOK, page.Code)
		assert.Equal(t, operates, strings.Contains(page.Body.String(), "/actions/"), group)
		question := get(t, h, "/actions/cordon?peer="+pairValue(peer.Group, peer.InstanceID))
		assert.Equal(t, operates, question.Code == http.StatusOK, group)
		assert.NotContains(t, get(t, h, "/system").Body.String(), "/actions/hand-over")
		assert.Equal(t, http.StatusForbidden, get(t, h, "/actions/hand-over").Code)
	}
}
