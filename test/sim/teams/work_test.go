package teams

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/model"
)

var (
	allSucceed = model.MessageCounts{Succeeded: 10}
	allFail    = model.MessageCounts{Failed: 10}
)

// consume lets some workers finish so many messages every five seconds, for a time.
func (x *script) consume(length time.Duration, each model.MessageCounts, ids ...string) {
	byWorker := map[string]model.MessageCounts{}
	for _, id := range ids {
		byWorker[id] = each
	}
	x.consumeEach(length, byWorker)
}

func (x *script) consumeEach(length time.Duration, byWorker map[string]model.MessageCounts) {
	for end := time.Now().Add(length); time.Now().Before(end); time.Sleep(5 * time.Second) {
		for id, counts := range byWorker {
			x.change(id, func(hb *model.Heartbeat) {
				if hb.Messages != nil {
					counts = counts.Plus(*hb.Messages)
				}
				hb.Messages = &counts
			})
		}
	}
}

// lag lets the lag of w0 change steadily over a time, while its position advances.
func (x *script) lag(length time.Duration, from, to float64) {
	for began := time.Now(); time.Since(began) < length; time.Sleep(5 * time.Second) {
		behind := from + (to-from)*time.Since(began).Seconds()/length.Seconds()
		x.change("w0", func(hb *model.Heartbeat) {
			hb.Work = map[string]model.Work{
				"orders": {Position: time.Now().Unix(), HasPosition: true, BehindSeconds: behind},
			}
		})
	}
}

func (x *script) stop(ids ...string) {
	for _, id := range ids {
		incarnation := x.workers[id].Incarnation
		x.kill(0, id)
		x.shutDown(&model.Shutdown{InstanceID: id, Incarnation: incarnation, Intent: model.IntentGraceful})
	}
}

func (x *script) expectVerdict(version string, want model.Verdict, says string) {
	x.t.Helper()
	report, err := x.reader().JudgeRollout(group, version)
	require.NoError(x.t, err)
	assert.Equal(x.t, want, report.Verdict, report.String())
	assert.Contains(x.t, report.String(), says)
}

// expectPage checks the open incident's newest message. For "", no incident may be open.
func (x *script) expectPage(says string) {
	x.t.Helper()
	if says == "" {
		assert.Empty(x.t, x.receivers.openAt(time.Now()))
		return
	}
	last := x.lastMessage()
	assert.True(x.t, last.fires(), last.Text)
	assert.Contains(x.t, last.Text, says)
}

func sharesOrders(w *model.Workload) {
	w.Subscriptions, w.Shared = []string{"orders"}, new(true)
}

// playConsumers begins with the worker w0 of v1, whose messages have succeeded.
func playConsumers(t *testing.T, stories map[string]func(*script)) {
	t.Helper()
	for name, story := range stories {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			playScript(t, func(x *script) {
				x.declare(sharesOrders)
				x.runAll(1, sharedWork)
				x.consume(6*time.Minute, allSucceed, "w0")
				story(x)
			})
		})
	}
}

func TestMessages_RaiseAnAlarmWhileMostFail(t *testing.T) {
	t.Parallel()
	playConsumers(t, map[string]func(*script){
		"only successes end it": func(x *script) {
			x.consume(4*time.Minute, allFail, "w0")
			x.expectPage("1 subscription is failing")
			time.Sleep(6 * time.Minute)
			x.run("w1", "v1", "orders")
			x.stop("w0")
			time.Sleep(6 * time.Minute)
			x.expectPage("1 subscription is failing")
			x.consume(30*time.Second, allSucceed, "w1")
			x.expectPage("")
			assert.Len(x.t, x.incidents(), 1)
		},
		"after a dismissal, only new failures count": func(x *script) {
			x.consume(4*time.Minute, allFail, "w0")
			x.do(func(ctx context.Context, r *replica) error {
				_, err := r.DismissOutage(ctx, model.SubscriptionKey{Group: group, Subscription: "orders"}, "")
				return err
			})
			time.Sleep(10 * time.Minute)
			x.expectPage("")
			x.consume(time.Minute, allFail, "w0")
			x.expectPage("1 subscription is failing")
		},
		"half may fail": func(x *script) {
			x.consume(7*time.Minute, model.MessageCounts{Succeeded: 5, Failed: 5}, "w0")
			assert.Empty(x.t, x.incidents())
		},
		"one bad message after a quiet time": func(x *script) {
			time.Sleep(6 * time.Minute)
			x.consume(5*time.Second, model.MessageCounts{Failed: 1}, "w0")
			time.Sleep(6 * time.Minute)
			assert.Empty(x.t, x.incidents())
		},
	})
}

func TestMessages_JudgeAVersion(t *testing.T) {
	t.Parallel()
	deployBad := func(x *script) {
		x.run("new", "v2", "orders")
		x.stop("w0")
		x.consume(time.Minute, allFail, "new")
		x.expectVerdict("v2", model.VerdictFailing, "messages have failed on v2")
	}
	playConsumers(t, map[string]func(*script){
		"a rollback stays on record, and the tag can be deployed again": func(x *script) {
			deployBad(x)
			x.run("back", "v1", "orders")
			x.stop("new")
			x.consume(20*time.Second, allSucceed, "back")
			x.expectVerdict("v2", model.VerdictFailing, "either rolled back or is waiting for a restart")
			x.consume(2*time.Minute, allSucceed, "back")
			x.expectVerdict("v2", model.VerdictFailing, "was rolled back")
			x.run("fixed", "v2", "orders")
			x.stop("back")
			x.consume(2*time.Minute, allSucceed, "fixed")
			x.expectVerdict("v2", model.VerdictComplete, "")
			records, err := x.reader().Rollouts(group)
			require.NoError(x.t, err)
			assert.Equal(x.t, model.VerdictFailing, records[1].Verdict)
		},
		"the database fails while an old worker still runs": func(x *script) {
			x.run("new", "v2", "orders")
			x.consume(5*time.Minute, allFail, "w0", "new")
			x.expectVerdict("v2", model.VerdictProgressing, "they fail on the old version too")
			x.stop("w0")
			x.consume(5*time.Minute, allFail, "new")
			x.expectVerdict("v2", model.VerdictProgressing, "they fail on the old version too")
			x.consume(6*time.Minute, allSucceed, "new")
			x.expectVerdict("v2", model.VerdictComplete, "")
		},
		"a canary fails beside a busier old version": func(x *script) {
			x.run("new", "v2", "orders")
			x.consumeEach(time.Minute, map[string]model.MessageCounts{"w0": {Succeeded: 50}, "new": allFail})
			x.expectVerdict("v2", model.VerdictFailing, "messages have failed on v2")
		},
		"later failures raise only the alarm": func(x *script) {
			x.run("new", "v2", "orders")
			x.consume(20*time.Second, allSucceed, "w0", "new")
			x.stop("w0")
			x.consume(6*time.Minute, allFail, "new")
			x.expectPage("1 subscription is failing")
			records, err := x.reader().Rollouts(group)
			require.NoError(x.t, err)
			assert.NotEqual(x.t, model.VerdictFailing, records[0].Verdict)
		},
		"the gate does not wait for messages": func(x *script) {
			x.run("new", "v2", "orders")
			x.stop("w0")
			time.Sleep(80 * time.Second)
			x.expectVerdict("v2", model.VerdictComplete, "")
		},
		"a version takes no work": func(x *script) {
			x.run("new", "v2")
			time.Sleep(10 * time.Second)
			x.stop("w0")
			time.Sleep(time.Minute)
			x.expectPage("v2")
			x.expectVerdict("v2", model.VerdictProgressing, "")
			time.Sleep(5 * time.Minute)
			x.expectVerdict("v2", model.VerdictFailing, "have taken no work")
		},
	})
}

func TestTheGate_WaitsForMissingWorkers(t *testing.T) {
	t.Parallel()
	playScript(t, func(x *script) {
		x.declare(needsConsumers("orders"))
		x.runAll(3, sharedWork)
		x.run("new-0", "v2", "orders")
		x.stop("w0", "w1", "w2")
		time.Sleep(10 * time.Second)
		x.expectVerdict("v2", model.VerdictProgressing, "2 workers are missing")
		time.Sleep(10 * time.Minute)
		x.expectVerdict("v2", model.VerdictProgressing, "waiting for more workers")
		x.run("new-1", "v2", "orders")
		x.run("new-2", "v2", "orders")
		time.Sleep(2 * time.Minute)
		x.expectVerdict("v2", model.VerdictComplete, "")
	})
}

func TestMaxBehind_RaisesAnAlarmUnlessTheWorkCatchesUp(t *testing.T) {
	t.Parallel()
	limit := func(x *script) {
		x.declare(func(w *model.Workload) { sharesOrders(w); w.MaxBehind = 5 * time.Minute })
	}
	playConsumers(t, map[string]func(*script){
		"a lag grows, and lasts until it is within the limit": func(x *script) {
			limit(x)
			x.lag(10*time.Minute, 0, 400)
			x.expectPage("1 subscription is too far behind")
			x.lag(2*time.Minute, 400, 320)
			x.expectPage("1 subscription is too far behind")
			x.lag(2*time.Minute, 320, 100)
			x.expectPage("")
		},
		"a rebuild": func(x *script) {
			limit(x)
			x.lag(10*time.Minute, 1e6, 0)
			assert.Empty(x.t, x.incidents())
		},
		"without the setting": func(x *script) {
			x.lag(10*time.Minute, 0, 1000)
			assert.Empty(x.t, x.incidents())
		},
	})
}
