package webhook

import (
	"fmt"
	"slices"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/rules/notify"
	"github.com/coordsvc/coordsvc/internal/rules/quota"
	"github.com/coordsvc/coordsvc/internal/state"
)

// For returns a copy of e that sees only a team's webhooks, deliveries and silences.
func (e *Webhooks) For(team model.Team) *Webhooks {
	narrowed := *e
	narrowed.team = team
	return &narrowed
}

func (e *Webhooks) owns(w *state.Webhook) bool { return w.MayBeManagedBy(e.team) }

// setGroups gives a new or changed webhook the groups of a request. For a team, no groups means all of its own.
func (e *Webhooks) setGroups(s *state.State, w *state.Webhook, list []string, f *fieldErrors) error {
	allowed := e.team
	// Teams have no record, so all that is known of this one is that it may see what its webhook gets already.
	isOfOtherTeam := w.OfTeam && !e.team.Restricted()
	if isOfOtherTeam {
		allowed = w.Reach()
	} else if len(list) == 0 {
		list = e.team.Names()
	}
	patterns := slices.Concat(allowed.Patterns, w.GroupPatterns)
	w.SetGroups(checkGroups(s, list, slices.Concat(w.Groups, patterns, allowed.Groups), f), patterns)
	switch {
	case allowed.Includes(w.Reach()) && (len(list) > 0 || !w.OfTeam):
	case isOfOtherTeam:
		f.add("/groups", "can only lose groups, because this is a team's webhook; let the team add a group, "+
			"or register a webhook of your own")
	default:
		return fmt.Errorf("%w: %s", model.ErrOtherGroup, e.team)
	}
	return nil
}

// find returns the webhook that has an id, or else a name.
func (e *Webhooks) find(s *state.State, id string) (*state.Webhook, error) {
	switch w := s.Webhooks.Get(id); {
	case w == nil || w.Deleted:
		return e.findByName(s, id)
	case !e.owns(w):
		return nil, fmt.Errorf("another team or the service's admin has registered this webhook: %w", model.ErrOtherGroup)
	default:
		return w, nil
	}
}

// admit checks the quota of a webhook's team, if the webhook is new to that team.
func (e *Webhooks) admit(s *state.State, w *state.Webhook) error {
	if old := s.Webhooks.Get(w.ID); old != nil && old.Owner() == w.Owner() {
		return nil
	}
	limit := quota.Limit{Resource: model.ResourceWebhooks, Most: e.opts.MaxWebhooks}
	return limit.Admit(s, e.opts.Quotas, w.Owner(), 1)
}

// put stores a webhook, if there is room for it.
func (e *Webhooks) put(d *state.Draft, w *state.Webhook) error {
	if err := e.admit(&d.State, w); err != nil {
		return err
	}
	old := d.Webhooks.Get(w.ID)
	if w.Format != "" && w.Format != state.FormatPing && w.Enabled && !w.Deleted {
		moved := old != nil && (old.URL != w.URL || old.RoutingKey != w.RoutingKey)
		w.NewReceiver = w.NewReceiver || moved
		w.Behind = w.Behind || moved || old == nil || !old.Enabled || !slices.Equal(old.Groups, w.Groups) ||
			!slices.Equal(old.GroupPatterns, w.GroupPatterns) || !slices.Equal(old.EventTypes, w.EventTypes)
	}
	if old != nil && (w.Deleted || old.RoutingKey != w.RoutingKey) {
		notify.BeginFarewell(d, old)
	}
	d.PutWebhook(w)
	return nil
}
