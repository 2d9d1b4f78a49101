package client_test

import (
	"bytes"
	"context"
	"errors"
	"log/slog"
	"maps"
	"net/http"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/client"
)

const heldPath = "/v1/heartbeats/held"

// placer is a service that holds each heartbeat for a second, and answers with a list that the test sets.
type placer struct {
	*network

	mu      sync.Mutex
	list    object
	running map[string]int64
}

func newPlacer() *placer {
	p := &placer{network: newNetwork("a"), running: map[string]int64{}}
	p.set("a", func(r request) (int, any) {
		if r.path == heldPath {
			time.Sleep(time.Second)
			r.path = "/v1/heartbeats"
		}
		return serving(func() object {
			p.mu.Lock()
			defer p.mu.Unlock()
			return p.list
		})(r)
	})
	return p
}

// give sets the list, and returns what runs two heartbeats later.
func (p *placer) give(revision int, whenCutOff string, tokens map[string]int64) map[string]int64 {
	serve := []object{}
	for name, token := range tokens {
		serve = append(serve, object{"subscription": name, "fencing_token": token})
	}
	p.mu.Lock()
	p.list = object{"serve": serve, "revision": revision, "when_cut_off": whenCutOff, "etag": "e"}
	p.mu.Unlock()
	return p.after(2500 * time.Millisecond)
}

func (p *placer) after(d time.Duration) map[string]int64 {
	time.Sleep(d)
	synctest.Wait()
	p.mu.Lock()
	defer p.mu.Unlock()
	return maps.Clone(p.running)
}

// handler takes so long to stop.
func (p *placer) handler(stopping time.Duration) client.Handler {
	return func(ctx context.Context, s *client.Share) error {
		p.mu.Lock()
		p.running[s.Subscription] += s.Token
		p.mu.Unlock()
		s.Report(7, 1500*time.Millisecond)
		<-ctx.Done()
		time.Sleep(stopping)
		p.mu.Lock()
		defer p.mu.Unlock()
		delete(p.running, s.Subscription)
		return ctx.Err()
	}
}

func (p *placer) newest() object {
	sent := p.to(heldPath)
	return sent[len(sent)-1].body
}

func (p *placer) options() client.Options {
	return client.Options{Servers: []string{"http://a"}, HTTPClient: &http.Client{Transport: p.network}}
}

// run returns a function that ends Run's context, and says how long Run then took.
func (p *placer) run(t *testing.T, handlers map[string]client.Handler) (stop func() time.Duration) {
	t.Helper()
	ctx, cancel := context.WithCancel(t.Context())
	done := make(chan error)
	p.give(1, "continue", nil)
	go func() { done <- client.Run(ctx, p.options(), handlers) }()
	return func() time.Duration {
		began := time.Now()
		cancel()
		require.NoError(t, <-done)
		return time.Since(began).Truncate(5 * time.Second)
	}
}

type tokens = map[string]int64

func TestRun_StartsANewTokenAfterTheOldOneHasStopped(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newPlacer()
		defer p.run(t, map[string]client.Handler{"p-{0..3}": p.handler(4 * time.Second)})()
		assert.Equal(t, tokens{"p-1": 5, "p-2": 5}, p.give(5, "continue", tokens{"p-1": 5, "p-2": 5}))
		assert.Equal(t, object{"position": 7.0, "reports": 1.0, "behind_seconds": 1.5},
			p.newest()["work"].(object)["p-1"])

		assert.Equal(t, tokens{"p-1": 5, "p-2": 5}, p.give(9, "continue", tokens{"p-1": 9}))
		assert.Equal(t, []any{[]any{}, []any{"p-1", "p-2"}, 9.0},
			[]any{p.newest()["subscriptions"], p.newest()["pending"], p.newest()["follows"]})
		assert.Equal(t, tokens{"p-1": 9}, p.after(4*time.Second), "the new token begins after the old one has ended")
	})
}

func TestRun_RefusesWhatFailsUntilItIsOffTheList(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newPlacer()
		defer p.run(t, map[string]client.Handler{
			"fails":   func(context.Context, *client.Share) error { return errors.New("no table") },
			"returns": func(context.Context, *client.Share) error { return nil },
			"panics":  func(context.Context, *client.Share) error { panic("nil map") },
		})()
		p.give(2, "continue", tokens{"fails": 2, "returns": 2, "panics": 2})
		cannot := p.newest()["cannot"].(object)
		assert.Equal(t, "no table", cannot["fails"])
		assert.Equal(t, "the handler returned before its context ended", cannot["returns"])
		assert.Regexp(t, `^panics: panic: nil map \(run_test.go:\d+\)$`, cannot["panics"])
		p.give(3, "continue", nil)
		assert.Empty(t, p.newest()["cannot"])
	})
}

func TestRun_ReportsThePlaceOfARuntimeError(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newPlacer()
		defer p.run(t, map[string]client.Handler{"s": func(_ context.Context, share *client.Share) error {
			return errors.New(share.Subscription[5:])
		}})()
		p.give(2, "continue", tokens{"s": 2})
		assert.Regexp(t, `s: panic: runtime error: slice bounds .* \(run_test.go:\d+\)`, p.newest()["cannot"])
	})
}

func TestRun_LogsAServerThatHangsThoughEachHeartbeatIsOvertaken(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p, log := newPlacer(), &bytes.Buffer{}
		p.list = object{"etag": "e", "heartbeat_timeout_seconds": 3}
		o := p.options()
		o.Logger = slog.New(slog.NewTextHandler(log, nil))
		ctx, cancel := context.WithCancel(t.Context())
		var running sync.WaitGroup
		running.Go(func() { _ = client.Run(ctx, o, map[string]client.Handler{"s": p.handler(0)}) })
		p.after(3 * time.Second)
		p.hang("a", true)
		p.after(10 * time.Second)
		p.hang("a", false)
		cancel()
		running.Wait()
		assert.Contains(t, log.String(), "heartbeat not accepted")
	})
}

func TestShare_HasADeadlineOnceItsWorkerIsCutOff(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p, shares := newPlacer(), make(chan *client.Share, 1)
		defer p.run(t, map[string]client.Handler{"s": func(ctx context.Context, s *client.Share) error {
			shares <- s
			return p.handler(time.Minute)(ctx, s)
		}})()
		p.give(2, "stop", tokens{"s": 2})
		p.give(3, "stop", nil)
		share := <-shares
		_, cutOff := share.Deadline()
		assert.False(t, cutOff, "the next owner waits for an ordinary stop")
		began := time.Now()
		p.hang("a", true)
		p.after(16 * time.Second)
		deadline, _ := share.Deadline()
		assert.WithinRange(t, deadline, began.Add(15*time.Second), began.Add(17*time.Second))
		p.hang("a", false)
		p.after(time.Minute)
	})
}

func TestRun_KeepsItsWorkInADrainUntilThereIsASuccessorOrTheStopLimit(t *testing.T) {
	for name, c := range map[string]struct {
		meanwhile func(*placer)
		took      time.Duration
	}{
		"a successor":  {func(p *placer) { p.give(3, "continue", nil) }, 0},
		"no successor": {func(*placer) {}, 5 * time.Second},                    // the stop limit of 7 s, truncated
		"no service":   {func(p *placer) { p.set("a", nil) }, 5 * time.Second}, // 8 s for its last message, truncated
	} {
		synctest.Test(t, func(t *testing.T) {
			p := newPlacer()
			stop := p.run(t, map[string]client.Handler{"s": p.handler(0)})
			p.give(2, "continue", tokens{"s": 2})
			go c.meanwhile(p)
			assert.Equal(t, c.took, stop(), name)
			assert.Empty(t, p.after(3*time.Second))
		})
	}
}

func TestRun_ReturnsWhatKeepsItFromStarting(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newPlacer()
		p.set("a", func(request) (int, any) {
			return http.StatusUnauthorized, object{"type": "urn:coordsvc:problem:unauthenticated"}
		})
		h := p.handler(0)
		for want, handlers := range map[string]map[string]client.Handler{
			"there is no handler": nil, "write it like {0..15}": {"p{0-3}": h}, "two handlers": {"p{0..3}": h, "p2": h},
			"more than 10000": {"p{0..999999999}": h}, "needs a name and a handler": {"s": nil}, "401": {"s": h},
		} {
			assert.ErrorContains(t, client.Run(t.Context(), p.options(), handlers), want)
		}
	})
}
