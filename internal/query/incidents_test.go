package query

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

func TestMaySeeIncident_ATeamSeesItsOwnAndASuspension(t *testing.T) {
	t.Parallel()
	team := model.Team{Groups: []string{"mine"}}
	for _, tc := range []struct {
		group string
		kind  model.EventType
		want  bool
	}{
		{"mine", model.EventSubscriptionOrphaned, true},
		{"mine", model.EventWebhookBroken, true},
		{"theirs", model.EventSubscriptionOrphaned, false},
		{"theirs", model.EventWebhookBroken, false},
		{"", model.EventWebhookBroken, false},
		{"", model.EventStoreFilling, false},
		{"", model.EventDetectionSuspended, true},
	} {
		r := &state.Incident{Group: tc.group, Kinds: []model.EventType{tc.kind}}
		assert.Equal(t, tc.want, maySeeIncident(team, r), tc)
		assert.True(t, maySeeIncident(model.Team{}, r), tc)
	}
}

func TestSeenBy_HidesOtherWebhooksAndTheServicesCauses(t *testing.T) {
	t.Parallel()
	own := state.Message{WebhookID: "wh_1", Name: "ours", Owner: "mine", Format: state.FormatSlack}
	r := Incident{
		Messages:        []state.Message{own, {WebhookID: "wh_2", Name: "platform", Format: state.FormatPagerDuty}},
		Findings:        []state.Finding{{What: "suspended", Cause: "the store at 10.0.0.1 is slow"}},
		Acknowledgement: &state.Acknowledgement{By: "root", Note: "the password has expired"},
	}
	seen := r.SeenBy(model.Team{Groups: []string{"mine"}})
	assert.Equal(t, []state.Message{own, {Format: state.FormatPagerDuty}}, seen.Messages)
	assert.Equal(t, []state.Finding{{What: "suspended"}}, seen.Findings)
	assert.Equal(t, &state.Acknowledgement{}, seen.Acknowledgement)
	assert.Equal(t, "platform", r.Messages[1].Name, "the stored record is unchanged")
}
