//go:build e2e

package e2e

import (
	"net/http"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// Maintenance: one peer leaves its work open, one is back in time; a kill lies in between.
func TestASilencedOrphanIsShownAndDeliveredAtTheEndIfItIsStillOpen(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	s := serve(t, dir)
	rc := newReceiver(t)
	rc.register(s, "orphan.*", "peer.joined")
	silence := s.call(http.StatusCreated, http.MethodPost, "/v1/silences",
		object{"instance_id": "worker-*", "duration_seconds": 600, "reason": "new kernel"})
	id, ok := silence["id"].(string)
	require.True(t, ok)
	leave := object{"intent": "maintenance", "drain_timeout_seconds": 0}
	for _, worker := range []string{"worker-1", "worker-2"} {
		s.beat(worker, object{"subscriptions": []string{"work of " + worker}})
		s.call(http.StatusAccepted, http.MethodPost, "/v1/shutdowns", with(leave, object{"instance_id": worker}))
		eventually(t, "the orphan is in the journal",
			func() bool { return len(about(s.events("orphan.detected"), worker)) == 1 })
	}
	assert.Len(t, items(t, s.get("/v1/orphans?state=open")), 2, "shown as ever")
	s.beat("survivor", object{"subscriptions": []string{"work of worker-2"}})
	eventually(t, "what is not silenced is delivered", func() bool { return len(rc.deliveries("peer.joined")) == 1 })
	assert.Empty(t, rc.deliveries("orphan.detected"))

	s.kill()
	s = serve(t, dir)
	s.beat("late", object{})
	eventually(t, "the next leader delivers", func() bool {
		return slices.ContainsFunc(rc.deliveries("peer.joined"),
			func(d delivery) bool { return d.event.Data.InstanceID == "late" })
	})
	assert.Empty(t, rc.deliveries("orphan.detected"))
	assert.Greater(t, s.get("/v1/silences/" + id)["silenced_deliveries"], 1.0)

	open := map[any]bool{}
	for _, o := range items(t, s.get("/v1/orphans?state=open")) {
		open[o["instance_id"]] = true
	}
	require.NotEmpty(t, open)
	s.call(http.StatusNoContent, http.MethodDelete, "/v1/silences/"+id, nil)
	eventually(t, "what is still open is delivered",
		func() bool { return len(rc.deliveries("orphan.detected")) == len(open) })
	for _, d := range rc.deliveries("orphan.detected") {
		assert.True(t, open[d.event.Data.InstanceID], "%s is not open", d.event.Data.InstanceID)
	}
	assertDeliveries(t, rc.deliveries("*"))
}
