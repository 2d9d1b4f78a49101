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

// leaves has a worker leave something behind.
func (r *rig) leaves(id string) {
	r.t.Helper()
	_, err := r.c.Heartbeat(r.t.Context(), model.Heartbeat{
		Group: "orders", InstanceID: id, Subscriptions: []string{"work-of-" + id},
	})
	require.NoError(r.t, err)
	_, err = r.c.HandleShutdown(r.t.Context(), model.Shutdown{
		Group: "orders", InstanceID: id, Intent: model.IntentGraceful, HasDrainTimeout: true,
		DrainTimeout: time.Hour,
	})
	require.NoError(r.t, err)
}

func TestCreateSilence_ASilenceAndWhatItWithholdsSurviveAChangeOfLeader(t *testing.T) {
	t.Parallel()
	rc := newReceiver(t, nil)
	r := newRig(t, nil)
	hook := r.create(Registration{URL: rc.URL})
	hour := time.Hour
	s, err := r.w.CreateSilence(t.Context(), SilenceCreate{
		Group: "orders", Duration: &hour, Reason: "maintenance",
	})
	require.NoError(t, err)
	r.leaves("one")
	r.leaves("two")
	r.restart()
	assert.Equal(t, []string{s.ID}, func() (ids []string) {
		for _, active := range r.w.ActiveSilences() {
			ids = append(ids, active.ID)
		}
		return ids
	}())
	_, err = r.c.Heartbeat(t.Context(), model.Heartbeat{
		Group: "orders", InstanceID: "new", Subscriptions: []string{"work-of-one"},
	})
	require.NoError(t, err)
	assert.Empty(t, r.deliveries(hook.ID))

	require.NoError(t, r.w.EndSilence(t.Context(), s.ID))
	require.NoError(t, r.w.EndSilence(t.Context(), s.ID))
	got := rc.next(t)
	assert.Contains(t, string(got.body), "work-of-two")
	r.awaitDelivery(got.header.Get("webhook-id"), state.DeliveryDelivered)
	assert.Len(t, r.deliveries(hook.ID), 1, "what is over is told to nobody")
	ended, err := r.w.Silence(s.ID)
	require.NoError(t, err)
	assert.False(t, ended.Active(ended.EndedAt))
	assert.Equal(t, 3, ended.Silenced)
	require.ErrorIs(t, r.w.EndSilence(t.Context(), "sil_none"), model.ErrNotFound)
}

func TestCreateSilence_ASilenceEndsAtItsTimeAndTheLogSaysSo(t *testing.T) {
	t.Parallel()
	rc := newReceiver(t, nil)
	r := newRig(t, nil)
	r.create(Registration{URL: rc.URL})
	second := time.Second
	s, err := r.w.CreateSilence(t.Context(), SilenceCreate{
		Group: "orders", Duration: &second, Reason: "a short one",
	})
	require.NoError(t, err)
	r.leaves("one")
	assert.Contains(t, string(rc.next(t).body), "work-of-one")
	r.await("the log's word", func() bool {
		return strings.Contains(r.logs.String(), `msg="silence ended" silence_id=`+s.ID+" silenced_deliveries=1")
	})
}
