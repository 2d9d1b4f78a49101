package cluster

import (
	"errors"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
)

func withLeader(w http.ResponseWriter, _ *http.Request) { w.Header().Set(headerContact, "true") }

// following has the replica follow a, beside the standby c.
func (r *rig) following() {
	r.set("a", answers("from a"))
	r.set("c", withLeader)
	r.leads("a")
	r.pass(time.Second)
}

func (r *rig) losesStore() {
	r.elector.setHealth(errors.New("connection refused"))
	r.leads("")
}

func TestKeepContact_IsolatesOnlyAReplicaThatMayBeTheOnlyOneWithoutALeader(t *testing.T) {
	for name, c := range map[string]struct {
		fault    func(*rig)
		isolated bool
	}{
		"no store, and c leads": {func(r *rig) { r.depose("a"); r.losesStore() }, true},
		"no store, and no replica has a leader": {
			func(r *rig) { r.depose("a"); r.set("c", answers("")); r.losesStore() }, false,
		},
		"no store, a is dead, and c has no leader": {
			func(r *rig) { r.set("a", nil); r.set("c", answers("")); r.losesStore() }, false,
		},
		"a is unreachable, but renews": {
			func(r *rig) { r.set("a", nil); r.set("c", nil); r.elector.renews.Store(true) }, true,
		},
		"no store, and no replica answers": {func(r *rig) { r.set("a", nil); r.set("c", hangs); r.losesStore() }, true},
		"no store, and a still leads":      {(*rig).losesStore, false},
		"only c reaches a":                 {func(r *rig) { r.set("a", nil) }, true},
		"neither reaches a":                {func(r *rig) { r.set("a", nil); r.set("c", answers("")) }, false},
		"the store names no leader":        {func(r *rig) { r.leads("") }, false},
	} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(t *testing.T, r *rig) {
				r.following()
				c.fault(r)
				r.pass(isolatedAfter - 1)
				ready, _ := r.Ready()
				assert.True(t, ready, "during a failover, replicas disagree for a moment")
				r.pass(3 * time.Second)
				ready, _ = r.Ready()
				assert.Equal(t, c.isolated, !ready)

				r.elector.setHealth(nil)
				r.leads("c")
				r.pass(0)
				ready, _ = r.Ready()
				assert.True(t, ready)
			})
		})
	}
}

func TestForward_AStandbyWithoutItsStoreKeepsItsLeader(t *testing.T) {
	bubble(t, func(t *testing.T, r *rig) {
		r.following()
		r.losesStore()
		r.pass(time.Minute)
		_, response, took := r.ask(http.MethodPost, "/v1/heartbeats", "{}")
		assert.Equal(t, "from a", response)
		assert.Zero(t, took)
	})
}

func TestForward_AnIsolatedReplicaEndsWaitsAndRefusesAtOnce(t *testing.T) {
	bubble(t, func(t *testing.T, r *rig) {
		r.following()
		r.depose("a")
		r.losesStore()
		r.pass(0)
		status, _, took := r.ask(http.MethodPost, "/v1/heartbeats", "{}")
		assert.Equal(t, []any{http.StatusServiceUnavailable, isolatedAfter}, []any{status, took})

		began, response := time.Now(), httptest.NewRecorder()
		r.ServeHTTP(response, httptest.NewRequestWithContext(t.Context(), http.MethodGet, "/v1/peers", http.NoBody))
		assert.Zero(t, time.Since(began))
		assert.Contains(t, response.Body.String(), "isolated")
		assert.Equal(t, "close", response.Header().Get("Connection"))
	})
}
