package client

import (
	"cmp"
	"context"
	"net/http"
	"time"

	"github.com/coordsvc/coordsvc/client/rest"
)

// These are the minimum intervals between two requests with checkpoints. A single result is sent at once, and many
// results are batched.
const (
	// routine is the interval for ordinary successes. It equals gathered, unless the service has asked a busy worker to
	// batch for longer.
	routine  = 3 * time.Second
	gathered = time.Second
	atOnce   = minLongPollGap
)

// callPause is how long heartbeats carry all checkpoints after a separate request for them has failed, because
// heartbeats have their own retries.
const callPause = 10 * time.Second

// overlookedAfter is how long a non-urgent save may wait before a separate request includes it. On a slow store, those
// requests leave no time for heartbeats to carry it.
const overlookedAfter = 5 * time.Second

// sender is the part of the outbox that decides when urgent checkpoints are sent, and in which kind of request.
type sender struct {
	// calling is true during a request to the endpoint for results.
	calling bool
	// failedAt is when a request to that endpoint last failed. It is reset once a heartbeat has delivered checkpoints
	// after callPause.
	failedAt time.Time
	// The next request is sent pace after sentAt, but not before notBefore, which the service sets. A pace of 0 means
	// that no request is needed.
	pace              time.Duration
	sentAt, notBefore time.Time
	gatherUntil       time.Time
	timer             *time.Timer
}

func (s *sender) untilDue() time.Duration {
	wait := time.Until(s.sentAt.Add(min(s.pace, gathered)))
	if s.pace == routine {
		wait = max(wait, time.Until(s.gatherUntil))
	}
	return max(wait, time.Until(s.notBefore))
}

func (s *sender) usesCall() bool { return s.failedAt.IsZero() }

// requestSend schedules a request with the urgent checkpoints, at the given interval after the last one.
func (o *outbox) requestSend(w *Worker, pace time.Duration) {
	if o.pace == 0 || pace < o.pace {
		o.pace = pace
		o.schedule(w)
	}
}

func (o *outbox) schedule(w *Worker) {
	if o.timer != nil {
		o.timer.Stop()
	}
	if o.pace > 0 && !o.calling && w.beating.Err() == nil {
		o.timer = time.AfterFunc(o.untilDue(), w.sendResults)
	}
}

func (w *Worker) sendResults() {
	o := &w.shares.outbox
	body := rest.ResultsRequest{Group: &w.opts.Group, InstanceID: w.InstanceID()}
	w.withLock(func(*state) {
		body.Follows = new(w.shares.follows)
		body.Checkpoints = o.beginCall(w)
	})
	if body.Checkpoints == nil {
		return
	}
	reply, err := request[rest.ResultsReply](w.beating, w.replicas,
		func(ctx context.Context, at *rest.Client) (*http.Response, error) { return at.PostResults(ctx, body) })
	w.mu.Lock()
	defer w.mu.Unlock()
	o.calling = false
	if err != nil {
		o.failedAt = time.Now()
		o.pace = atOnce
		o.schedule(w)
		return
	}
	o.gatherUntil = time.Now().Add(min(seconds(*cmp.Or(reply.GatherSeconds, new(0.0))), routine))
	holding := len(o.unsavedStopped(w.shares))
	o.applyReceipts(w, reply.Saved, reply.CheckpointWaitSeconds)
	// A handler has stopped meanwhile, and its next owner is waiting for the heartbeat.
	if len(o.unsavedStopped(w.shares)) < holding {
		w.requestHeartbeat()
		trySignal(w.shares.changed)
	}
}

// beginCall returns the checkpoints for a request to the results endpoint, or nil if none is needed. The caller must
// hold the worker's mutex.
func (o *outbox) beginCall(w *Worker) []rest.CheckpointSave {
	if o.calling {
		return nil
	}
	o.pace = 0
	names := o.unsavedRunning(w.shares, (*checkpoint).urgent)
	if names == nil {
		return nil
	}
	o.sentAt = time.Now()
	if !o.usesCall() {
		w.requestHeartbeat()
		return nil
	}
	o.calling = true
	overlooked := func(c *checkpoint) bool { return !c.urgent() && time.Since(c.sentAt) > overlookedAfter }
	return o.selectForRequest(append(names, o.unsavedRunning(w.shares, overlooked)...))
}
