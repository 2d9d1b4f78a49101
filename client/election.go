package client

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"sync"
	"time"

	"github.com/cenkalti/backoff/v7"

	"github.com/coordsvc/coordsvc/client/rest"
)

// Candidacy configures a worker's participation in an election.
type Candidacy struct {
	// Name identifies the election within the worker's group.
	Name string
	// TTL is the duration of the lease, from 1 s to 1 h. After a crash, the election has no leader for that long. The
	// default is 15 s.
	TTL time.Duration
	// Lead is called when this worker becomes the leader. Send the epoch with every write, as a fencing token. Lead
	// must stop when its context ends, which is before another worker can lead. After a drain or Resign, the lease is
	// renewed until Lead has returned. If Lead returns by itself, the worker gives up its term.
	Lead func(ctx context.Context, epoch int64)
	// Once is for a job that cron starts on several machines. The candidacy ends if another process leads, if no server
	// answers for half of TTL, or after one term. That term is not given up but runs out, so that a machine whose clock
	// is late by less than two thirds of TTL does not run the job again.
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
	sent  time.Time // when the request was sent that the lease counts from, or zero if this worker does not lead
	err   error
}

// Campaign takes part in an election until the worker leaves. It does not wait for the service.
func (w *Worker) Campaign(c Candidacy) (*Election, error) {
	c.TTL = orDefault(c.TTL, 15*time.Second)
	switch {
	case c.Name == "":
		return nil, errors.New("client: Candidacy.Name is empty; name the election")
	case c.TTL < time.Second, c.TTL > time.Hour:
		return nil, fmt.Errorf("client: Candidacy.TTL is %s; give 1s to 1h", c.TTL)
	case c.Lead == nil:
		return nil, errors.New("client: Candidacy.Lead is nil; give what the leader does")
	}
	e := &Election{w: w, c: c, identity: w.InstanceID() + "/" + w.opts.Incarnation, done: make(chan struct{})}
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

// Leads reports whether this worker leads now. Call it before each step that only the leader may take. It gives up the
// last 5% of the lease to allow for clock drift. It checks the wall clock too, because the monotonic clock may stand
// still while a machine sleeps.
func (e *Election) Leads() bool { return e.remainingLease() > 0 }

// Epoch returns the number of this worker's newest term, or 0 before the first.
func (e *Election) Epoch() int64 {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.epoch
}

// Err returns the error of the newest attempt to acquire or renew the lease, or nil if it succeeded.
func (e *Election) Err() error {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.err
}

// Resign ends the candidacy, and gives up the term if this worker leads. It returns immediately, and Done is closed
// when that is complete.
func (e *Election) Resign() { e.resign() }

// Done is closed when the candidacy has ended and Lead has returned.
func (e *Election) Done() <-chan struct{} { return e.done }

func (e *Election) remainingLease() time.Duration {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.sent.IsZero() {
		return 0
	}
	now := time.Now()
	elapsed := max(now.Sub(e.sent), now.Round(0).Sub(e.sent.Round(0)))
	return e.c.TTL - e.c.TTL/20 - elapsed
}

// setTerm records the current term. A zero time ends it.
func (e *Election) setTerm(epoch int64, sent time.Time) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.epoch = epoch
	e.sent = sent
}

// leadRun is one call of Candidacy.Lead.
type leadRun struct {
	epoch int64
	stop  context.CancelFunc
	// running ends when Lead has returned.
	running context.Context //nolint:containedctx // the lifetime of the term's requests
	// expiry cancels Lead at the end of the lease, even while a renewal is waiting for its response.
	expiry *time.Timer
	// deposed is true once the service has answered that the term is over.
	deposed bool
}

// run campaigns in the election until the candidacy ends.
func (e *Election) run(ctx context.Context) {
	began := time.Now()
	giveUp := began.Add(e.c.TTL / 2)
	retry := newBackoff(time.Second)
	for ctx.Err() == nil {
		missed, err := e.missedTerm(ctx, began)
		if missed {
			e.setErr(nil)
			return
		}
		sent := time.Now()
		var attempt *rest.ElectionAttempt
		if err == nil {
			attempt, err = e.acquireOrRenew(ctx, e.w.opts.RequestTimeout, true)
		}
		if err != nil {
			if e.c.Once && (refusalOf(err) != nil || time.Now().After(giveUp)) ||
				!sleep(ctx, e.untilRetry(retry, err)) {
				e.withdraw(err)
				return
			}
			continue
		}
		if attempt.IsLeader && attempt.Epoch == e.Epoch() {
			// The earlier release of this term may still be in transit. If this worker led again under the same epoch,
			// that release would admit a second leader.
			e.release(attempt.Epoch)
			sleep(ctx, e.untilRetry(retry, nil))
			continue
		}
		retry.Reset()
		if attempt.IsLeader {
			e.setTerm(attempt.Epoch, sent)
		}
		switch {
		case e.Leads():
			e.serveTerm(ctx, attempt.Epoch)
		case attempt.IsLeader: // the response took longer than the lease
			continue
		case !e.c.Once:
			e.awaitChange(ctx, attempt.Version)
		}
		if e.c.Once {
			return
		}
	}
}

// missedTerm reports whether another candidate has led since began, while this candidate's attempts were failing. With
// Candidacy.Once, that term may be over by now, and a new attempt would run the job a second time.
func (e *Election) missedTerm(ctx context.Context, began time.Time) (bool, error) {
	if !e.c.Once || e.Err() == nil {
		return false, nil
	}
	now, err := e.read(ctx)
	switch {
	case isOutage(err):
		return false, err
	case now == nil: // the election is new
		return false, nil
	case now.CurrentLeader != nil:
		return *now.CurrentLeader != e.identity, nil
	}
	return now.EndedAt != nil && now.EndedAt.After(began), nil
}

// read fetches the election's current state from the service.
func (e *Election) read(ctx context.Context) (*rest.Election, error) {
	send := func(ctx context.Context, at *rest.Client) (*http.Response, error) {
		return at.GetElection(ctx, e.c.Name, &rest.GetElectionParams{Group: &e.w.opts.Group})
	}
	return request[rest.Election](ctx, e.w.replicas, send)
}

// untilRetry returns the wait after an attempt to begin a term has failed.
func (e *Election) untilRetry(retry *backoff.ExponentialBackOff, err error) time.Duration {
	if refusalOf(err) != nil {
		return e.c.TTL / 3
	}
	return min(retry.NextBackOff(), time.Second)
}

// awaitChange waits until another candidate's term has ended, or for a third of the lease.
func (e *Election) awaitChange(ctx context.Context, version string) {
	began := time.Now()
	hold := min(e.c.TTL/3, longestWait)
	now, err := longPollTwoServers[rest.Election](ctx, e.w.replicas, hold,
		func(ctx context.Context, at *rest.Client) (*http.Response, error) {
			return at.GetElection(ctx, e.c.Name,
				&rest.GetElectionParams{Group: &e.w.opts.Group, Wait: waitFor(hold, true), Version: &version})
		})
	if err != nil || now.Version == version { // an early response must not cause a busy loop
		sleep(ctx, time.Until(began.Add(min(hold, time.Second/2))))
	}
}

// serveTerm calls Lead, and renews the lease until Lead has returned, also after the candidacy has ended.
func (e *Election) serveTerm(ctx context.Context, epoch int64) {
	leading := e.lead(ctx, epoch)
	// Frequent renewals leave most of the lease for an outage.
	interval := e.c.TTL / 10
	for pause := interval; sleep(leading.running, pause) && e.Leads(); {
		pause = interval
		if !e.renew(leading) {
			pause = beforeDeadline(interval, time.Now().Add(e.remainingLease()))
		}
	}
	leading.stop()
	<-leading.running.Done() // wait for Lead to return, or two terms would run in this process at once
	leading.expiry.Stop()
	leads := e.Leads()
	e.setTerm(epoch, time.Time{})
	if e.c.Once || leading.deposed {
		return
	}
	// Release the lease even if it seems to have expired, because renewals whose responses were lost may have kept it
	// alive.
	e.release(epoch)
	if leads {
		sleep(ctx, e.c.TTL/3) // lets another candidate have the next term
	}
}

// renew extends the lease, or ends the term if the service says that it is over. Without a response, the current lease
// keeps running.
func (e *Election) renew(leading *leadRun) (answered bool) {
	sent := time.Now()
	switch attempt, err := e.acquireOrRenew(leading.running, min(e.w.opts.RequestTimeout, e.c.TTL/3), false); {
	case err != nil:
		return false
	case attempt.IsLeader && attempt.Epoch == leading.epoch && e.Leads(): // a term that has ended never resumes
		e.setTerm(leading.epoch, sent)
		leading.expiry.Reset(e.remainingLease())
	default:
		leading.deposed = !attempt.IsLeader || attempt.Epoch != leading.epoch
		e.setTerm(leading.epoch, time.Time{})
		leading.stop()
	}
	return true
}

// acquireOrRenew acquires or renews the lease. It logs the first failure of a series.
func (e *Election) acquireOrRenew(
	ctx context.Context, limit time.Duration, starting bool,
) (*rest.ElectionAttempt, error) {
	attempt, err := requestWithTimeout[rest.ElectionAttempt](ctx, e.w.replicas, limit,
		func(ctx context.Context, at *rest.Client) (*http.Response, error) {
			return at.AcquireElection(ctx, e.c.Name, &rest.AcquireElectionParams{Group: &e.w.opts.Group},
				rest.AcquireRequest{Identity: e.identity, TTLSeconds: e.c.TTL.Seconds(), Starting: &starting})
		})
	if err != nil && ctx.Err() == nil && (e.Err() == nil || refusalOf(err) != nil) {
		e.w.opts.Logger.Warn("election request failed", "election", e.c.Name, "error", err)
	}
	e.setErr(err)
	return attempt, err
}

func (e *Election) setErr(err error) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.err = err
}

// lead calls Lead on a goroutine of its own.
func (e *Election) lead(ctx context.Context, epoch int64) *leadRun {
	ctx, stop := context.WithCancel(ctx)
	running, returned := context.WithCancel(context.WithoutCancel(ctx))
	t := &leadRun{epoch: epoch, stop: stop, running: running}
	t.expiry = time.AfterFunc(e.remainingLease(), func() {
		if e.remainingLease() <= 0 { // the lease was not renewed meanwhile
			stop()
		}
	})
	context.AfterFunc(ctx, func() {
		if sleep(running, e.w.opts.DrainTimeout) && e.Leads() {
			e.w.opts.Logger.Warn("the leader has not stopped within the drain timeout; it keeps the election",
				"election", e.c.Name)
		}
	})
	go func() {
		defer returned()
		e.w.callSafely("Lead", func() { e.c.Lead(ctx, epoch) })
	}()
	return t
}

// withdraw releases the lease after a request got no response, because that request may have acquired it.
func (e *Election) withdraw(failure error) {
	if refusalOf(failure) == nil && e.w.life.Err() == nil {
		e.release(0)
	}
}

// release gives up this candidate's term. An epoch of 0 matches any term.
func (e *Election) release(epoch int64) {
	ctx, cancel := context.WithTimeout(context.Background(), e.w.opts.farewellTimeout())
	defer cancel()
	_, err := requestWithTimeout[rest.Election](ctx, e.w.replicas, e.w.finalMessageTimeout(),
		func(ctx context.Context, at *rest.Client) (*http.Response, error) {
			return at.ReleaseElection(ctx, e.c.Name, &rest.ReleaseElectionParams{Group: &e.w.opts.Group},
				rest.ReleaseElectionJSONRequestBody{Identity: e.identity, Epoch: epoch})
		})
	if err != nil && epoch != 0 {
		e.w.opts.Logger.Warn("election not released; it ends with its lease", "election", e.c.Name, "error", err)
	}
}
