package teams

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/rules/incidents"
	"github.com/coordsvc/coordsvc/internal/state"
	"github.com/coordsvc/coordsvc/internal/webhook"
)

func needs(workers int, subs ...string) func(*model.Workload) {
	return func(w *model.Workload) { w.MinWorkers, w.Subscriptions = &workers, subs }
}

func needsConsumers(subs ...string) func(*model.Workload) {
	return func(w *model.Workload) { w.MinWorkers, w.Subscriptions, w.Shared = new(3), subs, new(true) }
}

func goesDownAfter(wait time.Duration) func(*script) {
	return func(x *script) {
		x.runAll(3, ownWork)
		x.kill(wait, "w0")
		x.kill(10*time.Minute, "w1", "w2")
		x.runAll(3, ownWork)
	}
}

func losesConsumersAfter(wait time.Duration) func(*script) {
	return func(x *script) {
		x.declare(needsConsumers("orders"))
		x.runAll(3, sharedWork)
		x.kill(wait, "w0")
		x.kill(10*time.Minute, "w1", "w2")
		x.runAll(3, sharedWork)
	}
}

func TestIncidents_EachFailurePagesOnce(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		// leftOpen counts the alerts whose trouble lasts.
		pages, mostMessages, leftOpen int
		story                         func(*script)
	}{
		"a node takes 3 of 5 workers": {1, 3, 0, func(x *script) {
			x.declare(needs(5, "a-{0..4}"))
			x.runAll(5, ownWork)
			x.kill(10*time.Second, "w0")
			x.kill(10*time.Second, "w1")
			x.kill(10*time.Minute, "w2")
			x.runAll(5, ownWork)
		}},
		"a second worker dies an hour later": {2, 4, 0, func(x *script) {
			x.runAll(5, ownWork)
			x.kill(time.Hour, "w0")
			x.kill(10*time.Minute, "w1")
			x.runAll(5, ownWork)
		}},
		"a worker drops its second subscription an hour later, and resumes the first": {2, 3, 1, func(x *script) {
			x.runAll(2, ownWork)
			x.drop("w0", "a-0")
			time.Sleep(time.Hour)
			x.drop("w0", "b-0")
			time.Sleep(10 * time.Minute)
			x.run("w0", "v1", "a-0")
			time.Sleep(time.Minute)
		}},
		"a job fails, and an hour later there are too few workers": {2, 3, 1, func(x *script) {
			x.declare(needsConsumers())
			x.runAll(3, sharedWork)
			x.failJob("report")
			time.Sleep(time.Hour)
			x.kill(10*time.Minute, "w0", "w1")
			x.runAll(3, sharedWork)
		}},
		"tenants fail slowly for an hour, and then all": {2, 24, 0, func(x *script) {
			x.declare(func(w *model.Workload) { w.Subscriptions = []string{"tenant-{0..999}"} })
			x.runAll(4, tenantsOf)
			for i := range 20 {
				x.drop(fmt.Sprint("w", i%4), tenantsOf(i % 4)[i])
				time.Sleep(3 * time.Minute)
			}
			x.kill(10*time.Minute, "w0", "w1", "w2", "w3")
			x.runAll(4, tenantsOf)
		}},
		"degraded, and down after ten minutes":       {2, 5, 0, goesDownAfter(10 * time.Minute)},
		"degraded, and down after one minute":        {1, 3, 0, goesDownAfter(time.Minute)},
		"a queue loses all consumers":                {1, 2, 0, losesConsumersAfter(0)},
		"it loses one, and the others an hour later": {2, 5, 0, losesConsumersAfter(time.Hour)},
		"a crash loop and its rollback": {1, 9, 0, func(x *script) {
			x.declare(needs(3, "a-{0..2}", "b-{0..2}"))
			x.runAll(3, ownWork)
			x.kill(0, "w0")
			x.shutDown(&model.Shutdown{InstanceID: "w0", Intent: model.IntentGraceful})
			for delay := 10 * time.Second; delay < 200*time.Second; delay *= 2 {
				id := fmt.Sprint("new-", delay.Seconds())
				x.run(id, "v2", ownWork(0)...)
				time.Sleep(20 * time.Second)
				x.kill(delay+15*time.Second, id)
			}
			x.run("back", "v1", ownWork(0)...)
			time.Sleep(7 * time.Minute)
		}},
		"a silence covers one of two lost workers": {1, 3, 0, func(x *script) {
			x.runAll(3, ownWork)
			x.do(func(ctx context.Context, r *replica) error {
				_, err := r.hooks.CreateSilence(ctx,
					webhook.SilenceCreate{Group: group, InstanceID: "w0", Duration: new(time.Hour), Reason: "kernel"})
				return err
			})
			x.kill(time.Minute, "w0")
			x.kill(5*time.Minute, "w1")
			x.run("w1", "v1", ownWork(1)...)
			time.Sleep(30 * time.Minute)
			x.runAll(3, ownWork)
			time.Sleep(30 * time.Minute)
		}},
		"a pager is added during a silence, and work outside it fails": {1, 1, 1, func(x *script) {
			x.remove(x.pagerID)
			x.runAll(3, ownWork)
			x.do(func(ctx context.Context, r *replica) error {
				_, err := r.hooks.CreateSilence(ctx,
					webhook.SilenceCreate{Group: group, InstanceID: "w0", Duration: new(time.Hour), Reason: "kernel"})
				return err
			})
			x.kill(time.Minute, "w0")
			x.addPager()
			time.Sleep(time.Minute)
			assert.Empty(x.t, x.receivers.pager.pages())
			x.kill(time.Minute, "w1")
		}},
		"a pager takes only subscription.unserved": {1, 4, 0, func(x *script) {
			x.patch(x.pagerID, &webhook.Patch{EventTypes: &[]string{"subscription.unserved"}})
			x.declare(func(w *model.Workload) { w.Subscriptions = ownWork(0) })
			x.runAll(3, ownWork)
			x.kill(5*time.Minute, "w0", "w1")
			x.run("w0", "v1", ownWork(0)...)
			time.Sleep(5 * time.Minute)
			assert.Zero(x.t, x.receivers.pager.countOpen(), "its share has ended")
			x.runAll(3, ownWork)
		}},
		"six workers die, 11 minutes apart": {6, 12, 0, func(x *script) {
			x.runAll(7, ownWork)
			for i := range 6 {
				x.kill(11*time.Minute, fmt.Sprint("w", i))
			}
			x.runAll(7, ownWork)
		}},
		"a stuck worker is killed": {1, 3, 0, func(x *script) {
			x.declare(func(w *model.Workload) { w.StuckAfter = new(time.Minute) })
			x.runAll(2, ownWork)
			x.change("w0", func(hb *model.Heartbeat) {
				hb.HasProgress, hb.HasInFlight, hb.InFlightCount = true, true, 1
			})
			time.Sleep(15 * time.Minute)
			x.kill(10*time.Minute, "w0")
			x.runAll(2, ownWork)
		}},
		"one worker returns just before the alarm of another": {1, 3, 0, func(x *script) {
			x.runAll(3, ownWork)
			x.kill(30*time.Second, "w0")
			x.kill(25*time.Second, "w1")
			x.run("w0", "v1", ownWork(0)...)
			time.Sleep(5 * time.Minute)
			x.runAll(3, ownWork)
		}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			playScript(t, func(x *script) {
				tc.story(x)
				assert.Len(t, x.receivers.pager.pages(), tc.pages)
				assert.Len(t, x.incidents(), tc.pages)
				assert.LessOrEqual(t, len(x.receivers.all()), tc.mostMessages)
				assert.Equal(t, tc.leftOpen, x.receivers.pager.countOpen())
			})
		})
	}
}

func TestIncidents_AChangedPagerEndsWhatItHasOpened(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		// open counts the alerts just after the change.
		pages, open int
		change      func(*script)
	}{
		"removed": {1, 0, func(x *script) { x.remove(x.pagerID) }},
		"renamed": {1, 1, func(x *script) {
			x.addPager()
			x.remove(x.pagerID)
		}},
		"without the group": {1, 0, func(x *script) { x.patch(x.pagerID, &webhook.Patch{Groups: &[]string{"other"}}) }},
		"without the kind of alarm": {1, 0, func(x *script) {
			x.patch(x.pagerID, &webhook.Patch{EventTypes: &[]string{"subscription.stuck"}})
		}},
		"with another routing key": {2, 1, func(x *script) {
			x.patch(x.pagerID, &webhook.Patch{RoutingKey: new(strings.Repeat("n", 32))})
		}},
		"removed just before a failover": {1, 0, func(x *script) {
			x.remove(x.pagerID)
			x.service.stop(0, true)
			x.service.start(x.t.Context(), 1)
		}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			playScript(t, func(x *script) {
				x.runAll(2, ownWork)
				x.kill(2*time.Minute, "w0")
				tc.change(x)
				time.Sleep(time.Minute)
				assert.Equal(t, tc.open, x.receivers.pager.countOpen())
				x.runAll(2, ownWork)
				assert.Len(t, x.receivers.pager.pages(), tc.pages)
				assert.Zero(t, x.receivers.pager.countOpen())
				leader, _ := x.service.leader(false)
				for id := range leader.View().Webhooks.Deleted() {
					t.Errorf("the record of %s is left", id)
				}
			})
		})
	}
}

func TestAcknowledge_TellsEveryoneStopsRemindersAndHidesNoNewIncident(t *testing.T) {
	t.Parallel()
	playScript(t, func(x *script) {
		x.addWebhook(&webhook.Registration{URL: chatURL, Template: keyedTemplate, RemindEvery: 5 * time.Minute})
		x.runAll(3, ownWork)
		x.kill(7*time.Minute, "w0")
		require.Contains(t, x.lastMessage().Text, "Reminder")
		id := x.incidents()[0].ID
		acknowledge := func(ctx context.Context, r *replica) error {
			_, err := r.Acknowledge(ctx, id, "restarting with PGPASSWORD=s3cret")
			return err
		}
		x.do(acknowledge)
		time.Sleep(2 * time.Second)
		told := len(x.receivers.all())
		assert.Equal(t, 5, told, "two alarms, one reminder and two acknowledgements")
		assert.Regexp(t, `^Someone is on the incident in .*: restarting with PGPASSWORD=\*+\n`, x.lastMessage().Text)
		assert.True(t, x.receivers.pager.pages()[0].isAcknowledged)

		x.do(acknowledge)
		time.Sleep(time.Hour)
		assert.Len(t, x.receivers.all(), told, "neither a repeat nor a reminder")
		x.kill(time.Minute, "w1")
		pages := x.receivers.pager.pages()
		require.Len(t, pages, 2)
		assert.False(t, pages[1].isAcknowledged)

		x.runAll(3, ownWork)
		leader, _ := x.service.leader(false)
		assert.ErrorIs(t, acknowledge(x.t.Context(), leader), model.ErrEnded)
	})
}

func TestIncidents_TheLastMessageSaysResolvedOnlyIfAllWorkRuns(t *testing.T) {
	t.Parallel()
	dismiss := func(x *script, sub string) {
		x.do(func(ctx context.Context, r *replica) error {
			_, err := r.DismissOutage(ctx, model.SubscriptionKey{Group: group, Subscription: sub}, "")
			return err
		})
	}
	for want, end := range map[string]func(*script){
		"Resolved in " + group + ": the work runs again, after 5 min.": func(x *script) { x.runAll(2, ownWork) },
		"Ended in " + group + " after 5 min: 1 subscription was paused, and 1 was dismissed or removed.": func(x *script) {
			x.do(func(ctx context.Context, r *replica) error {
				_, err := r.Remedy(ctx, group, []string{"a-0"}, model.Remedy{Kind: model.RemedyPause, Reason: "later"})
				return err
			})
			dismiss(x, "b-0")
		},
		"Ended in " + group + " after 5 min: 1 subscription was dismissed or removed, and 2 run again.": func(x *script) {
			x.failJob("report")
			time.Sleep(35 * time.Second)
			x.run("w0", "v1", ownWork(0)...)
			dismiss(x, "report")
		},
	} {
		playScript(t, func(x *script) {
			x.declare(func(w *model.Workload) { w.Subscriptions = []string{"a-0"} })
			x.runAll(2, ownWork)
			x.kill(5*time.Minute+20*time.Second, "w0")
			end(x)
			time.Sleep(time.Minute)
			headline, _, _ := strings.Cut(x.lastMessage().Text, "\n")
			assert.Equal(t, []string{want, "resolved"}, []string{headline, x.lastMessage().Status})
			assert.Zero(t, x.receivers.pager.countOpen())
		})
	}
}

func TestReliability_AddsUpOutagesAndNotIncidents(t *testing.T) {
	t.Parallel()
	playScript(t, func(x *script) {
		began := time.Now()
		x.runAll(5, ownWork)
		x.kill(30*time.Minute, "w0")
		open := x.reader().Reliability(group, 30)
		assert.InDelta(t, 2*30*60, open.Total.Down, 2*6, "an open outage counts")

		x.service.stop(0, true)
		x.service.start(x.t.Context(), 1)
		x.runAll(5, ownWork)
		time.Sleep(time.Hour - time.Since(began))
		r := x.reader().Reliability(group, 30)
		share, _ := incidents.Share(r.Total)
		assert.InDelta(t, 0.9, share, 0.003, "two of ten subscriptions were down for half of the time")
		assert.WithinDuration(t, began, r.Since, time.Second)
		assert.Equal(t, []int{1, 1}, []int{r.Total.Incidents, r.Measured})
		assert.InDelta(t, 30, r.Median.Minutes(), 1)
		assert.Equal(t, state.Outcome{Running: 2}, x.incidents()[0].Outcome)
	})
}
