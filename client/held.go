package client

import (
	"context"
	"errors"
	"net/http"
	"sync"
	"time"

	"github.com/coordsvc/coordsvc/client/rest"
)

// heldSpacing is the least between two held heartbeats. It gathers the changes of handlers that end together.
const heldSpacing = 20 * time.Millisecond

// exchange is one held heartbeat and what came of it.
type exchange struct {
	sent  time.Time
	reply *answer
	err   error
}

// beatHeld is beat for a worker with handlers. It never cancels a heartbeat, because a broken connection suggests a
// crash: the service answers the older one when the next arrives.
func (w *Worker) beatHeld(life context.Context) {
	var open sync.WaitGroup
	defer open.Wait()
	ctx, cancel := context.WithCancel(life)
	defer cancel()
	retry := retries(assumedInterval)
	timer := time.NewTimer(0)
	ended := make(chan exchange)
	defer timer.Stop()
	soon := func() { timer.Reset(max(0, heldSpacing-time.Since(w.lastSent))) }
	seen := ""
	failures := 0
	for {
		select {
		case <-life.Done():
			return
		case <-w.ended:
			w.farewell(life)
			return
		case <-w.wake:
			if failures == 0 {
				soon()
			}
		case <-timer.C:
			x := exchange{sent: time.Now()}
			m := w.message()
			hold := w.hold()
			etag := seen
			open.Go(func() {
				x.reply, x.err = w.sendHeld(ctx, m, etag, hold)
				select {
				case ended <- x:
				case <-ctx.Done():
				}
			})
			w.lastSent = x.sent
			seen = ""
			timer.Reset(hold + hold/5) // the next one is due by the worker's clock, answered or not
		case x := <-ended:
			w.noteHeld(x)
			switch {
			case !x.sent.Equal(w.lastSent): // a newer one is open, as always if a server hangs at a short timeout
				if x.err != nil && time.Since(w.Snapshot().AnsweredAt) > 3*w.hold() {
					w.opts.Logger.Warn("heartbeat not accepted", "instance_id", w.opts.InstanceID, "error", x.err)
				}
			case x.err != nil:
				retry.MaxInterval = w.interval
				failures++
				if failures == 1 {
					soon()
					continue
				}
				wait := min(max(retry.NextBackOff(), retryAfter(x.err)), w.interval)
				w.opts.Logger.Warn("heartbeat not accepted", "instance_id", w.opts.InstanceID,
					"retry_in", wait.String(), "error", x.err)
				timer.Reset(wait)
			case x.reply.Etag == nil: // version 4dae72d of the service holds nothing
				failures = 0
				timer.Reset(w.interval)
			default:
				retry.Reset()
				seen = *x.reply.Etag
				failures = 0
				soon()
			}
		}
	}
}

// hold is the longest that the service holds a heartbeat.
func (w *Worker) hold() time.Duration {
	w.mu.Lock()
	defer w.mu.Unlock()
	return max(w.state.timeout/3, spacing)
}

func (w *Worker) sendHeld(
	ctx context.Context, m *rest.HeartbeatRequest, seen string, hold time.Duration,
) (*answer, error) {
	var params rest.PostHeldHeartbeatParams
	limit := w.opts.RequestTimeout
	if seen != "" {
		params.Seen = &seen
		limit += hold
	}
	reply, err := askWithin[answer](ctx, w.replicas, limit,
		func(ctx context.Context, at *rest.Client) (*http.Response, error) {
			defer func() { params.Seen = nil }() // the next server answers at once
			return at.PostHeldHeartbeat(ctx, &params, *m)
		})
	if refused, is := errors.AsType[*RefusedError](err); is && refused.Status == http.StatusNotFound {
		return ask[answer](ctx, w.replicas, func(ctx context.Context, at *rest.Client) (*http.Response, error) {
			return at.PostHeartbeat(ctx, *m)
		})
	}
	return reply, err
}

func (w *Worker) noteHeld(x exchange) {
	before := w.Snapshot()
	if x.sent.Before(before.AnsweredAt) || x.err != nil && !x.sent.Equal(w.lastSent) {
		return
	}
	w.note(x.reply, x.err, x.sent)
	if x.reply != nil {
		w.obey(x.reply)
		return
	}
	poke(w.shares.changed)
	if refused, is := errors.AsType[*RefusedError](x.err); is && !refused.elsewhere() && before.Status == "" {
		select {
		case w.refused <- refused:
		default:
		}
	}
}
