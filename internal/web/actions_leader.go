package web

import (
	"context"

	"github.com/coordsvc/coordsvc/internal/web/views"
)

// askHandOver gives leadership away.
func (s *site) askHandOver(*form) (*question, error) {
	sum := s.Service.Glance("")
	l := sum.Leader
	q := &question{seen: digest(l.Identity, decimal(l.Epoch))}
	q.page = views.Confirm{
		Before: "Hand leadership over from ", Name: l.Replica, After: "?", Button: "Hand over",
		Facts: []views.Fact{
			{Name: "Epoch", Text: decimal(l.Epoch)}, {Name: "Replicas", Text: grouped(max(1, len(sum.Replicas)))},
		},
	}
	if len(sum.Replicas) > 1 {
		q.page.Consequences = []views.Sentence{
			sentence(words("Another replica takes over, usually within a second; the leader stands back for five.")),
			sentence(words("Requests wait until then, and none is lost.")),
		}
	} else {
		q.page.Consequences = []views.Sentence{
			sentence(words("No other replica is here: this one takes leadership again at once, with a new epoch.")),
		}
	}
	if l.Identity == "" {
		q.page.Blocked = "Nobody leads now, so there is nothing to hand over."
	}
	q.do = func(ctx context.Context) (outcome, error) {
		released, err := s.Service.Handoff(ctx)
		if err == nil && !released {
			return outcome{result: done("Another replica leads already")}, nil
		}
		return outcome{result: done("Leadership is handed over"), objects: 1}, err
	}
	return q, nil
}
