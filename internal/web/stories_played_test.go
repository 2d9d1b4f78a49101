package web

import (
	"maps"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/coordinator"
	"github.com/coordsvc/coordsvc/internal/model"
)

// playedStory is a state of a page that a real coordinator reaches in virtual time.
type playedStory struct {
	name, path string
	play       func(*day)
	shows      []string
}

const (
	longGroup = "prod-eu-west-1-order-events-consumer"
	oldCommit = "3f9a2c71d04be85a6c1e9b7d20f4a8c35e6d1b09"
	newCommit = "b84e07d5a1c93f62e8d04b7a5c19f3e6d2a08c47"
)

var playedStories = []playedStory{
	{"job-idle", "/groups/jobs", func(d *day) {
		d.runsJob("backup", model.IntentGraceful)
	}, []string{"1 job · 1 idle", "backup Idle"}},
	{"job-failed", "/groups/jobs", func(d *day) {
		d.runsJob("report", model.IntentGraceful)
		d.runsJob("backup", model.IntentGraceful)
		d.runsJob("backup", model.IntentHealthFailure)
	}, []string{"Needs attention", "1 job"}},
	{"replacement", "/groups/reports", func(d *day) {
		d.starts("reports", "worker-1", "v1", "daily", "weekly")
		d.passes(time.Minute)
		lost := d.running["worker-1"]
		delete(d.running, "worker-1")
		d.passes(20 * time.Second)
		lost.InstanceID, lost.Replacement, lost.Labels = "replacement-k3x9q2mf", true, nil
		d.must(d.Replace(d.t.Context(), lost.Key(), lost.Subscriptions))
		d.running[lost.InstanceID] = lost
		d.passes(time.Minute)
	}, []string{"replacement-k3x9q2mf stands in for worker-1"}},
	{"understaffed", "/groups/orders", func(d *day) {
		w := model.DefaultWorkload("orders")
		w.Shared, w.MinWorkers = new(true), new(3)
		d.must(d.Declare(d.t.Context(), w, coordinator.DeclareOptions{}))
		for _, id := range []string{"consumer-1", "consumer-2", "consumer-3"} {
			d.starts("orders", id, "v1", "orders")
		}
		d.passes(2 * time.Minute)
		delete(d.running, "consumer-2")
		d.passes(time.Minute)
	}, []string{"Needs attention", "1 worker Understaffed"}},
	{"version-must-last", "/groups/" + longGroup, (*day).deploysACommit, []string{"3f9a2c71 → b84e07d5", "to last"}},
	{"groups-alike", "/", func(d *day) {
		d.starts("prod-us-east-1-order-events-consumer", "us-1", oldCommit, "orders")
		d.starts("staging-order-events-consumer", "staging-1", newCommit, "orders")
		d.deploysACommit()
	}, []string{longGroup, "prod-us-east-1-order-events-consumer"}},
}

// day is a fleet whose workers keep sending heartbeats while time passes.
type day struct {
	*fleet

	running map[string]model.Heartbeat
}

func (d *day) starts(group, id, version string, subs ...string) {
	d.running[id] = model.Heartbeat{
		Group: group, InstanceID: id, Subscriptions: subs, HasSubscriptions: true,
		Labels: map[string]string{model.VersionLabel: version},
	}
}

func (d *day) passes(length time.Duration) {
	for range length / (5 * time.Second) {
		for _, hb := range d.running {
			d.must(d.Heartbeat(d.t.Context(), hb))
		}
		time.Sleep(5 * time.Second)
	}
}

func (d *day) exits(id string, intent model.Intent) {
	hb := d.running[id]
	delete(d.running, id)
	d.must(d.HandleShutdown(d.t.Context(), model.Shutdown{
		Group: hb.Group, InstanceID: id, Intent: intent, Finished: true, NextRunWithin: hb.NextRunWithin,
	}))
}

func (d *day) runsJob(job string, intent model.Intent) {
	id := "cron-" + time.Now().Format("0405")
	d.running[id] = model.Heartbeat{
		Group: "jobs", InstanceID: id, Subscriptions: []string{job}, HasSubscriptions: true,
		NextRunWithin: 25 * time.Hour,
	}
	d.passes(20 * time.Second)
	d.exits(id, intent)
	d.passes(5 * time.Minute)
}

func (d *day) deploysACommit() {
	d.starts(longGroup, "old-1", oldCommit, "orders", "refunds")
	d.passes(2 * time.Minute)
	d.exits("old-1", model.IntentGraceful)
	d.starts(longGroup, "new-1", newCommit, "orders", "refunds")
	d.passes(25 * time.Second)
}

// record plays a story. It returns its page under the given base path, and the time of that page.
func (st *playedStory) record(t *testing.T, basePath string) (page *httptest.ResponseRecorder, at time.Time) {
	t.Helper()
	withFleet(t, func(t *testing.T, f *fleet) {
		st.play(&day{f, map[string]model.Heartbeat{}})
		site, err := New(Options{Service: f, Reader: f.Reader(), Webhooks: newStage().hooks, BasePath: basePath})
		require.NoError(t, err)
		page, at = get(t, site, basePath+st.path), time.Now()
	})
	return page, at
}

// serve returns a site with the story's page, whose clock stands still.
func (st *playedStory) serve(t *testing.T) http.Handler {
	t.Helper()
	base := "/" + st.name
	page, at := st.record(t, base)
	s := newStage()
	rest, err := New(Options{
		Service: s, Reader: s, Webhooks: s.hooks, BasePath: base, Now: func() time.Time { return at },
	})
	require.NoError(t, err)
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path != base+st.path {
			rest.ServeHTTP(w, r)
			return
		}
		maps.Copy(w.Header(), page.Header())
		_, _ = w.Write(page.Body.Bytes())
	})
}

func TestShow_EveryPlayedStory(t *testing.T) {
	for _, st := range playedStories {
		page, _ := st.record(t, "")
		for _, want := range st.shows {
			assert.Contains(t, mainText(page.Body.String()), want, st.name)
		}
	}
}
