package notify

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

func TestSilences_AllFiltersMustMatch(t *testing.T) {
	t.Parallel()
	event := func(group, id string, subs ...string) *model.Event {
		return &model.Event{Data: model.EventData{Group: group, InstanceID: id, Subscriptions: subs}}
	}
	for _, c := range []struct {
		what    string
		silence state.Silence
		event   *model.Event
		matches bool
	}{
		{"the group", state.Silence{Group: "orders"}, event("orders", "w"), true},
		{"another group", state.Silence{Group: "orders"}, event("bills", "w"), false},
		{"the peer of any group", state.Silence{InstanceID: "w*"}, event("bills", "w1"), true},
		{"all subscriptions", state.Silence{Subscription: "eu-*"}, event("orders", "w", "eu-1", "eu-2"), true},
		{"one of two subscriptions", state.Silence{Subscription: "eu-*"}, event("orders", "w", "eu-1", "us-1"), false},
		{"a subscription where none is named", state.Silence{Subscription: "eu-*"}, event("orders", "w"), false},
		{"the group, not the peer", state.Silence{Group: "orders", InstanceID: "x"}, event("orders", "w"), false},
		{"what is about no group", state.Silence{InstanceID: "*"}, event("", ""), false},
		{"what is about a group as a whole", state.Silence{Group: "orders"}, event("orders", ""), true},
		{"a group as a whole, by a pattern of peers", state.Silence{InstanceID: "w*"}, event("orders", ""), false},
	} {
		assert.Equal(t, c.matches, silenceMatches(&c.silence, c.event), c.what)
	}
}

func TestWants_FiltersByTypeAndGroup(t *testing.T) {
	t.Parallel()
	event := func(typ model.EventType, group string) *model.Event {
		return &model.Event{Type: typ, Data: model.EventData{Group: group}}
	}
	for _, c := range []struct {
		patterns, groups []string
		event            *model.Event
		want             bool
	}{
		{[]string{"orphan.*"}, nil, event(model.EventOrphanDetected, "a"), true},
		{[]string{"orphan.*"}, nil, event(model.EventPeerStale, "a"), false},
		{[]string{"orphan.detected"}, nil, event(model.EventOrphanResolved, "a"), false},
		{[]string{"peer.*", "orphan.resolved"}, nil, event(model.EventOrphanResolved, "a"), true},
		{[]string{"*"}, nil, event(model.EventLeaderChanged, ""), true},
		{[]string{"*"}, []string{"a"}, event(model.EventPeerStale, "b"), false},
		{[]string{"*"}, []string{"a", "b"}, event(model.EventPeerStale, "b"), true},
		{[]string{"*"}, []string{"a"}, event(model.EventLeaderChanged, ""), true},
	} {
		w := &state.Webhook{Enabled: true, EventTypes: c.patterns, Groups: c.groups}
		assert.Equal(t, c.want, wantsEvent(new(state.New()), w, c.event),
			"%v %v %s/%s", c.patterns, c.groups, c.event.Type, c.event.Data.Group)
	}
}

func TestUpdateEndpoint_DisablesAfterFiveDaysOfFailures(t *testing.T) {
	t.Parallel()
	const fiveDays = 5 * 24 * time.Hour
	type step struct {
		at      time.Duration
		success bool
		enabled bool
	}
	for name, steps := range map[string][]step{
		"failing all the time": {
			{0, false, true},
			{40 * time.Hour, false, true},
			{80 * time.Hour, false, true},
			{fiveDays - 1, false, true},
			{fiveDays, false, false},
		},
		"one success in between": {
			{0, false, true},
			{40 * time.Hour, false, true},
			{80 * time.Hour, true, true},
			{fiveDays, false, true},
			{fiveDays + 40*time.Hour, false, true},
		},
		"two failures long apart": {{0, false, true}, {10 * fiveDays, false, true}},
	} {
		r := Rules{&Settings{DisableAfter: fiveDays}}
		d := &state.Draft{State: state.New()}
		start := time.Now()
		d.Open(start)
		d.PutWebhook(&state.Webhook{ID: "e", Enabled: true})
		for i, s := range steps {
			d.Now = start.Add(s.at)
			r.updateEndpoint(d, d.Webhooks.Get("e"), &state.Delivery{},
				&AttemptResult{Success: s.success})
			assert.Equal(t, s.enabled, d.Webhooks.Get("e").Enabled, "%s: step %d", name, i)
		}
	}
}
