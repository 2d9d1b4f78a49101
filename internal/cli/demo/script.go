package demo

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"
)

// scene is one scripted action. at is its time since the start of the story, in heartbeat timeouts.
type scene struct {
	at   float64
	play func(context.Context)
}

func (f *fleet) playScenes(ctx context.Context, scenes []scene) {
	began := time.Now()
	slices.SortStableFunc(scenes, func(a, b scene) int { return cmp.Compare(a.at, b.at) })
	for _, s := range scenes {
		if !pause(ctx, time.Until(began.Add(time.Duration(s.at*float64(f.options.HeartbeatTimeout))))) {
			return
		}
		s.play(ctx)
	}
}

// crash is the story of a worker whose work the others claim.
func (f *fleet) crash() []scene {
	return []scene{
		{0, func(context.Context) {
			f.printf("billing-3 crashes without a notification")
			f.workers["billing-3"].crash()
		}},
		{4, func(context.Context) {
			f.workers["billing-3"].begin()
			f.printf("billing-3 recovers, and its successors hand the work back")
		}},
	}
}

// rareTroubles returns the scenes for the states that the other stories do not show.
func (f *fleet) rareTroubles(round int) []scene {
	timeout := f.options.HeartbeatTimeout
	beats := func(n float64) time.Duration { return time.Duration(n * float64(timeout)) }
	w := func(id string) *worker { return f.workers[id] }
	roll := func(at float64, id string) []scene {
		return []scene{
			{at, func(ctx context.Context) {
				f.printf("%s is rolled: it drains for up to %s and restarts under the same id", id, beats(2.5))
				w(id).drain(ctx, "graceful", beats(2.5), false)
			}},
			{at + 2.2, func(context.Context) {
				w(id).begin()
				f.printf("%s is back as a new incarnation", id)
			}},
		}
	}
	scenes := []scene{
		{1, func(context.Context) {
			f.printf("search-4 begins to report catalogue.en, which search-1 runs: duplicate processing")
			w("search-4").change(func() { w("search-4").extra = "catalogue.en" })
		}},
		{2, func(ctx context.Context) {
			f.printf("search-2 announces %s to drain, and will miss that deadline", beats(1.5))
			w("search-2").drain(ctx, "preemption", beats(1.5), true)
		}},
		{3, func(context.Context) {
			f.printf("search-3 hangs: it sends heartbeats, but its work makes no progress")
			w("search-3").change(func() { w("search-3").hung = true })
		}},
		{4.5, func(context.Context) {
			f.printf("search-4 stops running catalogue.en")
			w("search-4").change(func() { w("search-4").extra = "" })
		}},
		{5.5, func(context.Context) {
			f.printf("search-2 finishes at last, after its deadline")
			w("search-2").finish()
		}},
		{7, func(ctx context.Context) {
			f.printf("orders-5 reports a health failure and stops at once")
			w("orders-5").drain(ctx, "health_failure", 0, false)
			w("orders-5").crash()
		}},
		{7.5, func(context.Context) { w("search-2").begin() }},
		{8, func(context.Context) {
			f.printf("search-3 makes progress again")
			w("search-3").change(func() { w("search-3").hung = false })
		}},
		{9, func(context.Context) {
			f.printf("a rack loses power: billing-1, billing-2 and billing-4 time out together (mass staleness)")
			for _, id := range []string{"billing-1", "billing-2", "billing-4"} {
				w(id).crash()
			}
		}},
		{10.5, func(context.Context) { w("orders-5").begin() }},
		{12.5, func(context.Context) {
			f.printf("the rack is back")
			for _, id := range []string{"billing-1", "billing-2", "billing-4"} {
				w(id).begin()
			}
		}},
	}
	scenes = append(scenes, roll(0.8, fmt.Sprintf("orders-%d", 1+round%4))...)
	return append(scenes, roll(4, fmt.Sprintf("orders-%d", 1+(round+1)%4))...)
}
