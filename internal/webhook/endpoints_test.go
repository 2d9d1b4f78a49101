package webhook

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

func TestPatch(t *testing.T) {
	t.Parallel()
	before, after := newReceiver(t, nil), newReceiver(t, nil)
	r := newRig(t, nil)
	withPassword := strings.Replace(before.URL, "://", "://u:secret@", 1)
	hook := r.create(Registration{
		URL: withPassword, Headers: map[string]string{"X-A": "1", "X-B": "2"}, Description: "d",
	})
	shown := r.webhook(hook.ID)
	headers := map[string]string{"X-A": shown.Headers["X-A"], "X-C": "3"}
	_, err := r.w.Patch(t.Context(), hook.ID, Patch{URL: &shown.URL, Headers: &headers})
	require.NoError(t, err)
	r.raise(1)
	got := before.next(t)
	assert.Equal(t, "1", got.header.Get("X-A"), "a redacted value sent back stays")
	assert.Empty(t, got.header.Get("X-B"))
	assert.Equal(t, "3", got.header.Get("X-C"))
	assert.NotEmpty(t, got.header.Get("Authorization"), "a redacted password sent back stays")

	types, groups, none := []string{"peer.*"}, []string{"orders"}, map[string]string{}
	v, err := r.w.Patch(t.Context(), hook.ID, Patch{
		URL: &after.URL, EventTypes: &types, Groups: &groups, Headers: &none,
	})
	require.NoError(t, err)
	assert.Equal(t, "d", v.Description)
	assert.Equal(t, types, v.EventTypes)
	assert.Empty(t, v.Headers)
	r.await("the attempt", func() bool { return r.webhook(hook.ID).Counts.Delivered == 1 })
	log, err := r.w.Deliveries(hook.ID, DeliveriesRequest{})
	require.NoError(t, err)
	assert.Equal(t, before.URL+"/[redacted]", log.Items[0].LastAttempt().To)
	assert.NotEqual(t, v.URLNumber, log.Items[0].LastAttempt().URLNumber)
	bad := []string{"nope"}
	_, err = r.w.Patch(t.Context(), hook.ID, Patch{EventTypes: &bad})
	assert.Equal(t, []string{"/event_types/0"}, pointers(err))
	assert.Equal(t, types, r.webhook(hook.ID).EventTypes)
	_, err = r.w.Patch(t.Context(), "wh_none", Patch{})
	require.ErrorIs(t, err, model.ErrNotFound)
}

func TestDeleteTakesTheLogAlong(t *testing.T) {
	t.Parallel()
	rc := newReceiver(t, statuses(500))
	r := newRig(t, func(o *Options) { o.RetrySchedule = []time.Duration{time.Hour} })
	hook := r.create(Registration{URL: rc.URL})
	id := deliveryID(r.raise(1), hook.ID)
	rc.next(t)
	require.NoError(t, r.w.Delete(t.Context(), hook.ID))
	require.ErrorIs(t, r.w.Delete(t.Context(), hook.ID), model.ErrNotFound)
	_, err := r.w.Get(hook.ID)
	require.ErrorIs(t, err, model.ErrNotFound)
	_, err = r.w.Deliveries(hook.ID, DeliveriesRequest{})
	require.ErrorIs(t, err, model.ErrNotFound)
	r.await("the deliveries to go", func() bool {
		_, err := r.w.Delivery(id)
		return err != nil
	})
	assert.Zero(t, r.w.Pending())
}

func TestDeliveries_LogIsTrimmedToTheNewestFinished(t *testing.T) {
	t.Parallel()
	rc := newReceiver(t, nil)
	r := newRig(t, func(o *Options) { o.LogLimit, o.AttemptsPerEndpoint = 5, 1 })
	hook := r.create(Registration{URL: rc.URL})
	other := r.create(Registration{URL: newReceiver(t, statuses(500)).URL})
	const events = 65
	var raised []string
	for n := range events {
		raised = append(raised, r.raise(n))
	}
	newest := deliveryID(raised[events-1], hook.ID)
	r.awaitDelivery(newest, state.DeliveryDelivered)
	r.await("the log to be trimmed", func() bool { return len(r.deliveries(hook.ID)) <= 5 })
	left := r.deliveries(hook.ID)
	require.Len(t, left, 5)
	assert.Equal(t, newest, left[0].ID)
	assert.Equal(t, raised[60], left[4].EventID)
	assert.NotNil(t, r.deliveries(other.ID))
}

func TestListsArePaged(t *testing.T) {
	t.Parallel()
	rc := newReceiver(t, statuses(200, 400))
	r := newRig(t, func(o *Options) { o.RetrySchedule, o.AttemptsPerEndpoint = []time.Duration{}, 1 })
	hook := r.create(Registration{URL: rc.URL})
	second := r.create(Registration{URL: rc.URL, EventTypes: []string{"peer.*"}})
	third := r.create(Registration{URL: rc.URL, EventTypes: []string{"peer.*"}})
	var raised []string // the newest first
	for n := range 7 {
		raised = append([]string{r.raise(n)}, raised...)
	}
	r.await("all to be done", func() bool {
		c := r.webhook(hook.ID).Counts
		return c.Delivered == 1 && c.Dead == 6
	})
	var seen []string
	page := DeliveriesRequest{Page: model.Page{Limit: 3}}
	for {
		list, err := r.w.Deliveries(hook.ID, page)
		require.NoError(t, err)
		assert.Equal(t, 7, list.Total)
		for _, d := range list.Items {
			seen = append(seen, d.EventID)
		}
		page.Cursor = list.NextCursor
		if page.Cursor == "" {
			break
		}
	}
	assert.Equal(t, raised, seen, "newest first")
	dead, err := r.w.Deliveries(hook.ID, DeliveriesRequest{Status: state.DeliveryDead})
	require.NoError(t, err)
	assert.Equal(t, 6, dead.Total)
	assert.Len(t, dead.Items, 6)

	hooks, err := r.w.List(model.Page{Limit: 2})
	require.NoError(t, err)
	require.Len(t, hooks.Items, 2)
	assert.Equal(t, 3, hooks.Total)
	rest, err := r.w.List(model.Page{Limit: 2, Cursor: hooks.NextCursor})
	require.NoError(t, err)
	assert.Len(t, rest.Items, 1)
	assert.Empty(t, rest.NextCursor)
	// Those made within one millisecond stand in any order.
	listed := []string{hooks.Items[0].ID, hooks.Items[1].ID, rest.Items[0].ID}
	assert.ElementsMatch(t, []string{hook.ID, second.ID, third.ID}, listed)
	assert.IsIncreasing(t, listed)

	for _, bad := range []model.Page{{Limit: -1}, {Limit: 1001}, {Cursor: "%"}, {Cursor: "bnVsbA"}} {
		_, err := r.w.List(bad)
		require.ErrorIs(t, err, model.ErrInvalid)
		_, err = r.w.Deliveries(hook.ID, DeliveriesRequest{Page: bad})
		require.ErrorIs(t, err, model.ErrInvalid)
	}
	_, err = r.w.Deliveries(hook.ID, DeliveriesRequest{Status: "lost"})
	assert.Equal(t, []string{"/status"}, pointers(err))
}
