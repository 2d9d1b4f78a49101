package webhook

import (
	"cmp"
	"context"
	"log/slog"
	"slices"
	"strings"

	"github.com/coordsvc/coordsvc/internal/auth/author"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/rules/notify"
	"github.com/coordsvc/coordsvc/internal/state"
)

const (
	defaultEventTypes = "orphan.*"
	// defaultMessageEventTypes is the default event filter of a webhook with a format, such as Slack.
	defaultMessageEventTypes = state.AllAlarms
	// redacted replaces a header's value in responses. If a client sends it back, the stored value stays.
	redacted = "[redacted]"
)

// Ledger stores the webhooks, silences and deliveries. The coordinator implements it.
type Ledger interface {
	View() *state.State
	// Watch is like View, and also returns a channel that is closed when the state changes.
	Watch() (*state.State, <-chan struct{})
	// Change makes a change, and returns once that is stored.
	Change(ctx context.Context, change func(*state.Draft) error) error
	// RecordAttempt stores the result of an attempt. It returns nil if the delivery no longer exists.
	RecordAttempt(ctx context.Context, s *notify.AttemptResult) (*state.Delivery, error)
}

// Webhooks manages the registered webhooks, and delivers their events while this replica is the leader.
type Webhooks struct {
	urlChecker

	opts    Options
	ledger  Ledger
	log     *slog.Logger
	client  *client
	pending *pendingIndex
	// probes is true if failing endpoints are probed between retries. That is done only with the default retry
	// schedule.
	probes bool
	// team limits the groups that the caller may see. The method For sets it.
	team model.Team
}

// New returns a Webhooks that sends nothing until Run is called.
func New(l Ledger, opts Options) *Webhooks {
	opts = opts.withDefaults()
	g := newGuard(opts.AllowNetworks, opts.DenyNetworks)
	return &Webhooks{
		urlChecker: urlChecker{g, opts.Resolver}, opts: opts, ledger: l, log: opts.Logger.With("component", "webhook"),
		client: newClient(&opts, g), pending: new(pendingIndex),
		probes: slices.Equal(opts.RetrySchedule, DefaultRetrySchedule()),
	}
}

// NotifySettings returns the delivery settings for package notify.
func (o Options) NotifySettings() notify.Settings {
	o = o.withDefaults()
	return notify.Settings{
		Schedule: o.RetrySchedule, DisableAfter: o.DisableAfter, Queue: o.QueueLimit, Log: o.LogLimit,
	}
}

// Create registers an endpoint.
func (e *Webhooks) Create(ctx context.Context, req Registration) (Webhook, error) {
	w, err := e.newRecord(ctx, &req)
	if err != nil {
		return Webhook{}, err
	}
	err = e.ledger.Change(ctx, func(d *state.Draft) error {
		var f fieldErrors
		e.patchNames(&d.State, w, &Patch{Name: &req.Name}, &f)
		if err := f.err(); err != nil {
			return err
		}
		return e.put(d, w)
	})
	if err != nil {
		return Webhook{}, err
	}
	v := e.view(w)
	v.Secret = w.Secret
	return v, nil
}

// newRecord validates a registration, and returns the webhook that it describes.
func (e *Webhooks) newRecord(ctx context.Context, req *Registration) (*state.Webhook, error) {
	var f fieldErrors
	e.checkerFor(e.team.Restricted()).checkURL(ctx, req.URL, &f)
	now := e.opts.Now().UTC()
	w := &state.Webhook{
		ID:          newWebhookID(now),
		URL:         req.URL,
		EventTypes:  checkEventTypes(req.EventTypes, &f),
		Headers:     checkHeaders(req.Headers, &f),
		Description: req.Description,
		Enabled:     !req.Disabled,
		CreatedAt:   now,
		UpdatedAt:   now,
		Secret:      checkSecret(req.Secret, &f),
		Format:      state.Format(strings.ToLower(strings.TrimSpace(req.Format))),
		RoutingKey:  strings.TrimSpace(req.RoutingKey),
		Template:    cleanTemplate(req.Template),
		RemindEvery: req.RemindEvery,
		Concurrency: req.Concurrency,
		Source:      checkSource(req.Source, &f),
		OfTeam:      e.team.Restricted(),
	}
	if req.Applied {
		w.AppliedBy = e.team.Applier()
	}
	forbidden := e.setGroups(e.ledger.View(), w, req.Groups, &f)
	if by := author.Of(ctx); by != nil {
		w.AddedBy = by.By
	}
	if req.Template != "" {
		w.Format = cmp.Or(w.Format, state.FormatTemplate)
	}
	if w.Format == state.FormatPing && req.EventTypes == nil {
		w.EventTypes = nil
	} else if w.Format != "" && req.EventTypes == nil {
		w.EventTypes = []string{defaultMessageEventTypes}
	}
	checkFormat(w, &f)
	checkDescription(req.Description, &f)
	if req.Disabled {
		w.DisabledReason, w.DisabledBy = disabledByRequest, state.DisabledByRequest
		w.DisabledAt = now
	}
	return w, cmp.Or(f.err(), forbidden)
}

// Get reads one endpoint.
func (e *Webhooks) Get(id string) (Webhook, error) {
	w, err := e.find(e.ledger.View(), id)
	if err != nil {
		return Webhook{}, err
	}
	return e.view(w), nil
}

// Failing counts the endpoints whose last attempt failed, or that the service has disabled. It omits those that already
// have an alarm of their own.
func (e *Webhooks) Failing() (n int) {
	for _, w := range e.ledger.View().Webhooks.All() {
		if w.InUse() && (!w.Enabled || !w.FailingSince.IsZero()) && !w.Broken() && e.owns(w) {
			n++
		}
	}
	return n
}

// List pages through the endpoints in order of registration.
func (e *Webhooks) List(page model.Page) (model.List[Webhook], error) {
	return e.listBy(page, func(w *state.Webhook) string { return w.ID })
}

// TroubleFirst is like List, but begins with the broken webhooks, and then the failing ones.
func (e *Webhooks) TroubleFirst(page model.Page) (model.List[Webhook], error) {
	return e.listBy(page, func(w *state.Webhook) string {
		switch {
		case !w.BrokenSince.IsZero():
			return "0" + w.ID
		case w.Enabled && !w.FailingSince.IsZero():
			return "1" + w.ID
		}
		return "2" + w.ID
	})
}

func (e *Webhooks) listBy(page model.Page, sortKey func(*state.Webhook) string) (model.List[Webhook], error) {
	limit, after, err := page.Parse("webhooks")
	if err != nil {
		return model.List[Webhook]{}, err
	}
	byKey := map[string]*state.Webhook{}
	for _, w := range e.ledger.View().Webhooks.All() {
		if !w.Deleted && e.owns(w) {
			byKey[sortKey(w)] = w
		}
	}
	list := model.List[Webhook]{Total: len(byKey)}
	for key, w := range state.Sorted(byKey).From(after) {
		switch {
		case key == after:
		case len(list.Items) == limit:
			list.NextCursor = model.Cursor("webhooks", after)
			return list, nil
		default:
			list.Items, after = append(list.Items, e.view(w)), key
		}
	}
	return list, nil
}

// view returns a webhook without its secrets.
func (e *Webhooks) view(w *state.Webhook) Webhook {
	s := e.ledger.View()
	v := Webhook{
		ID: w.ID, Name: w.Name, Origin: w.Origin, OfTeam: w.OfTeam, URL: notify.PublicURL(w), AdminURL: shownURL(w),
		URLNumber:  w.URLNumber,
		EventTypes: w.EventTypes, Groups: w.GroupList(), Headers: redactHeaders(w.Headers),
		Description: w.Description, Enabled: w.Enabled, DisabledReason: w.DisabledReason, DisabledAt: w.DisabledAt,
		CreatedAt: w.CreatedAt, UpdatedAt: w.UpdatedAt, Format: string(w.Format),
		Template: w.Template, RemindEvery: w.RemindEvery, Concurrency: w.Concurrency, PingedAt: w.PingedAt,
		BrokenSince: w.BrokenSince, BrokenReason: notify.WhyBroken(w), AddedBy: w.AddedBy, FailedPing: w.FailedPing,
		Counts: Counts{
			Pending: notify.CountPending(s, w.ID), Delivered: s.Deliveries.Count(w.ID, "delivered"),
			Dead: s.Deliveries.Count(w.ID, "dead"), FailingSince: w.FailingSince,
		},
	}
	if w.OldSecret != "" && e.opts.Now().Before(w.OldSecretUntil) {
		v.OldSecretExpiresAt = w.OldSecretUntil
	}
	if w.PausedUntil.After(e.opts.Now()) {
		v.PausedUntil = w.PausedUntil
	}
	if e.opts.Now().Sub(w.DroppedAt) < notify.DropsShownFor {
		v.Counts.Dropped = w.Dropped
	}
	for place := range s.Unsent.ForWebhook(w.ID) {
		v.Counts.NextAttemptAt = s.Event(place).Timestamp
		return v
	}
	if d := s.Deliveries.NextDue(w.ID); d != nil {
		v.Counts.NextAttemptAt = d.NextAttemptAt
	}
	return v
}
