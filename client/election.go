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
	// which is before another worker can lead. When it returns by itself, the term is given up.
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
	e.epoch, e.sent = epoch, sent
}

// leadRun is one run of Lead.
type leadRun struct {
	epoch    int64
	stop     context.CancelFunc
	returned chan struct{}
	// expiry stops it at the end of the lease, also while an answer is waited for.
	expiry *time.Timer
}

// run asks every third of the lease until the candidacy ends.
func (e *Election) run(ctx context.Context) {
	var leading *leadRun
	defer func() { e.step(leading) }()
	due := time.NewTimer(0)
	defer due.Stop()
	for {
		var returned <-chan struct{}
		if leading != nil {
			returned = leading.returned
		}
		select {
		case <-ctx.Done():
			return
		case <-returned: // by itself, or because it was stopped
			e.step(leading)
			leading = nil
		case <-due.C:
			leading = e.campaign(ctx, leading)
			due.Reset(e.c.TTL / 3)
		}
		if e.c.Once && leading == nil {
			return
		}
	}
}

// campaign asks once, or renews. While a Lead that was stopped has not returned, it does not ask: two
// would run at once.
func (e *Election) campaign(ctx context.Context, leading *leadRun) *leadRun {
	if leading != nil && e.left() <= 0 {
		return leading
	}
	sent := time.Now()
	attempt, err := ask[rest.ElectionAttempt](ctx, e.w.replicas,
		func(ctx context.Context, at *rest.Client) (*http.Response, error) {
			return at.AcquireElection(ctx, e.c.Name, &rest.AcquireElectionParams{Group: &e.w.opts.Group},
				rest.AcquireRequest{Identity: e.identity, TTLSeconds: e.c.TTL.Seconds(), Starting: new(leading == nil)})
		})
	e.mu.Lock()
	e.err = err
	e.mu.Unlock()
	switch {
	case err != nil: // the lease so far goes on
		if ctx.Err() == nil {
			e.w.opts.Logger.Warn("election request failed", "election", e.c.Name, "error", err)
		}
		return leading
	case leading != nil && (!attempt.IsLeader || attempt.Epoch != leading.epoch):
		e.set(leading.epoch, time.Time{})
		leading.stop()
		return leading
	case !attempt.IsLeader:
		return nil
	}
	e.set(attempt.Epoch, sent)
	switch {
	case leading != nil:
		leading.expiry.Reset(e.left())
	case e.Leads():
		leading = e.lead(ctx, attempt.Epoch)
	}
	return leading
}

// lead calls Lead on a goroutine of its own.
func (e *Election) lead(ctx context.Context, epoch int64) *leadRun {
	ctx, stop := context.WithCancel(ctx)
	t := &leadRun{epoch: epoch, stop: stop, returned: make(chan struct{})}
	t.expiry = time.AfterFunc(e.left(), func() {
		if e.left() <= 0 { // not renewed meanwhile
			stop()
		}
	})
	go func() {
		defer close(t.returned)
		e.w.callback("Lead", func() { e.c.Lead(ctx, epoch) })
	}()
	return t
}

// step ends a term: Lead first, then the election, so that nobody else leads before it has returned.
func (e *Election) step(leading *leadRun) {
	if leading == nil {
		return
	}
	leading.stop()
	leading.expiry.Stop()
	<-leading.returned
	leads := e.left() > 0
	e.set(leading.epoch, time.Time{})
	if !leads || e.c.Once {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), e.w.opts.FarewellTimeout)
	defer cancel()
	_, err := ask[rest.Election](ctx, e.w.replicas, func(ctx context.Context, at *rest.Client) (*http.Response, error) {
		return at.ReleaseElection(ctx, e.c.Name, &rest.ReleaseElectionParams{Group: &e.w.opts.Group},
			rest.ReleaseElectionJSONRequestBody{Identity: e.identity, Epoch: leading.epoch})
	})
	if err != nil {
		e.w.opts.Logger.Warn("election not released; it ends with its lease", "election", e.c.Name, "error", err)
	}
}
