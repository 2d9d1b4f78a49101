package client

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"sync"
	"time"

	"github.com/coordsvc/coordsvc/client/rest"
)

// Candidacy is a worker's part in an election.
type Candidacy struct {
	// Name is the election's, among those of the worker's group.
	Name string
	// TTL is the lease, 1 s to 1 h: how long the election has no leader after a crash. 0: 15 s.
	TTL time.Duration
	// Lead is called when this worker leads, with the epoch for whatever it writes. It stops when its context ends,
	// which is before another worker can lead. After a drain or Resign, the lease is renewed until it has returned.
	// When it returns by itself, the term is given up.
	Lead func(ctx context.Context, epoch int64)
	// Once makes one attempt, for a job that cron starts on several machines. The candidacy ends if another process
	// leads, if no server answers, or after one term. That term is not given up but runs out, so that a machine whose
	// clock is late by less than two thirds of TTL does not run the job again.
	Once bool
}

// Election is a candidacy that goes on until the worker leaves or Resign is called.
type Election struct {
	w        *Worker
	c        Candidacy
	identity string
	resign   context.CancelFunc
	done     chan struct{}
	// answered is when the newest request ended. Only run uses it.
	answered time.Time

	mu    sync.Mutex
	epoch int64
	sent  time.Time // of the request that the lease counts from; zero: not the leader
	err   error
}

// Campaign takes part in an election until the worker leaves. It does not wait for the service.
func (w *Worker) Campaign(c Candidacy) (*Election, error) {
	c.TTL = orElse(c.TTL, 15*time.Second)
	switch {
	case c.Name == "":
		return nil, errors.New("client: Candidacy.Name is empty; name the election")
	case c.TTL < time.Second, c.TTL > time.Hour:
		return nil, fmt.Errorf("client: Candidacy.TTL is %s; give 1s to 1h", c.TTL)
	case c.Lead == nil:
		return nil, errors.New("client: Candidacy.Lead is nil; give what the leader does")
	}
	e := &Election{w: w, c: c, identity: w.opts.InstanceID + "/" + w.opts.Incarnation, done: make(chan struct{})}
	if len(e.identity) > 255 {
		e.identity = w.opts.Incarnation
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.staying.Err() != nil {
		return nil, errors.New("client: the worker is leaving, so it cannot begin a candidacy")
	}
	ctx, resign := context.WithCancel(w.staying)
	e.resign = resign
	w.running.Go(func() {
		defer close(e.done)
		defer resign()
		e.run(ctx)
	})
	return e, nil
}

// Leads says whether this worker leads now. Ask before each step that only the leader may do. A twentieth of the lease
// is kept for clocks of different rates; the wall clock counts as well as the monotonic one, which may stand still
// while a machine sleeps.
func (e *Election) Leads() bool { return e.left() > 0 }

// Epoch is the number of the newest term of this worker; 0 before the first.
func (e *Election) Epoch() int64 {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.epoch
}

// Err is why the newest attempt got no answer; nil if it got one.
func (e *Election) Err() error {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.err
}

// Resign ends the candidacy, and the term where this worker leads. It does not wait; Done is closed when that is over.
func (e *Election) Resign() { e.resign() }

// Done is closed when the candidacy has ended and Lead has returned.
func (e *Election) Done() <-chan struct{} { return e.done }

func (e *Election) left() time.Duration {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.sent.IsZero() {
		return 0
	}
	now := time.Now()
	elapsed := max(now.Sub(e.sent), now.Round(0).Sub(e.sent.Round(0)))
	return e.c.TTL - e.c.TTL/20 - elapsed
}

// set notes a term; the zero time ends it.
func (e *Election) set(epoch int64, sent time.Time) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.epoch = epoch
	e.sent = sent
}

// leadRun is one run of Lead.
type leadRun struct {
	epoch int64
	stop  context.CancelFunc
	// running ends when Lead has returned.
	running context.Context //nolint:containedctx // the lifetime of the term's requests
	// expiry stops it at the end of the lease, also while an answer is waited for.
	expiry *time.Timer
}

// run asks every third of the lease until the candidacy ends.
func (e *Election) run(ctx context.Context) {
	for ctx.Err() == nil {
		if epoch, won := e.acquire(ctx); won {
			e.hold(e.lead(ctx, epoch))
		}
		if e.c.Once || !wait(ctx, e.untilNextRequest()) {
			return
		}
	}
}

func (e *Election) untilNextRequest() time.Duration { return time.Until(e.answered.Add(e.c.TTL / 3)) }

// hold renews the lease until Lead has returned, also after the candidacy has ended. Then it ends the term.
func (e *Election) hold(leading *leadRun) {
	for wait(leading.running, e.untilNextRequest()) && e.Leads() {
		e.renew(leading)
	}
	leading.stop()
	<-leading.running.Done() // the next term must not begin before that, or two would run in this process
	leading.expiry.Stop()
	e.release(leading.epoch)
}

// acquire makes one attempt to begin a term.
func (e *Election) acquire(ctx context.Context) (epoch int64, won bool) {
	sent := time.Now()
	attempt := e.request(ctx, true)
	if attempt == nil || !attempt.IsLeader {
		return 0, false
	}
	e.set(attempt.Epoch, sent)
	return attempt.Epoch, e.Leads()
}

// renew extends the term, or ends it if the service has. Without an answer, the lease so far goes on.
func (e *Election) renew(leading *leadRun) {
	sent := time.Now()
	switch attempt := e.request(leading.running, false); {
	case attempt == nil:
	case attempt.IsLeader && attempt.Epoch == leading.epoch:
		e.set(leading.epoch, sent)
		leading.expiry.Reset(e.left())
	default:
		e.set(leading.epoch, time.Time{})
		leading.stop()
	}
}

// request returns nil if no server answers.
func (e *Election) request(ctx context.Context, starting bool) *rest.ElectionAttempt {
	attempt, err := ask[rest.ElectionAttempt](ctx, e.w.replicas,
		func(ctx context.Context, at *rest.Client) (*http.Response, error) {
			return at.AcquireElection(ctx, e.c.Name, &rest.AcquireElectionParams{Group: &e.w.opts.Group},
				rest.AcquireRequest{Identity: e.identity, TTLSeconds: e.c.TTL.Seconds(), Starting: &starting})
		})
	e.answered = time.Now()
	if err != nil && ctx.Err() == nil {
		e.w.opts.Logger.Warn("election request failed", "election", e.c.Name, "error", err)
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	e.err = err
	return attempt
}

// lead calls Lead on a goroutine of its own.
func (e *Election) lead(ctx context.Context, epoch int64) *leadRun {
	ctx, stop := context.WithCancel(ctx)
	running, returned := context.WithCancel(context.WithoutCancel(ctx))
	t := &leadRun{epoch: epoch, stop: stop, running: running}
	t.expiry = time.AfterFunc(e.left(), func() {
		if e.left() <= 0 { // not renewed meanwhile
			stop()
		}
	})
	context.AfterFunc(ctx, func() {
		if wait(running, e.w.opts.DrainTimeout) && e.Leads() {
			e.w.opts.Logger.Warn("the leader has not stopped within the drain timeout; it keeps the election",
				"election", e.c.Name)
		}
	})
	go func() {
		defer returned()
		e.w.callback("Lead", func() { e.c.Lead(ctx, epoch) })
	}()
	return t
}

// release ends a term whose Lead has returned.
func (e *Election) release(epoch int64) {
	leads := e.Leads()
	e.set(epoch, time.Time{})
	if !leads || e.c.Once {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), e.w.opts.FarewellTimeout)
	defer cancel()
	_, err := ask[rest.Election](ctx, e.w.replicas, func(ctx context.Context, at *rest.Client) (*http.Response, error) {
		return at.ReleaseElection(ctx, e.c.Name, &rest.ReleaseElectionParams{Group: &e.w.opts.Group},
			rest.ReleaseElectionJSONRequestBody{Identity: e.identity, Epoch: epoch})
	})
	if err != nil {
		e.w.opts.Logger.Warn("election not released; it ends with its lease", "election", e.c.Name, "error", err)
	}
}
