package webhook

import (
	"errors"
	"maps"
	"net/url"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/rules/notify"
	"github.com/coordsvc/coordsvc/internal/state"
)

// ErrWebhookDisabled says that the webhook takes no deliveries until it is enabled again (HTTP 409).
var ErrWebhookDisabled = errors.New("webhook is disabled")

// Registration is a request for a new webhook.
type Registration struct {
	// URL is the receiver's http or https URL. Credentials in it are used, but never shown again.
	URL string
	// EventTypes are event types, or patterns such as `orphan.*`, which is the default.
	EventTypes []string
	// Groups limits the events to these groups, unless it is empty. Events without a group, such as leader.changed,
	// always match.
	Groups []string
	// Headers are sent with every attempt.
	Headers     map[string]string
	Description string
	// Secret is `whsec_` followed by 24 to 64 bytes in base64. If it is "", one is generated.
	Secret string
	// Format is one of Formats, or "" to send the events as JSON. RoutingKey is only for pagerduty. Setting Template
	// implies the template format.
	Format, RoutingKey, Template string
	// RemindEvery and Concurrency are as in state.Webhook.
	RemindEvery time.Duration
	Concurrency int
	// Name is optional, and must be free. Only Create reads it.
	Name string
	// Disabled creates the webhook in the disabled state.
	Disabled bool
	// Source is as in model.Origin. Applied is true if the request comes from `coordsvc apply`.
	Source  string
	Applied bool
}

// Patch changes the fields that are not nil. An empty EventTypes restores the default, an empty Groups selects all
// groups, and empty Headers remove all headers. A redacted URL or header value keeps the stored one.
type Patch struct {
	URL         *string
	EventTypes  *[]string
	Groups      *[]string
	Headers     *map[string]string
	Description *string
	Enabled     *bool
	Name        *string
	Source      *string
	// Format cannot be changed, so it must be nil or the current one.
	Format, RoutingKey, Template *string
	RemindEvery                  *time.Duration
	Concurrency                  *int
}

// RotateSecret is a request to replace a webhook's signing secret.
type RotateSecret struct {
	// Secret is as in Registration. If it is "", one is generated.
	Secret string
	// Overlap is how long the old secret keeps signing beside the new one, up to 7 days. nil means 24 h.
	Overlap *time.Duration
}

// Webhook is a webhook's record without its secrets.
type Webhook struct {
	model.Origin

	ID, Name string
	// OfTeam is false for a webhook of the service's admin.
	OfTeam bool
	// URL has only the host. AdminURL is for those who may edit the webhook, and lacks only the password. With a
	// Format, it too has only the host.
	URL, AdminURL, Format string
	// URLNumber counts the changes of the URL.
	URLNumber int
	// Template may hold a secret, so only an admin may see it.
	Template    string
	RemindEvery time.Duration
	Concurrency int
	PingedAt    time.Time
	// FailedPing is as in state.Webhook. Its response is only for those who may edit the webhook.
	FailedPing *state.Attempt
	EventTypes []string
	// Groups is empty for every group. That of a team may have patterns.
	Groups []string
	// Headers has every value redacted.
	Headers     map[string]string
	Description string
	Enabled     bool
	// DisabledReason says why the service disabled it, or "disabled by request"; "" while enabled.
	DisabledReason string
	DisabledAt     time.Time
	CreatedAt      time.Time
	UpdatedAt      time.Time
	// BrokenSince is set while the webhook has the alarm webhook.broken, and PausedUntil during a Retry-After.
	BrokenSince, PausedUntil time.Time
	// BrokenReason explains that alarm.
	BrokenReason string
	// AddedBy names the caller who registered the webhook, if that is known.
	AddedBy string
	// Secret is set only in the results of Create and RotateSecret, and when Put has created the webhook.
	Secret string
	// OldSecretExpiresAt is set after a rotation, while deliveries are also signed with the old secret.
	OldSecretExpiresAt time.Time
	Counts             Counts
}

// Counts sums up an endpoint's delivery log. Finished deliveries leave the log by age, so delivered and dead
// count what the log still holds.
type Counts struct {
	Pending   int
	Delivered int
	Dead      int
	// Dropped counts the deliveries for which the queue had no room. It is 0 a day after the last.
	Dropped int
	// FailingSince is the first failed attempt with no successful one after it; zero when the last one succeeded.
	FailingSince time.Time
	// NextAttemptAt is when the earliest pending delivery is due; zero without one.
	NextAttemptAt time.Time
}

// DeliveriesRequest asks for one page of an endpoint's log.
type DeliveriesRequest struct {
	model.Page
	// Status is pending, delivered, dead, or "" for all.
	Status string
}

// shownURL returns a webhook's URL without its password. With a format, it hides everything but the host, because such
// URLs are secrets.
func shownURL(w *state.Webhook) string {
	u, err := url.Parse(w.URL)
	if err != nil || w.Format != "" {
		return notify.PublicURL(w)
	}
	return u.Redacted()
}

// changesURL reports whether a patch changes the URL. Sending back the redacted URL is no change.
func changesURL(w *state.Webhook, req *Patch) bool {
	return req.URL != nil && *req.URL != shownURL(w) && *req.URL != notify.PublicURL(w)
}

func redactHeaders(headers map[string]string) map[string]string {
	shown := maps.Clone(headers)
	for name := range shown {
		shown[name] = redacted
	}
	return shown
}
