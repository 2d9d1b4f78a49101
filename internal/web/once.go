package web

import (
	"context"
	"sync"
	"time"
)

// submissionRetention is how long a form's outcome is remembered. A double click comes within seconds.
const submissionRetention = time.Minute

// submissionLog makes a form that is submitted twice act once. Both submissions get the same response, because a
// browser without JavaScript shows only the second. It lives in this replica's memory, and is used for actions that are
// not idempotent.
type submissionLog struct {
	mu   sync.Mutex
	sent map[string]*submission
}

// submission is one submission of a form. out and err are set before ended is closed.
type submission struct {
	ended chan struct{}
	out   outcome
	err   error
	began time.Time
}

// do runs the action of a form, unless the form's token has been used. A failed action may be tried again. repeated is
// true if another call has run it.
func (o *submissionLog) do(
	ctx context.Context, now time.Time, token string, act func(context.Context) (outcome, error),
) (out outcome, repeated bool, err error) {
	d, mine := o.begin(now, token)
	if !mine {
		select {
		case <-d.ended:
			return d.out, true, d.err
		case <-ctx.Done():
			return outcome{}, true, context.Cause(ctx)
		}
	}
	defer close(d.ended)
	d.err = errTooSlow // this error remains if act panics
	// A second click cancels the first request, but its action must continue.
	detached, cancel := context.WithTimeoutCause(context.WithoutCancel(ctx), actionTimeout, errTooSlow)
	defer cancel()
	d.out, d.err = act(detached)
	if d.err != nil {
		o.forget(token)
	}
	return d.out, false, d.err
}

// begin returns the submission for a token, and whether the caller must run it.
func (o *submissionLog) begin(now time.Time, token string) (d *submission, mine bool) {
	o.mu.Lock()
	defer o.mu.Unlock()
	for t, old := range o.sent {
		if now.Sub(old.began) > submissionRetention {
			delete(o.sent, t)
		}
	}
	if d, known := o.sent[token]; known {
		return d, false
	}
	d = &submission{ended: make(chan struct{}), began: now}
	o.sent[token] = d
	return d, true
}

// known reports whether a form with this token is running or has run.
func (o *submissionLog) known(token string) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	_, known := o.sent[token]
	return known
}

func (o *submissionLog) forget(token string) {
	o.mu.Lock()
	defer o.mu.Unlock()
	delete(o.sent, token)
}
