package notify

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

func TestWants_ATeamsWebhookGetsNoEventOfTheService(t *testing.T) {
	t.Parallel()
	w := &state.Webhook{Enabled: true, EventTypes: []string{"*"}, Groups: []string{"own"}, OfTeam: true}
	for group, want := range map[string]bool{"own": true, "other": false, "": false} {
		e := &model.Event{Type: model.EventWebhookDisabled, Data: model.EventData{Group: group}}
		assert.Equal(t, want, wantsEvent(new(state.New()), w, e), group)
	}
}

func TestWants_ATeamsWebhookGetsOnlyTheTeamsGroups(t *testing.T) {
	t.Parallel()
	w := &state.Webhook{Enabled: true, EventTypes: []string{"*"}, OfTeam: true}
	wants := func(group string) bool {
		e := &model.Event{Type: model.EventPeerJoined, Data: model.EventData{Group: group}}
		return wantsEvent(new(state.New()), w, e)
	}
	assert.False(t, wants("other"), "an earlier version has let the service's admin clear its groups")
	assert.False(t, isManaged(w, []model.Team{{Patterns: []string{"*"}}}))

	w.SetGroups([]string{"shop-[a-z]*"}, []string{"shop-[a-z]*"})
	assert.Equal(t, []bool{true, false, false}, []bool{wants("shop-new"), wants("other"), wants("")})
	assert.True(t, isManaged(w, []model.Team{{Patterns: w.GroupPatterns}}))
	assert.False(t, isManaged(w, []model.Team{{Groups: w.Groups}}))
}

func TestRecipients_ATeamsWebhooksShareOneQueue(t *testing.T) {
	t.Parallel()
	r := Rules{&Settings{Queue: 10, Log: 4}}
	d := &state.Draft{State: state.New(), Recipients: r.Recipients}
	d.Open(time.Unix(1, 0))
	for id, ofTeam := range map[string]bool{"a": true, "b": true, "admin's": false} {
		d.PutWebhook(&state.Webhook{
			ID: id, Enabled: true, EventTypes: []string{"*"}, Groups: []string{"own"}, OfTeam: ofTeam,
		})
	}
	for range 20 {
		d.Open(d.Now)
		d.Emit(model.EventPeerJoined, model.EventData{Group: "own"})
		d.Close()
	}
	for id, want := range map[string][]int{"a": {5, 2}, "b": {5, 2}, "admin's": {10, 4}} {
		assert.Equal(t, want, []int{CountPending(&d.State, id), d.Deliveries.Count(id, state.DeliveryDead)}, id)
	}
	assert.Positive(t, d.Usage.Of(model.ResourceMemory, "own"))
}
