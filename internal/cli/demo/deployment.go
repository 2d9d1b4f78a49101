package demo

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"time"
)

const (
	podGroup = "order-events"
	pods     = 20
	// podsAtOnce is how many pods one wave of a rollout replaces.
	podsAtOnce, partitionsOfPod = 4, 3
	// A bad version's process runs for badLife, and is restarted after badDelay.
	badLife, badDelay = 6 * time.Second, 2 * time.Second
)

// deployment is a Kubernetes Deployment whose pods choose their own partitions, and only send heartbeats.
type deployment struct {
	*fleet

	random *rand.Rand
	slots  [pods]*pod
	loops  sync.WaitGroup
	// good is the release that does not crash.
	good release
}

// release is a version with the hash in its pods' names.
type release struct{ version, hash string }

type pod struct {
	*worker

	remove context.CancelFunc
}

func newDeployment(f *fleet) *deployment {
	d := &deployment{fleet: f, random: rand.New(rand.NewPCG(f.options.Seed, pods))} //nolint:gosec // repeatable chance
	d.good = d.release("2.14.3")
	return d
}

func (d *deployment) release(version string) release { return release{version, d.letters(10)} }

// letters returns n random characters from the alphabet that Kubernetes uses in generated names.
func (d *deployment) letters(n int) string {
	const alphabet = "bcdfghjklmnpqrstvwxz2456789"
	text := make([]byte, n)
	for i := range text {
		text[i] = alphabet[d.random.IntN(len(alphabet))]
	}
	return string(text)
}

func (d *deployment) start(ctx context.Context) {
	for slot := range d.slots {
		d.slots[slot] = d.newPod(ctx, slot, d.good)
		d.slots[slot].begin()
	}
}

func (d *deployment) newPod(ctx context.Context, slot int, r release) *pod {
	w := d.newWorker(podGroup, fmt.Sprintf("%s-%s-%s", podGroup, r.hash, d.letters(5)), d.random.Uint64())
	w.version = r.version
	for i := range partitionsOfPod {
		w.home = append(w.home, fmt.Sprint("orders.v1-", slot*partitionsOfPod+i))
	}
	ctx, remove := context.WithCancel(ctx)
	d.loops.Go(func() { w.run(ctx) })
	return &pod{w, remove}
}

// replace replaces one wave of pods. Each new pod starts idle, and takes its partitions when the old one has drained.
func (d *deployment) replace(ctx context.Context, first int, r release) {
	longest := min(2*d.options.HeartbeatTimeout, 8*time.Second)
	var wave sync.WaitGroup
	for slot := first; slot < first+podsAtOnce; slot++ {
		old, next := d.slots[slot], d.newPod(ctx, slot, r)
		d.slots[slot] = next
		drains := time.Duration((0.4 + 0.5*d.random.Float64()) * float64(longest))
		wave.Go(func() {
			defer old.remove()
			next.beginWith(nil)
			old.drain(ctx, "graceful", 30*time.Second, true)
			pause(ctx, drains)
			old.finish()
			for pause(ctx, longest/10) && old.isRunning() {
				old.hurry()
			}
			next.change(func() { next.subscriptions = slices.Clone(next.home) })
		})
	}
	wave.Wait()
}

func (d *deployment) rollOut(ctx context.Context, version string) {
	d.printf("%s rolls out %s: its %d pods are replaced, %d at a time", podGroup, version, pods, podsAtOnce)
	d.good = d.release(version)
	for first := 0; first < pods && ctx.Err() == nil; first += podsAtOnce {
		d.replace(ctx, first, d.good)
	}
	d.printf("%s runs %s on all pods", podGroup, version)
}

// rollOutAndBack deploys a version that keeps crashing, and undoes that a little after its alarm.
func (d *deployment) rollOutAndBack(ctx context.Context, version string) {
	const maxCrashes, crashesInAlarm = 15, 2
	d.printf("%s rolls out %s, which crashes %s after each start", podGroup, version, badLife)
	d.replace(ctx, 0, d.release(version))
	pause(ctx, badLife)
	for crashes, alarmed := 0, 0; crashes < maxCrashes && alarmed < crashesInAlarm; crashes++ {
		for _, p := range d.slots[:podsAtOnce] {
			p.crash()
		}
		pause(ctx, badDelay)
		for _, p := range d.slots[:podsAtOnce] {
			p.begin()
		}
		if !pause(ctx, badLife) {
			return
		}
		if d.client.health(ctx, podGroup) == "degraded" {
			alarmed++
		}
	}
	d.printf("%s is rolled back to %s; the alarm ends when those pods have run for a minute", podGroup, d.good.version)
	d.replace(ctx, 0, d.good)
}
