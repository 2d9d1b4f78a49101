package webhook

import (
	"cmp"
	"context"
	"net/url"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// A team's stored webhook may point at an address that is refused now, because the settings or a DNS record have
// changed. The leader looks for such webhooks, so that people hear of one before an event needs it.

const reviewEvery = time.Minute

// reviewer runs one review at a time: at the start of a leader's term, and then every reviewEvery.
type reviewer struct {
	e    *Webhooks
	term model.Fence
	next time.Time
	// done is closed when the newest review has ended. It is nil before the first.
	done chan struct{}
}

func (r *reviewer) startIfDue(ctx context.Context) {
	term, leads := r.e.opts.Elector.Fence()
	if !leads || term == r.term && r.e.opts.Now().Before(r.next) {
		return
	}
	if r.done != nil {
		select {
		case <-r.done:
		default:
			return
		}
	}
	r.term = term
	r.next = r.e.opts.Now().Add(reviewEvery)
	done := make(chan struct{})
	r.done = done
	go func() {
		defer close(done)
		r.e.reviewAddresses(ctx)
	}()
}

func (r *reviewer) wait() {
	if r.done != nil {
		<-r.done
	}
}

// reviewAddresses sets and clears the RefusedSince of teams' webhooks. The next review repeats what fails.
func (e *Webhooks) reviewAddresses(ctx context.Context) {
	guard := e.guard.forTeams()
	for _, w := range e.ledger.View().Webhooks.All() {
		u, err := url.Parse(w.URL)
		if !w.OfTeam || !w.InUse() || err != nil {
			continue
		}
		err = guard.checkHost(ctx, e.resolver, u.Hostname())
		unresolved := err != nil && !isRefusal(err)
		if !unresolved && isRefusal(err) == w.RefusedSince.IsZero() {
			_ = e.ledger.Change(ctx, func(d *state.Draft) error {
				markRefused(d, w, isRefusal(err))
				return nil
			})
		}
	}
}

func markRefused(d *state.Draft, reviewed *state.Webhook, refused bool) {
	current := d.Webhooks.Get(reviewed.ID)
	if current == nil || current.URL != reviewed.URL {
		return
	}
	w := *current
	w.RefusedSince = time.Time{}
	if refused {
		w.RefusedSince = cmp.Or(current.RefusedSince, d.Now.UTC())
	}
	d.PutWebhook(&w)
}
