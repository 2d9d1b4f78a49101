package sim

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
)

// platform is one way to run workers that choose their own work.
type platform struct {
	name string
	// newIDs gives each start another instance id. With shared, all pods report the same subscription.
	newIDs, shared bool
	// script sends neither an incarnation nor a shutdown notification.
	script            bool
	interval, timeout time.Duration
	// receivers, if set, gets the webhooks' calls, which then have the default settings.
	receivers http.RoundTripper
}

// pod is one process. It knows nothing of the service's view, so the checker takes the truth from it.
type pod struct {
	id, incarnation, version string
	names                    []string
	startedAt, nextBeat      time.Time
	draining, ended, cut     bool
}

// watchedFleet is a deployment with one pod in each slot, and the supervisor that restarts crashed pods.
type watchedFleet struct {
	*world
	platform

	slots []*pod
	// pods has those that have not ended, also the ones that have left their slot.
	pods   []*pod
	starts int
	// lives says after what time a pod of a version crashes.
	lives map[string]time.Duration
	truth watchedTruth
}

const watchedGroup = "g"

func newWatchedFleet(t *testing.T, seed uint64, on platform, size int) *watchedFleet {
	t.Helper()
	f := &watchedFleet{
		world: newWorld(t, seed), platform: on, slots: make([]*pod, size), lives: map[string]time.Duration{},
	}
	f.settings = func(s *model.GroupSettings) {
		s.HeartbeatTimeout = on.timeout
		s.Shared = on.shared
	}
	f.transport = on.receivers
	for i := range f.replicas {
		f.crash(f.replicas[i])
		f.replicas[i] = f.start()
	}
	f.heal()
	f.turn()
	f.truth = newWatchedTruth()
	for slot := range f.slots {
		f.launch(slot, "v1")
	}
	return f
}

// launch starts a pod in a slot. The slot's former pod runs on, unless it has ended.
func (f *watchedFleet) launch(slot int, version string) *pod {
	f.starts++
	p := &pod{
		id: fmt.Sprint("pod-", slot), version: version, startedAt: time.Now(), nextBeat: time.Now(),
		names: []string{fmt.Sprint("a-", slot), fmt.Sprint("b-", slot)},
	}
	if f.newIDs {
		p.id = fmt.Sprint("task-", f.starts)
	}
	if f.shared {
		p.names = []string{"queue"}
	}
	if !f.script {
		p.incarnation = strconv.Itoa(f.starts)
	}
	if slot < len(f.slots) {
		f.slots[slot] = p
	}
	f.truth.started(p, f.pods)
	f.pods = append(f.pods, p)
	return p
}

func (f *watchedFleet) kill(p *pod) {
	if !p.ended {
		f.truth.stopped(p)
	}
	p.ended = true
	f.pods = slices.DeleteFunc(f.pods, func(other *pod) bool { return other == p })
}

// stop lets pods drain for a few seconds, and report their end.
func (f *watchedFleet) stop(pods ...*pod) {
	announce := func(p *pod, finished bool) {
		if f.script {
			return
		}
		f.send(func(ctx context.Context, r *replica) error {
			_, err := r.HandleShutdown(ctx, model.Shutdown{
				Group: watchedGroup, InstanceID: p.id, Incarnation: p.incarnation, Intent: model.IntentGraceful,
				Finished: finished,
			})
			return err
		})
	}
	for _, p := range pods {
		p.draining = !f.script // a script sends heartbeats until it ends
		announce(p, false)
	}
	f.live(f.someSeconds(4))
	for _, p := range pods {
		announce(p, true)
		f.kill(p)
	}
}

func (f *watchedFleet) someSeconds(most int) time.Duration {
	return time.Duration(1+f.rnd.IntN(most)) * time.Second
}

func (f *watchedFleet) send(request func(context.Context, *replica) error) {
	f.ask(&worker{}, request)
	f.turn()
}

// live lets time pass. Pods send their heartbeats, crash and are restarted, and the checker compares.
func (f *watchedFleet) live(d time.Duration) {
	for end := time.Now().Add(d); time.Now().Before(end); {
		for slot, p := range f.slots {
			if lives := f.lives[p.version]; lives > 0 && !p.ended && !p.draining && time.Since(p.startedAt) >= lives {
				f.kill(p)
				f.truth.crashed(p)
				f.launch(slot, p.version)
			}
		}
		for _, p := range f.pods {
			if !p.cut && !p.draining && !time.Now().Before(p.nextBeat) {
				p.nextBeat = time.Now().Add(f.interval)
				f.beat(p)
			}
		}
		f.sleep(500 * time.Millisecond)
		f.turn()
		if f.receivers == nil { // they have their own checker
			f.compare()
		}
	}
}

func (f *watchedFleet) beat(p *pod) {
	f.ask(&worker{}, func(ctx context.Context, r *replica) error {
		_, err := r.Heartbeat(ctx, model.Heartbeat{
			Group: watchedGroup, InstanceID: p.id, Incarnation: p.incarnation,
			Subscriptions: p.names, HasSubscriptions: true, Labels: map[string]string{model.VersionLabel: p.version},
		})
		return err
	})
}

// failOver kills the leading replica, and lets another one lead.
func (f *watchedFleet) failOver() {
	i := slices.Index(f.replicas[:], f.leader())
	f.crash(f.replicas[i])
	f.replicas[i] = f.start()
	f.heal()
	f.turn()
}
