package webhook

import (
	"cmp"
	"context"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/model/spelling"
	"github.com/coordsvc/coordsvc/internal/state"
)

// A name is unique for its owner: the service's admin, or a team. A team has no record, so two webhooks are the same
// team's if the caller may change both, and they share a group or were added by the same caller.

// Change is the result of Put.
type Change struct {
	Webhook

	Created bool
	// Fields has the fields of an existing webhook that have changed.
	Fields []FieldChange
}

// FieldChange names a field by its key in the API. From and To are "" if the field may hold a secret.
type FieldChange struct{ Field, From, To string }

// Put registers a webhook under a name, or replaces the settings of the caller's webhook of that name.
func (e *Webhooks) Put(ctx context.Context, name string, req Registration, dryRun bool) (Change, error) {
	var f fieldErrors
	checkName(name, &f)
	wanted, err := e.newRecord(ctx, &req)
	if err := cmp.Or(f.err(), err); err != nil {
		return Change{}, err
	}
	wanted.Name = name
	var old, next *state.Webhook
	plan := func(s *state.State, now time.Time) (err error) {
		old, next = e.namesake(s, wanted), wanted
		if old != nil {
			next, err = e.replaced(old, wanted, req.Secret != "", now)
		}
		return cmp.Or(err, e.admit(s, next))
	}
	if dryRun {
		err = plan(e.ledger.View(), wanted.CreatedAt)
	} else {
		err = e.ledger.Change(ctx, func(d *state.Draft) error {
			if err := plan(&d.State, d.Now.UTC()); err != nil || next == old {
				return err
			}
			return e.put(d, next)
		})
	}
	if err != nil {
		return Change{}, err
	}
	change := Change{Webhook: e.view(next), Created: old == nil}
	if old != nil {
		change.Fields = changedFields(old, next)
	} else if !dryRun {
		change.Secret = next.Secret
	}
	return change, nil
}

// replaced returns old with the settings of wanted, or old itself if it has them already or cannot get them.
func (e *Webhooks) replaced(old, wanted *state.Webhook, setsSecret bool, now time.Time) (*state.Webhook, error) {
	switch {
	case old.Format != wanted.Format:
		return old, model.Invalid("/format", "cannot be changed; give the new webhook another name")
	case old.Refuses(wanted.Source, wanted.AppliedBy):
		return old, model.Invalid("/name", fmt.Sprintf("belongs to the source %q; choose another name, or take the "+
			"webhook over with `coordsvc webhook set %s --source %s`", old.Source, old.Name,
			spelling.ShellWord(wanted.Source)))
	}
	w := *old
	w.EventTypes = wanted.EventTypes
	w.Groups = wanted.Groups
	w.GroupPatterns = wanted.GroupPatterns
	w.Headers = wanted.Headers
	w.Description = wanted.Description
	w.RoutingKey = wanted.RoutingKey
	var source *string
	if wanted.Source != "" {
		source = &wanted.Source
	}
	w.Origin = old.After(source, wanted.AppliedBy)
	patchSending(&w, &Patch{
		Template: &wanted.Template, RemindEvery: &wanted.RemindEvery, Concurrency: &wanted.Concurrency,
	})
	if w.URL != wanted.URL {
		setURL(&w, wanted.URL)
	}
	if setsSecret && w.Secret != wanted.Secret {
		setSecret(&w, wanted.Secret, now, e.opts.SecretOverlap)
	}
	if w.Enabled != wanted.Enabled || !wanted.Enabled {
		setEnabled(&w, wanted.Enabled, now)
	}
	if len(changedFields(old, &w)) == 0 {
		return old, nil
	}
	w.UpdatedAt = now
	return &w, nil
}

func changedFields(old, w *state.Webhook) (changed []FieldChange) {
	list := func(items []string) string { return strings.Join(slices.Sorted(slices.Values(items)), ",") }
	for _, field := range []struct {
		key      string
		isSecret bool
		of       func(*state.Webhook) any
	}{
		{"url", true, func(w *state.Webhook) any { return w.URL }},
		{"headers", true, func(w *state.Webhook) any { return w.Headers }},
		{"routing_key", true, func(w *state.Webhook) any { return w.RoutingKey }},
		{"template", true, func(w *state.Webhook) any { return w.Template }},
		{"secret", true, func(w *state.Webhook) any { return w.Secret }},
		{"event_types", false, func(w *state.Webhook) any { return list(w.EventTypes) }},
		{"groups", false, func(w *state.Webhook) any { return list(w.GroupList()) }},
		{"remind_every_seconds", false, func(w *state.Webhook) any { return w.RemindEvery.Seconds() }},
		{"concurrency", false, func(w *state.Webhook) any { return w.Concurrency }},
		{"description", false, func(w *state.Webhook) any { return w.Description }},
		{"enabled", false, describeEnabled},
		{"source", false, func(w *state.Webhook) any { return w.Source }},
		{"applied_by", false, func(w *state.Webhook) any { return w.AppliedBy }},
	} {
		switch from, to := fmt.Sprint(field.of(old)), fmt.Sprint(field.of(w)); {
		case from == to:
		case field.isSecret:
			changed = append(changed, FieldChange{Field: field.key})
		default:
			changed = append(changed, FieldChange{field.key, from, to})
		}
	}
	return changed
}

func describeEnabled(w *state.Webhook) any {
	if !w.Enabled && w.InUse() {
		return "disabled by the service"
	}
	return w.Enabled
}

// named returns the webhooks of a name that the caller may see.
func (e *Webhooks) named(s *state.State, name string) (all []*state.Webhook) {
	for _, w := range s.Webhooks.All() {
		if name != "" && w.Name == name && !w.Deleted && e.owns(w) {
			all = append(all, w)
		}
	}
	return all
}

// namesake returns another webhook that has the name and the owner of w, or nil.
func (e *Webhooks) namesake(s *state.State, w *state.Webhook) (found *state.Webhook) {
	for _, other := range e.named(s, w.Name) {
		sharesGroup := slices.ContainsFunc(other.Groups, w.Reach().Has) ||
			slices.ContainsFunc(w.Groups, other.Reach().Has)
		switch {
		case other.ID == w.ID || other.OfTeam != w.OfTeam:
		case !w.OfTeam || other.AddedBy == w.AddedBy:
			return other
		case sharesGroup:
			found = other
		}
	}
	return found
}

// findByName prefers the webhook of the service's admin, who also sees those of the teams.
func (e *Webhooks) findByName(s *state.State, name string) (*state.Webhook, error) {
	all := e.named(s, name)
	if i := slices.IndexFunc(all, func(w *state.Webhook) bool { return !w.OfTeam }); i >= 0 {
		return all[i], nil
	}
	switch len(all) {
	case 0:
		return nil, model.NotFound("webhook", name)
	case 1:
		return all[0], nil
	}
	return nil, model.Invalid("/id", fmt.Sprintf("%d teams have a webhook of this name; give its id", len(all)))
}

func (e *Webhooks) patchNames(s *state.State, w *state.Webhook, req *Patch, f *fieldErrors) {
	if req.Source != nil {
		w.Origin = w.After(new(checkSource(*req.Source, f)), "")
	}
	if req.Name != nil {
		w.Name = strings.TrimSpace(*req.Name)
	}
	if w.Name == "" {
		return
	}
	checkName(w.Name, f)
	if other := e.namesake(s, w); req.Name != nil && other != nil {
		f.add("/name", "is taken by the webhook %s", other.ID)
	}
}

var validName = regexp.MustCompile(`^[A-Za-z0-9][\w.-]{0,62}$`)

func checkName(name string, f *fieldErrors) {
	if !validName.MatchString(name) || strings.HasPrefix(name, idPrefix) {
		f.add("/name", "must be up to 63 letters, digits, -, _ and ., and begin with a letter or a digit, but not with %s",
			idPrefix)
	}
}

func checkSource(source string, f *fieldErrors) string {
	if source == "" {
		return ""
	}
	return checkFilter("/source", source, maxNameBytes, f)
}
