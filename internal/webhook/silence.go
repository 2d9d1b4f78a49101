package webhook

import (
	"context"
	"slices"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/rules/notify"
	"github.com/coordsvc/coordsvc/internal/state"
)

// SilenceCreate is a request for a new silence. It must have at least one of Group, InstanceID and Subscription.
type SilenceCreate struct {
	// Group is the group to silence, or "" for all.
	Group string
	// InstanceID and Subscription are patterns with * and ?. An empty one matches all.
	InstanceID, Subscription string
	// Until is the silence's end. If it is zero, the silence ends after Duration.
	Until    time.Time
	Duration *time.Duration
	Reason   string
}

const (
	maxSilence      = 30 * 24 * time.Hour
	maxReasonBytes  = 1024
	maxSubscription = 512
)

// CreateSilence creates a silence. Events that happen after it has returned are silenced.
func (e *Webhooks) CreateSilence(ctx context.Context, req SilenceCreate) (state.Silence, error) {
	now := e.opts.Now()
	var f fieldErrors
	until := checkUntil(now, &req, &f)
	checkSilence(e.ledger.View(), &req, &f)
	if err := f.err(); err != nil {
		return state.Silence{}, err
	}
	begun := &state.Silence{
		ID: newSilenceID(now), Group: req.Group, InstanceID: req.InstanceID, Subscription: req.Subscription,
		Reason: req.Reason, CreatedAt: now.UTC(), Until: until,
	}
	err := e.ledger.Change(ctx, func(d *state.Draft) error { return notify.BeginSilence(d, e.opts.Quotas, begun) })
	if err != nil {
		return state.Silence{}, err
	}
	return *begun, nil
}

// Silences returns the active and the recent silences, the newest first.
func (e *Webhooks) Silences() []state.Silence {
	list := []state.Silence{}
	for _, s := range e.ledger.View().Silences.All() {
		if e.team.Has(s.Group) {
			list = append(list, *s)
		}
	}
	slices.Reverse(list)
	return list
}

// ActiveSilences returns the silences that have not ended, the oldest first.
func (e *Webhooks) ActiveSilences() []state.Silence {
	var list []state.Silence
	for _, s := range e.ledger.View().Silences.All() {
		if s.Active(e.opts.Now()) && e.team.Has(s.Group) {
			list = append(list, *s)
		}
	}
	return list
}

// Silence reads one silence.
func (e *Webhooks) Silence(id string) (state.Silence, error) {
	if s := e.ledger.View().Silences.Get(id); s != nil && e.team.Has(s.Group) {
		return *s, nil
	}
	return state.Silence{}, model.NotFound("silence", id)
}

// EndSilence ends a silence early. It does nothing if the silence has already ended.
func (e *Webhooks) EndSilence(ctx context.Context, id string) error {
	return e.ledger.Change(ctx, func(d *state.Draft) error {
		old := d.Silences.Get(id)
		switch {
		case old == nil:
			return model.NotFound("silence", id)
		case !d.Now.Before(old.End()):
			return nil
		}
		s := *old
		s.EndedAt = d.Now.UTC()
		d.PutSilence(&s)
		return nil
	})
}

// checkUntil validates a request's end or duration, and returns the silence's end.
func checkUntil(now time.Time, req *SilenceCreate, f *fieldErrors) time.Time {
	pointer := "/until"
	until := req.Until
	switch {
	case req.Duration != nil && !req.Until.IsZero():
		f.add("/duration_seconds", "cannot be combined with until; send one of them")
		return until
	case req.Duration != nil:
		pointer = "/duration_seconds"
		until = now.Add(*req.Duration)
	case req.Until.IsZero():
		f.add(pointer, "is required unless duration_seconds is set")
		return until
	}
	switch {
	case !until.After(now):
		f.add(pointer, "is not in the future")
	case until.After(now.Add(maxSilence)):
		f.add(pointer, "is more than 30 days ahead")
	}
	return until.UTC()
}

// checkSilence validates a request, and trims its filters.
func checkSilence(v *state.State, s *SilenceCreate, f *fieldErrors) {
	if s.Group == "" && s.InstanceID == "" && s.Subscription == "" {
		f.add("/group", "is left out, as are instance_id and subscription; name at least one of them")
	}
	if s.Group != "" {
		s.Group = checkGroup(v, "/group", s.Group, f)
	}
	if s.InstanceID != "" {
		s.InstanceID = checkPattern("/instance_id", s.InstanceID, maxNameBytes, f)
	}
	if s.Subscription != "" {
		s.Subscription = checkPattern("/subscription", s.Subscription, maxSubscription, f)
	}
	switch {
	case strings.TrimSpace(s.Reason) == "":
		f.add("/reason", "is required")
	case len(s.Reason) > maxReasonBytes:
		f.add("/reason", "has %d bytes, at most %d are allowed", len(s.Reason), maxReasonBytes)
	case !utf8.ValidString(s.Reason) || strings.ContainsFunc(s.Reason, unicode.IsControl):
		f.add("/reason", "is not plain text")
	}
}
