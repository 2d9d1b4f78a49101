package web

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/coordsvc/coordsvc/internal/coordinator"
	"github.com/coordsvc/coordsvc/internal/model"
)

// runsJob plays a run of ten seconds, always under the same id.
func (f *fleet) runsJob(job string, intent model.Intent, metadata string) {
	hb := model.Heartbeat{
		Group: model.DefaultGroup, InstanceID: "cron-host", Incarnation: job, Subscriptions: []string{job},
		HasSubscriptions: true, NextRunWithin: time.Hour,
	}
	f.must(f.Heartbeat(f.t.Context(), hb))
	time.Sleep(10 * time.Second)
	f.must(f.HandleShutdown(f.t.Context(), model.Shutdown{
		Group: hb.Group, InstanceID: hb.InstanceID, Incarnation: job, Intent: intent, Finished: true,
		NextRunWithin: time.Hour, Metadata: []byte(metadata),
	}))
}

func TestJobs_SpeakOfRuns(t *testing.T) {
	withFleet(t, func(t *testing.T, f *fleet) {
		w := model.DefaultWorkload(model.DefaultGroup)
		w.MinWorkers = new(2)
		f.must(f.Declare(t.Context(), w, coordinator.DeclareOptions{}))
		f.runsJob("backup", model.IntentGraceful, `{"exit_code": 0}`)
		f.runsJob("export", model.IntentHealthFailure, `{"exit_code": 3, "stderr": "<b> | password=hunter22"}`)
		assert.NotContains(t, f.reads("/peers"), "cron-host")
		time.Sleep(2 * time.Minute)
		f.shows("/groups/default", "1 job In trouble", "1 worker Understaffed",
			"export Failing for 2 min failed 2 min ago never 01:00:10 backup Idle for 2 min succeeded 2 min ago")
		f.shows("/subscriptions/export", "cron-host 00:00:10 10 s failed exit code 3 <b> | password=", "Dismiss Retire")
		assert.NotContains(t, f.reads("/subscriptions/export"), "hunter22")
		f.shows(f.link("/subscriptions/export", "Dismiss"), "The job is still watched")
		f.shows(f.link("/subscriptions/export", "Retire"), "stops expecting its runs")
	})
}

func TestJobs_PageThroughAnyNumber(t *testing.T) {
	withFleet(t, func(t *testing.T, f *fleet) {
		w := model.DefaultWorkload(model.DefaultGroup)
		w.Jobs = map[string]time.Duration{"z": time.Minute}
		for i := range jobsPerPage {
			w.Jobs[fmt.Sprintf("job-%02d", i)] = time.Hour
		}
		f.must(f.Declare(t.Context(), w, coordinator.DeclareOptions{}))
		time.Sleep(2 * time.Minute)
		f.shows("/groups/default", "never 00:01:00 overdue job-00 Idle")
		f.shows(f.link("/groups/default", "Next"), "job-49 Idle")
	})
}
