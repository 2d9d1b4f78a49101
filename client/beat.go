package client

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"time"

	"github.com/cenkalti/backoff/v5"

	"github.com/coordsvc/coordsvc/client/rest"
)

const (
	// assumedInterval is that of the service's defaults, until it has advised one.
	assumedInterval = 5 * time.Second
	// spacing is the least between two heartbeats, for hosts that change their subscriptions in a loop.
	spacing = 100 * time.Millisecond
	// firstRetry is the first wait after a failure; the next ones double.
	firstRetry = 200 * time.Millisecond
)

// answer is one of the service's, with what the handlers need of it.
type answer struct {
	rest.HeartbeatReply
}

// beat is the worker's own loop: it sends one heartbeat after the other until the work has ended, and
// then the last notification.
func (w *Worker) beat(life context.Context) {
	retry := retries(assumedInterval)
	timer := time.NewTimer(0)
	defer timer.Stop()
	for {
		select {
		case <-life.Done():
			return
		case <-w.ended:
			w.farewell(life)
			return
		case <-w.wake:
			timer.Reset(max(0, spacing-time.Since(w.lastSent)))
			continue
		case <-timer.C:
		}
		timer.Reset(w.beatOnce(life, retry))
	}
}

// beatOnce sends one heartbeat and answers how long to wait for the next one.
func (w *Worker) beatOnce(life context.Context, retry *backoff.ExponentialBackOff) time.Duration {
	ctx, cancel := context.WithCancel(life)
	defer cancel()
	// The end of the work need not wait for a server that hangs.
	defer context.AfterFunc(w.beating, cancel)()
	reply, err := w.send(ctx, w.message())
	if err != nil {
		retry.MaxInterval = w.interval
		wait := min(max(retry.NextBackOff(), retryAfter(err)), w.interval)
		if ctx.Err() == nil {
			w.opts.Logger.Warn("heartbeat not accepted", "instance_id", w.opts.InstanceID,
				"retry_in", wait.String(), "error", err)
		}
		return wait
	}
	retry.Reset()
	w.obey(reply)
	return w.interval
}

// obey does what an answer asks of the worker itself.
func (w *Worker) obey(reply *answer) {
	if reply.Outcome == rest.HeartbeatReplyOutcomeIgnoredStale {
		w.opts.Logger.Warn("another process sends heartbeats under this id", "group", w.opts.Group,
			"instance_id", w.opts.InstanceID)
	}
	if asked := slices.ContainsFunc(reply.Directives, func(d Directive) bool { return d.Type == "drain" }); asked {
		w.Drain(Departure{Intent: Maintenance, Within: w.opts.DrainTimeout})
	}
}

// send makes one call with a heartbeat and notes what came of it.
func (w *Worker) send(ctx context.Context, m *rest.HeartbeatRequest) (*answer, error) {
	text, err := json.Marshal(m)
	if err != nil {
		return nil, fmt.Errorf("write the heartbeat: %w", err)
	}
	w.lastSent = time.Now()
	reply, err := ask[answer](ctx, w.replicas, func(ctx context.Context, at *rest.Client) (*http.Response, error) {
		return at.PostHeartbeatWithBody(ctx, "application/json", bytes.NewReader(text))
	})
	w.note(reply, err, w.lastSent)
	return reply, err
}

// note keeps an answer for Snapshot and the handlers.
func (w *Worker) note(reply *answer, err error, sent time.Time) {
	if reply != nil {
		timeout := seconds(reply.HeartbeatTimeoutSeconds)
		// Whatever is advised, silence for a whole timeout is never right, and a loop without a pause neither.
		w.interval = min(max(seconds(reply.NextHeartbeatSeconds), spacing), max(timeout, spacing))
	}
	w.mu.Lock()
	w.state.seen.Err = err
	if reply != nil {
		w.state.newest = reply
		w.state.timeout = seconds(reply.HeartbeatTimeoutSeconds)
		w.state.seen.Status = reply.Status
		w.state.seen.AnsweredAt = sent
		w.state.seen.Server = w.replicas.answering()
		if w.shares != nil {
			w.applyList(reply)
		}
	}
	w.mu.Unlock()
	if reply != nil {
		poke(w.answered)
		poke(w.claimed)
	}
}

// message is the next heartbeat. It never says that nothing is left while the worker drains: the service would take
// that for the end.
func (w *Worker) message() *rest.HeartbeatRequest {
	w.mu.Lock()
	defer w.mu.Unlock()
	// After a pause, the timer may not have fired yet. The heartbeat must not report work that is about to stop.
	if w.shares != nil && w.shares.stopWhenCutOff && w.shares.listed != nil {
		w.checkCutOff()
	}
	s := &w.state
	m := &rest.HeartbeatRequest{Progress: s.progress}
	m.Group = &w.opts.Group
	m.InstanceID = w.opts.InstanceID
	m.Incarnation = &w.opts.Incarnation
	m.Timestamp = new(time.Now().UTC().Format(time.RFC3339Nano))
	m.LoadFactor = s.loadFactor
	m.IsLeader = s.isLeader
	if len(s.labels) > 0 {
		m.Labels = &s.labels
	}
	m.Subscriptions = new(slices.Clone(s.subscriptions))
	m.InFlightCount = s.inFlight
	if s.departure != nil {
		s.stopping = unique(append(s.stopping, s.subscriptions...))
		m.Pending = new(slices.Clone(s.stopping))
		if len(s.subscriptions) == 0 && s.inFlight != nil && *s.inFlight == 0 {
			m.InFlightCount = nil
		}
	}
	if w.shares != nil {
		w.shares.describe(m, w.opts.Capacity)
	}
	return m
}

func seconds(s float64) time.Duration { return time.Duration(s * float64(time.Second)) }
