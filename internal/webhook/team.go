package webhook

import (
	"fmt"
	"slices"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/rules/quota"
	"github.com/coordsvc/coordsvc/internal/state"
)

// For returns a copy of e that sees only a team's webhooks, deliveries and silences.
func (e *Webhooks) For(team model.Team) *Webhooks {
	narrowed := *e
	narrowed.team = team
	return &narrowed
}

// owns reports whether a webhook belongs to the caller's team. One that the service's admin has registered does not,
// even for the team's groups, because the team could change its URL and receive its secret headers.
func (e *Webhooks) owns(w *state.Webhook) bool {
	return !e.team.Restricted() || w.Owner() != "" && e.team.HasAll(w.Groups)
}

// assignToTeam makes the caller's team the owner of a new or changed webhook. For a team, "all groups" means all of its
// own.
func (e *Webhooks) assignToTeam(w *state.Webhook) error {
	if !e.team.Restricted() {
		return nil
	}
	w.OfTeam = true
	if len(w.Groups) == 0 {
		if len(e.team.Patterns) > 0 || len(e.team.Groups) > maxGroups {
			return model.Invalid("/groups", "is required for this token; name some of "+e.team.String())
		}
		w.Groups = e.team.Groups
	}
	if !e.owns(w) {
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
			!slices.Equal(old.EventTypes, w.EventTypes)
	}
	d.PutWebhook(w)
	return nil
}
