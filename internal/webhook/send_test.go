package webhook

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/rules/notify"
	"github.com/coordsvc/coordsvc/internal/state"
	"github.com/coordsvc/coordsvc/test/timed"
)

// overloaded is a leader whose ledger refuses every attempt.
type overloaded struct {
	Ledger

	calls int
}

func (l *overloaded) Fence() (model.Fence, bool) { return model.Fence{}, l.calls < 1000 }

func (l *overloaded) RecordAttempt(context.Context, *notify.AttemptResult) (*state.Delivery, error) {
	l.calls++
	return nil, model.ErrUnavailable
}

func TestRecordBacksOffFromABusyLedger(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := &overloaded{}
		ctx, cancel := context.WithTimeoutCause(t.Context(), 10*time.Second, errInterrupted)
		defer cancel()
		New(l, Options{Elector: l}).record(ctx, &notify.AttemptResult{})
		assert.Equal(t, 17, l.calls)
	})
}

func TestNextLooksOnlyAtManualDeliveriesOfADisabledEndpoint(t *testing.T) {
	d, disabled := &state.Draft{State: state.New()}, &state.Webhook{ID: "wh"}
	d.Open(time.Now())
	s := &sender{e: New(nil, Options{}), endpoints: map[string]*endpointState{}}
	fastest := func() time.Duration { return timed.LeastWork(t, func() { s.newScheduler(&d.State, disabled).next() }) }
	empty := fastest()
	for i := range 5000 {
		d.PutDelivery(&state.Delivery{ID: fmt.Sprint("msg_", i), WebhookID: "wh", NextAttemptAt: d.Now})
	}
	assert.Less(t, fastest(), 50*empty)
}

func TestStartForgetsThePauseOfADeletedEndpoint(t *testing.T) {
	s := &sender{e: New(nil, Options{Elector: &overloaded{}}), endpoints: map[string]*endpointState{"deleted": {}}}
	s.start(t.Context(), new(state.New()))
	assert.Empty(t, s.endpoints)
}

func (*overloaded) View() *state.State { return new(state.New()) }

func TestRetryRefusesAnUnknownDeliveryWithoutTheWriter(t *testing.T) {
	_, err := New(&overloaded{}, Options{Elector: &elector{}}).Retry(t.Context(),
		"msg_unknown") // its Change would panic
	assert.ErrorIs(t, err, model.ErrNotFound)
}

// drafted is a ledger that the test writes by hand.
type drafted struct {
	Ledger

	draft state.Draft
}

func (l *drafted) View() *state.State { return &l.draft.State }

func TestIndexDuesFindsWithoutAScanAndShrinks(t *testing.T) {
	l := &drafted{draft: state.Draft{State: state.New()}}
	d, e := &l.draft, New(l, Options{Elector: &elector{}})
	d.Recipients = func(*state.Draft, *model.Event, json.RawMessage, string) []string { return []string{"a", "b"} }
	var id string
	for range 1000 {
		d.Open(time.Now())
		d.Emit(model.EventPeerJoined, model.EventData{})
		d.Close()
		id = notify.DeliveryID(d.Emitted()[0].ID, "b")
		found, err := e.Delivery(id)
		require.NoError(t, err)
		require.Equal(t, "b", found.WebhookID)
	}
	assert.Less(t, testing.AllocsPerRun(10, func() { _, _ = e.Delivery("msg_unknown") }), 50.0)
	d.Open(time.Now())
	for _, webhook := range []string{"b", "a"} {
		for _, place := range slices.Collect(d.Unsent.ForWebhook(webhook)) {
			d.RemoveUnsent(place, webhook)
		}
		_, err := e.Delivery(id)
		require.ErrorIs(t, err, model.ErrNotFound)
	}
	assert.Empty(t, e.pending.places)
}
