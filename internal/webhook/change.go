package webhook

import (
	"cmp"
	"context"
	"maps"
	"net/textproto"
	"slices"
	"strings"
	"time"

	"github.com/coordsvc/coordsvc/internal/state"
)

// change applies a function to a webhook's record, and stores the result.
func (e *Webhooks) change(
	ctx context.Context, id string, change func(s *state.State, w *state.Webhook) error,
) (*state.Webhook, error) {
	var changed *state.Webhook
	err := e.ledger.Change(ctx, func(d *state.Draft) error {
		old, err := e.find(&d.State, id)
		if err != nil {
			return err
		}
		w := *old
		w.UpdatedAt = d.Now.UTC()
		if err := change(&d.State, &w); err != nil {
			return err
		}
		changed = &w
		return e.put(d, changed)
	})
	if err != nil {
		return nil, err // do not return changed, because the ledger's writer may still be modifying it
	}
	return changed, nil
}

// Patch changes the fields that are present.
func (e *Webhooks) Patch(ctx context.Context, id string, req Patch) (Webhook, error) {
	known, err := e.find(e.ledger.View(), id)
	if err != nil {
		return Webhook{}, err
	}
	var f fieldErrors
	if changesURL(known, &req) {
		// Check the URL before the change, because the ledger's writer must not wait for a DNS lookup.
		e.checkerFor(known.OfTeam).checkURL(ctx, *req.URL, &f)
	}
	w, err := e.change(ctx, id, func(s *state.State, w *state.Webhook) error {
		f := slices.Clone(f)
		var forbidden error
		if req.Groups != nil {
			forbidden = e.setGroups(s, w, *req.Groups, &f)
		}
		patch(w, &req, &f)
		patchSending(w, &req)
		e.patchNames(s, w, &req, &f)
		checkFormat(w, &f)
		return cmp.Or(f.err(), forbidden)
	})
	if err != nil {
		return Webhook{}, err
	}
	return e.view(w), nil
}

const disabledByRequest = "disabled by request"

func patch(w *state.Webhook, req *Patch, f *fieldErrors) {
	if changesURL(w, req) {
		setURL(w, *req.URL)
	}
	if req.EventTypes != nil {
		w.EventTypes = checkEventTypes(*req.EventTypes, f)
	}
	if req.Format != nil && state.Format(*req.Format) != w.Format {
		f.add("/format", "cannot be changed; register another webhook")
	}
	if req.RoutingKey != nil {
		w.RoutingKey = strings.TrimSpace(*req.RoutingKey)
	}
	if req.Headers != nil {
		headers := maps.Clone(*req.Headers)
		for name, value := range headers {
			if old, ok := w.Headers[textproto.CanonicalMIMEHeaderKey(name)]; ok && value == redacted {
				headers[name] = old
			}
		}
		w.Headers = checkHeaders(headers, f)
	}
	if req.Description != nil {
		checkDescription(*req.Description, f)
		w.Description = *req.Description
	}
	if req.Enabled != nil {
		setEnabled(w, *req.Enabled, w.UpdatedAt)
	}
}

func setURL(w *state.Webhook, to string) {
	w.URL = to
	w.URLNumber++
	w.RefusedSince = time.Time{}
	w.PausedUntil = time.Time{} // the pause came from the old receiver's Retry-After
}

func setEnabled(w *state.Webhook, enabled bool, now time.Time) {
	switch {
	case enabled:
		w.Enabled = true
		w.DisabledReason, w.DisabledBy = "", ""
		w.DisabledAt = time.Time{}
		w.FailingSince = time.Time{}
		w.LastFailureAt = time.Time{}
		w.AlarmWaitsSince = time.Time{}
	case w.InUse(): // also if the service has disabled it, because the user may not want it back
		w.Enabled = false
		w.DisabledReason, w.DisabledBy = disabledByRequest, state.DisabledByRequest
		w.DisabledAt = now
	}
}

func patchSending(w *state.Webhook, req *Patch) {
	if req.Template != nil {
		w.Template = cleanTemplate(*req.Template)
	}
	if req.RemindEvery != nil {
		w.RemindEvery = *req.RemindEvery
	}
	if req.Concurrency != nil && *req.Concurrency != w.Concurrency {
		w.Concurrency = *req.Concurrency
		w.Dropped = 0
	}
}

// Delete removes an endpoint with its deliveries.
func (e *Webhooks) Delete(ctx context.Context, id string) error {
	_, err := e.change(ctx, id, func(_ *state.State, w *state.Webhook) error { w.Deleted = true; return nil })
	return err
}

// RotateSecret replaces an endpoint's secret.
func (e *Webhooks) RotateSecret(ctx context.Context, id string, req RotateSecret) (Webhook, error) {
	var f fieldErrors
	secret := checkSecret(req.Secret, &f)
	overlap := e.opts.SecretOverlap
	if req.Overlap != nil {
		overlap = *req.Overlap
	}
	if overlap < 0 || overlap > maxSecretOverlap {
		f.add("/overlap_seconds", "must be 0 to %d", int(maxSecretOverlap/time.Second))
	}
	if err := f.err(); err != nil {
		return Webhook{}, err
	}
	w, err := e.change(ctx, id, func(_ *state.State, w *state.Webhook) error {
		setSecret(w, secret, w.UpdatedAt, overlap)
		return nil
	})
	if err != nil {
		return Webhook{}, err
	}
	v := e.view(w)
	v.Secret = secret
	return v, nil
}

func setSecret(w *state.Webhook, secret string, now time.Time, overlap time.Duration) {
	w.OldSecret = w.Secret
	w.OldSecretUntil = now.Add(overlap)
	if overlap == 0 {
		w.OldSecret = ""
		w.OldSecretUntil = time.Time{}
	}
	w.Secret = secret
}
