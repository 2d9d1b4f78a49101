package client

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/client/rest"
)

const (
	// assumedStartWithin is the default of a workload's start_within, until the service has sent the real value.
	assumedStartWithin = 5 * time.Minute
	// askAgainAfter is the pause between the requests of a replacement that has to wait.
	askAgainAfter = time.Second
	// leaderWithin is how long AwaitReplacements waits for replicas that run, but have no leader.
	leaderWithin = 10 * time.Second
)

// ErrUnconfirmed means that the service could not be reached for the workload's start_within.
var ErrUnconfirmed = errors.New("coordsvc has not confirmed the replacement")

// Replace makes a worker with Options.JoinLater the replacement of a lost worker. It waits until those of the
// subscriptions that are orphans may start, and returns them. If it returns none, the worker is not needed.
//
// A replacement drains by itself as soon as an ordinary worker wants one of its subscriptions. If its work is done and
// no other replacement should follow, drain it with the intent Graceful.
func (w *Worker) Replace(ctx context.Context, subscriptions []string) ([]string, error) {
	patience, answeredAt, logged := assumedStartWithin, time.Now(), ""
	for {
		reply, err := request[rest.ReplacementReply](ctx, w.replicas,
			func(ctx context.Context, at *rest.Client) (*http.Response, error) {
				return at.RequestReplacement(ctx, rest.ReplacementRequest{
					Group: &w.opts.Group, InstanceID: w.InstanceID(), Subscriptions: subscriptions,
				})
			})
		var reason string
		switch {
		case refusalOf(err) != nil:
			return nil, err
		case err != nil && time.Since(answeredAt) >= patience:
			return nil, fmt.Errorf("%w for %s: %w", ErrUnconfirmed, patience, err)
		case err != nil:
			reason = err.Error()
		case reply.Outcome == "start":
			w.withLock(func(s *state) {
				s.subscriptions = slices.Clone(reply.Subscriptions)
				s.granted = reply.Subscriptions
			})
			w.Join()
			return reply.Subscriptions, nil
		case reply.Outcome == "wait":
			patience, answeredAt, reason = seconds(reply.StartWithinSeconds), time.Now(), *reply.Detail
		default:
			w.opts.Logger.Warn("no replacement is needed", "reason", *reply.Detail)
			return nil, nil
		}
		if reason != logged && ctx.Err() == nil {
			logged = reason
			w.opts.Logger.Warn("the replacement waits", "reason", reason)
		}
		if !sleep(ctx, askAgainAfter) {
			return nil, ctx.Err()
		}
	}
}

// handBack drains a replacement that has lost subscriptions, and reports whether the worker is a replacement. It keeps
// reporting them, because the ordinary worker starts as soon as they are no longer reported.
func (w *Worker) handBack(losses []Loss) bool {
	var granted []string
	w.withLock(func(s *state) { granted = s.granted })
	if granted == nil || len(losses) == 0 || w.staying.Err() != nil {
		return granted != nil
	}
	first := losses[0]
	d := Departure{Intent: Preemption, Within: w.opts.DrainTimeout}
	if slices.Contains(granted, first.Subscription) {
		w.opts.Logger.Warn("handing the work back", "subscription", first.Subscription, "holder", first.Holder)
	} else { // as a failure, or the next replacement would do the same at once
		w.opts.Logger.Error("the replacement runs a subscription that it was not given", "subscription",
			first.Subscription)
		d.Intent = HealthFailure
	}
	w.Drain(d)
	return true
}

// stopIntent returns the intent of a drain that a signal or the end of the context has begun.
func (s *state) stopIntent(d *Departure) Intent {
	if s.granted != nil && d.Within > 0 { // from a replacement, Graceful would mean that its work is done
		return Maintenance
	}
	return Graceful
}

// AwaitReplacements waits until no replacement runs one of the worker's subscriptions. Call it before the work starts.
// It also returns when ctx ends or the worker drains, and at once for a job, which gets no replacement.
//
// An outage of the service must not keep work from starting. So it gives up when no server responds, or after 10
// seconds without a leader. It also stops waiting once the responses have ceased for so long that a replacement would
// have finished its drain.
func (w *Worker) AwaitReplacements(ctx context.Context) {
	if w.opts.NextRunWithin > 0 {
		return
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(w.staying, cancel)()
	giveUp := time.NewTimer(leaderWithin)
	defer giveUp.Stop()
	for logged := false; ctx.Err() == nil; {
		w.mu.Lock()
		newest, seen, timeout := w.state.newest, w.state.seen, w.state.timeout
		w.mu.Unlock()
		switch {
		case newest == nil && seen.Err != nil && (!isOutage(seen.Err) || !w.replicas.anyIsAlive(ctx)):
			w.logStartWithoutResponse(ctx)
			return
		case newest == nil:
		case newest.AwaitsReplacement == nil:
			return
		default:
			giveUp.Reset(time.Until(seen.AnsweredAt.Add(timeout + w.opts.DrainTimeout)))
			if !logged {
				logged = true
				w.opts.Logger.Warn("waiting for a replacement to hand the work back")
			}
		}
		select {
		case <-w.resulted:
		case <-giveUp.C:
			w.logStartWithoutResponse(ctx)
			return
		case <-ctx.Done():
		}
	}
}

func (w *Worker) logStartWithoutResponse(ctx context.Context) {
	if ctx.Err() == nil && refusalOf(w.Snapshot().Err) == nil { // a refusal has its own warning
		w.opts.Logger.Warn("starting without a response from coordsvc; a replacement may still run the same work",
			"error", w.Snapshot().Err)
	}
}
