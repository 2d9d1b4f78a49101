package web

import (
	"context"
	"sync"
	"time"
)

// onceKept is how long a form's outcome is remembered: a second click comes within seconds.
const onceKept = time.Minute

// once has a form that is sent twice act once, and answers both alike: without JavaScript a browser shows the answer to
// the second click only. It is this replica's own memory, for what no state shows to have been done already.
type once struct {
	mu   sync.Mutex
	sent map[string]*sending
}

// sending is what one form does. out and err are written before ended is closed.
type sending struct {
	ended chan struct{}
	out   outcome
	err   error
	began time.Time
}

// do runs the action of a form, unless the form's token has been used. A failed action may be tried again. repeated is
// true if another call has run it.
func (o *once) do(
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
	d.err = errTooSlow // if act panics
	// A second click makes the browser hang up on the first.
	detached, cancel := context.WithTimeoutCause(context.WithoutCancel(ctx), actionLimit, errTooSlow)
	defer cancel()
	d.out, d.err = act(detached)
	if d.err != nil {
		o.forget(token)
	}
	return d.out, false, d.err
}

// begin is what the form of a token does, and whether the caller must do it.
func (o *once) begin(now time.Time, token string) (d *sending, mine bool) {
	o.mu.Lock()
	defer o.mu.Unlock()
	for t, old := range o.sent {
		if now.Sub(old.began) > onceKept {
			delete(o.sent, t)
		}
	}
	if d, known := o.sent[token]; known {
		return d, false
	}
	d = &sending{ended: make(chan struct{}), began: now}
	o.sent[token] = d
	return d, true
}

// known reports whether a form of that token acts or has acted.
func (o *once) known(token string) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	_, known := o.sent[token]
	return known
}

func (o *once) forget(token string) {
	o.mu.Lock()
	defer o.mu.Unlock()
	delete(o.sent, token)
}
