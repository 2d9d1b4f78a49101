package web

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/coordsvc/coordsvc/internal/model"
)

func podID(n int) string { return fmt.Sprintf("billing-invoice-consumer-prd-7d9f4c6b58-x%dkqz", n) }

func TestShortPeerLink_LeavesOutOnlyWhatAllWorkersShare(t *testing.T) {
	withFleet(t, func(t *testing.T, f *fleet) {
		f.beat(podID(1), "a")
		f.beat(podID(2), "b")
		f.shows("/peers?group=default#peers", "…7d9f4c6b58-x1kqz Healthy")
		f.shows("/peers#peers", podID(1)+" Healthy")
		f.shows("/#events", "+1 similar …7d9f4c6b58-x2kqz joined.")
		f.beat("billing-reminder-consumer-prd-0", "c")
		f.shows("/peers?group=default#peers", "…invoice-consumer-prd-7d9f4c6b58-x1kqz", "…reminder-consumer-prd-0")
		f.beat("admin-0")
		assert.NotContains(t, f.reads("/peers?group=default#peers"), "…")
	})
}

func TestPeers_FoldAStaleWorkerOnceItIsReplaced(t *testing.T) {
	withFleet(t, func(t *testing.T, f *fleet) {
		f.crash("gone")
		f.shows("/", "1 Stale", "gone Stale")
		f.beat("next", "work-gone")
		f.shows("/", "0 Stale +1 without work")
		assert.NotContains(t, f.reads("/#peers"), "gone Stale")
		f.shows(f.link("/", "1 stale worker without work"), "gone Stale")
	})
}

func TestWithoutWorker_HasTheNextAlarmFirst(t *testing.T) {
	withPods(t, func(t *testing.T, f *pods) {
		f.drain("slow", 20*time.Second)
		f.live(time.Second)
		f.drain("quick", 2*time.Second)
		f.live(25 * time.Second)
		assert.Regexp(t, "work-quick .* work-slow", f.reads("/#orphans"))
	})
}

func TestSentences_ShowACommitByItsBeginning(t *testing.T) {
	withFleet(t, func(t *testing.T, f *fleet) {
		d := &day{f, map[string]model.Heartbeat{}}
		d.deploysACommit()
		for i := 1; i <= 4; i++ {
			d.exits(fmt.Sprint("new-", i), model.IntentHealthFailure)
			d.starts(longGroup, fmt.Sprint("new-", i+1), newCommit, "orders", "refunds")
			d.passes(10 * time.Second)
			for _, path := range []string{
				"/", "/peers", "/alarms", "/events", "/subscriptions",
				"/rollouts?group=" + longGroup, "/groups/" + longGroup,
			} {
				assert.NotContains(t, f.reads(path), newCommit, path)
			}
		}
		f.shows("/groups/"+longGroup, "b84e07d5 has crashed 4 times")
	})
}

func TestHeadline_CountsAllGroupsThatAreChanging(t *testing.T) {
	withFleet(t, func(_ *testing.T, f *fleet) {
		d := &day{f, map[string]model.Heartbeat{}}
		for _, group := range []string{"a", "b", "c"} {
			d.starts(group, "worker-"+group, "v1", "orders", "refunds")
		}
		d.passes(2 * time.Minute)
		d.exits("worker-a", model.IntentGraceful)
		f.shows("/", "a is changing. 2 subscriptions are without a worker")
		d.exits("worker-b", model.IntentGraceful)
		f.shows("/", "No group needs attention. 4 subscriptions are without a worker")
	})
}
