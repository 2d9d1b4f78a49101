package client

import (
	"cmp"
	"context"
	"net/http"
	"time"

	"github.com/coordsvc/coordsvc/client/rest"
)

// The least times between two requests for urgent checkpoints. So a lone result leaves at once, and many leave
// together.
const (
	// routine is for an ordinary success. It is gathered, unless the service asks a busy worker for more.
	routine  = 3 * time.Second
	gathered = time.Second
	atOnce   = minLongPollGap
)

// callPause is how long heartbeats carry all checkpoints after a call for results has failed. They have the retries.
const callPause = 10 * time.Second

// overlookedAfter is when a call also takes a plain save. On a slow store, the calls leave no turn for heartbeats.
const overlookedAfter = 5 * time.Second

// sender is the part of the outbox that decides when urgent checkpoints leave, and in which kind of request.
type sender struct {
	// takesResults is true if the leader has the call for results, and knows steps.
	takesResults bool
	calling      bool
	// failedAt is zero again once a heartbeat has delivered checkpoints after callPause.
	failedAt time.Time
	// The next request leaves pace after sentAt, but not before notBefore, which the service sets. With a pace of 0,
	// none is wanted.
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

func (s *sender) usesCall() bool { return s.takesResults && s.failedAt.IsZero() }

// followLeader reports all steps again after an upgrade of the service.
func (o *outbox) updateServiceSupport(w *Worker, takesResults bool) {
	upgraded := takesResults && !o.takesResults
	o.takesResults = takesResults
	if !upgraded {
		return
	}
	o.requestSend(w, gathered) // heartbeats no longer carry urgent checkpoints
	for _, r := range w.shares.running {
		if r.loop != nil {
			r.loop.queueReport(gathered)
		}
	}
}

// hurry asks for a request with the urgent checkpoints.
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
	if len(o.unsavedStopped(w.shares)) < holding {
		w.requestHeartbeat()
		trySignal(w.shares.changed)
	}
}

// beginCall returns nil if no call is needed. The lock is held.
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
