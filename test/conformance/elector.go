package conformance

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"testing"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/ports"
)

// Candidate is an elector whose single attempts the suite can make.
type Candidate interface {
	ports.Elector
	TryAcquire(ctx context.Context) (bool, error)
}

// WatchTerms reports each gain of leadership that Changed announces, until ctx ends.
func WatchTerms(ctx context.Context, e ports.Elector, gained func(model.Fence)) {
	var last model.Fence
	for ctx.Err() == nil {
		changed := e.Changed()
		fence, leads := e.Fence()
		if leads && fence != last {
			gained(fence)
		}
		last = fence
		select {
		case <-changed:
		case <-ctx.Done():
		}
	}
}

// ElectorBackend is one leader key under test.
type ElectorBackend struct {
	// New returns a replica's elector for the key. Epoch may be nil: then the adapter counts epochs itself, or uses
	// a source of its own.
	New func(t *testing.T, identity string, epoch ports.EpochSource) Candidate
	// Seize takes the lock behind its holder's back, and keeps it until free is called.
	Seize func(t *testing.T, holder Candidate) (free func())
	// Alone says that electors do not compete: each leads by itself.
	Alone bool
	// Within bounds what may take time (5 s): noticing a revocation, taking over after a release.
	Within time.Duration
	// Rounds is how many changes of leader the long tests make (30).
	Rounds int
}

// ElectorFactory makes a free leader key; it registers its own clean-up.
type ElectorFactory func(t *testing.T) ElectorBackend

// Elector runs the suite of the Elector port.
func Elector(t *testing.T, factory ElectorFactory) {
	t.Helper()
	for _, test := range []struct {
		invariant string
		competing bool
		run       func(*testing.T, ElectorBackend)
	}{
		{"nobody leads before acquiring", false, nobodyLeadsBeforeAcquiring},
		{"a leader knows its term", false, aLeaderKnowsItsTerm},
		{"acquiring twice is one term", false, acquiringTwiceIsOneTerm},
		{"release is safe when not leading", false, releaseIsSafeWhenNotLeading},
		{"release works with a cancelled context", false, releaseWorksWithACancelledContext},
		{"every term has its own session and a larger epoch", false, everyTermHasItsOwnSessionAndALargerEpoch},
		{"gain and release close Changed", false, gainAndReleaseCloseChanged},
		{"a revoked term is lost", false, aRevokedTermIsLost},
		{"leadership is not reported without an epoch", false, leadershipIsNotReportedWithoutAnEpoch},
		{"run tries again after an epoch failed", false, runTriesAgainAfterAnEpochFailed},
		{"an attempt with a cancelled context does not lead", false, anAttemptWithACancelledContextDoesNotLead},
		{"run leads until its context ends", false, runLeadsUntilItsContextEnds},
		{"an elector is ready", false, anElectorIsReady},
		{"the first wins, the others get false", true, theFirstWins},
		{"only one of many leads", true, onlyOneOfManyLeads},
		{"the next leader takes over after a release", true, theNextLeaderTakesOverAfterARelease},
		{"never two leaders, epochs strictly grow", true, neverTwoLeaders},
	} {
		t.Run(test.invariant, func(t *testing.T) {
			backend := factory(t)
			backend.Within = within(backend.Within)
			if backend.Rounds == 0 {
				backend.Rounds = 30
			}
			if test.competing && backend.Alone {
				eachLeadsAlone(t, backend)
				return
			}
			test.run(t, backend)
		})
	}
}

func acquire(t *testing.T, e Candidate) model.Fence {
	t.Helper()
	leads, err := e.TryAcquire(t.Context())
	if err != nil || !leads {
		t.Fatalf("%s: acquire: %t, %v", e.Identity(), leads, err)
	}
	fence, leading := e.Fence()
	if !leading {
		t.Fatalf("%s leads without a fence", e.Identity())
	}
	return fence
}

func release(t *testing.T, e Candidate) {
	t.Helper()
	if err := e.Release(t.Context()); err != nil {
		t.Fatalf("%s: release: %v", e.Identity(), err)
	}
}

// revoke ends a term from outside. It frees the lock only when the leader has noticed, so no test needs a short lease.
func revoke(t *testing.T, b ElectorBackend, leader Candidate) {
	t.Helper()
	revoked, _ := leader.Fence()
	free := b.Seize(t, leader)
	eventually(t, b.Within, "the revocation is noticed", func() bool {
		fence, leading := leader.Fence()
		return !leading || fence != revoked
	})
	free()
}

func wantNotLeading(t *testing.T, e Candidate) {
	t.Helper()
	if fence, leading := e.Fence(); e.IsLeader() || leading || e.CurrentLeader() == e.Identity() {
		t.Fatalf("%s leads (%t, %+v), current leader %q", e.Identity(), e.IsLeader(), fence, e.CurrentLeader())
	}
}

func eachLeadsAlone(t *testing.T, b ElectorBackend) {
	for i := range 3 {
		e := b.New(t, fmt.Sprintf("replica-%d", i), nil)
		acquire(t, e)
		t.Cleanup(func() { _ = e.Release(context.WithoutCancel(t.Context())) })
	}
}

func nobodyLeadsBeforeAcquiring(t *testing.T, b ElectorBackend) {
	e := b.New(t, "replica-a", nil)
	wantNotLeading(t, e)
	if e.Identity() != "replica-a" || e.CurrentLeader() != "" {
		t.Errorf("identity %q, current leader %q", e.Identity(), e.CurrentLeader())
	}
}

func aLeaderKnowsItsTerm(t *testing.T, b ElectorBackend) {
	e := b.New(t, "replica-a", nil)
	fence := acquire(t, e)
	if !e.IsLeader() || e.CurrentLeader() != "replica-a" {
		t.Errorf("leading is %t, current leader %q", e.IsLeader(), e.CurrentLeader())
	}
	if fence.Session == "" || fence.Epoch == 0 || e.Epoch() != fence.Epoch {
		t.Errorf("fence %+v, epoch %d", fence, e.Epoch())
	}
	release(t, e)
	wantNotLeading(t, e)
	if e.Epoch() != fence.Epoch {
		t.Errorf("after the term the newest known epoch is %d, want %d", e.Epoch(), fence.Epoch)
	}
}

func acquiringTwiceIsOneTerm(t *testing.T, b ElectorBackend) {
	e := b.New(t, "replica-a", nil)
	first := acquire(t, e)
	second := acquire(t, e)
	if first != second {
		t.Errorf("the second acquire changed the term from %+v to %+v", first, second)
	}
	release(t, e)
}

func releaseIsSafeWhenNotLeading(t *testing.T, b ElectorBackend) {
	e := b.New(t, "replica-a", nil)
	release(t, e)
	acquire(t, e)
	release(t, e)
	release(t, e)
	wantNotLeading(t, e)
	if b.Alone {
		return
	}
	other := b.New(t, "replica-b", nil)
	acquire(t, other)
	release(t, e)
	if !other.IsLeader() {
		t.Error("a release by somebody who does not lead ended another's term")
	}
	release(t, other)
}

func releaseWorksWithACancelledContext(t *testing.T, b ElectorBackend) {
	e := b.New(t, "replica-a", nil)
	acquire(t, e)
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if err := e.Release(ctx); err != nil {
		t.Fatalf("release: %v", err)
	}
	wantNotLeading(t, e)
	other := b.New(t, "replica-b", nil)
	eventually(t, b.Within, "another replica leads after a release with a cancelled context", func() bool {
		leads, err := other.TryAcquire(t.Context())
		return err == nil && leads
	})
	release(t, other)
}

func everyTermHasItsOwnSessionAndALargerEpoch(t *testing.T, b ElectorBackend) {
	e := b.New(t, "replica-a", nil)
	sessions := map[string]bool{}
	var last uint64
	for range 5 {
		var fence model.Fence
		eventually(t, b.Within, "the next term", func() bool {
			leads, err := e.TryAcquire(t.Context())
			fence, _ = e.Fence()
			return err == nil && leads
		})
		if sessions[fence.Session] || fence.Epoch <= last {
			t.Fatalf("term %+v after epoch %d (session seen before: %t)", fence, last, sessions[fence.Session])
		}
		sessions[fence.Session] = true
		last = fence.Epoch
		release(t, e)
	}
}

func gainAndReleaseCloseChanged(t *testing.T, b ElectorBackend) {
	e := b.New(t, "replica-a", nil)
	for _, change := range []func(){func() { acquire(t, e) }, func() { release(t, e) }} {
		first := e.Changed()
		second := e.Changed()
		change()
		receive(t, b.Within, "the first waiter wakes", first)
		receive(t, b.Within, "the second waiter wakes", second)
		if known := e.Address().Secret != ""; known != e.IsLeader() {
			t.Errorf("address known: %t, leading: %t", known, e.IsLeader())
		}
	}
}

func aRevokedTermIsLost(t *testing.T, b ElectorBackend) {
	e := b.New(t, "replica-a", nil)
	acquire(t, e)
	changed := e.Changed()
	revoke(t, b, e)
	receive(t, b.Within, "the waiter wakes", changed)
	wantNotLeading(t, e)
}

func leadershipIsNotReportedWithoutAnEpoch(t *testing.T, b ElectorBackend) {
	unavailable := errors.New("the store is away")
	asked := make(chan string, 10)
	var broken atomic.Bool
	broken.Store(true)
	var e Candidate
	e = b.New(t, "replica-a", func(_ context.Context, session string) (uint64, error) {
		if e.IsLeader() {
			t.Error("leadership was reported before the epoch was taken")
		}
		asked <- session
		if broken.Load() {
			return 0, unavailable
		}
		return 41, nil
	})
	leads, err := e.TryAcquire(t.Context())
	if leads || !errors.Is(err, unavailable) {
		t.Fatalf("acquire without an epoch: %t, %v", leads, err)
	}
	wantNotLeading(t, e)
	receive(t, b.Within, "the epoch source's call", asked)

	broken.Store(false)
	eventually(t, b.Within, "leading once the epoch can be taken", func() bool {
		leads, err := e.TryAcquire(t.Context())
		return err == nil && leads
	})
	fence, _ := e.Fence()
	if fence.Epoch != 41 {
		t.Errorf("the fence is %+v; want epoch 41", fence)
	}
	if session := receive(t, b.Within, "the epoch source's second call", asked); session != fence.Session {
		t.Errorf("the epoch was taken by session %q, the term has %q", session, fence.Session)
	}
	release(t, e)
}

func runTriesAgainAfterAnEpochFailed(t *testing.T, b ElectorBackend) {
	var attempts atomic.Uint64
	e := b.New(t, "replica-a", func(context.Context, string) (uint64, error) {
		if n := attempts.Add(1); n > 2 {
			return n, nil
		}
		return 0, errors.New("the store is away")
	})
	background(t, func(ctx context.Context) { _ = e.Run(ctx) })
	eventually(t, b.Within, "leading at the third attempt", e.IsLeader)
	if e.Epoch() != 3 {
		t.Errorf("epoch %d, want 3", e.Epoch())
	}
}

func anAttemptWithACancelledContextDoesNotLead(t *testing.T, b ElectorBackend) {
	e := b.New(t, "replica-a", nil)
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	leads, err := e.TryAcquire(ctx)
	if leads || !errors.Is(err, context.Canceled) {
		t.Errorf("acquire with a cancelled context: %t, %v", leads, err)
	}
	wantNotLeading(t, e)
}

func runLeadsUntilItsContextEnds(t *testing.T, b ElectorBackend) {
	e := b.New(t, "replica-a", nil)
	terms := make(chan model.Fence, 10)
	background(t, func(ctx context.Context) { WatchTerms(ctx, e, func(f model.Fence) { terms <- f }) })
	stop := background(t, func(ctx context.Context) {
		if err := e.Run(ctx); err != nil {
			t.Errorf("run: %v", err)
		}
	})
	first := receive(t, b.Within, "leadership by Run", terms)
	revoke(t, b, e)
	if next := receive(t, b.Within, "Run's next term", terms); next.Epoch <= first.Epoch {
		t.Fatalf("term %+v follows %+v", next, first)
	}
	stop()
	wantNotLeading(t, e)
}

func anElectorIsReady(t *testing.T, b ElectorBackend) {
	e := b.New(t, "replica-a", nil)
	acquire(t, e)
	if h := e.Health(); h.Name != "elector" || h.Kind == "" || !h.Ready || h.Reason != "" || h.Since.IsZero() {
		t.Errorf("health is %+v", h)
	}
	release(t, e)
}
