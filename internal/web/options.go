package web

import (
	"cmp"
	"context"
	"crypto/rand"
	"fmt"
	"log/slog"
	"net/http"
	"strings"
	"sync"
	"time"

	"github.com/coordsvc/coordsvc/internal/auth/ratelimit"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/web/static"
)

// Options configures New.
type Options struct {
	// Reader has the records that the pages show. Required.
	Reader Reader
	// Service executes the actions of the forms. Required.
	Service Commands
	// Webhooks has the webhooks and their deliveries. Required.
	Webhooks Webhooks
	// Logger defaults to one that discards.
	Logger *slog.Logger
	// Now defaults to time.Now.
	Now func() time.Time
	// BasePath is the prefix that every link gets when the service sits behind an ingress: "" or "/coordsvc".
	// Requests are understood with and without it.
	BasePath string
	// Version is shown in the footer. Revision and GoVersion are shown on the system page.
	Version, Revision, GoVersion string
	// Settings are shown as they are, so the caller must remove secrets.
	Settings []model.Setting
	// Identity is this replica's name, which the footer shows.
	Identity string
	// MaxStreams limits open live streams; default 1,000.
	MaxStreams int
	// Login authenticates readers. If it is nil, every reader may do everything.
	Login Login
	// SignOn is nil without single sign-on. It needs Login.
	SignOn SignOn
	// PublicURL is the dashboard's address in a browser. Default: that of each request.
	PublicURL string
	// Limiter limits the rate of requests; default: only that of failed logins.
	Limiter *ratelimit.Limiter
	// Refused, if set, is called with the reason for each rejected request.
	OnRejected func(reason string)
	// ReadOnly reports whether actions are hidden and rejected for a request. If it is nil, they never are.
	ReadOnly func(context.Context) bool
	// AsOf returns the time at which the service's state was last known to be current, or zero if it is current now. It
	// may be nil.
	AsOf func() time.Time
	// DirectiveTTL is how long a request to drain stays valid, for the confirmation's text. The default is 10 minutes.
	DirectiveTTL time.Duration
	// Acted, if set, is called after each action, with the number of changed objects. At the start, it is called with 0
	// for every kind of action, so that a metric exists before its first increment.
	OnAction func(action string, objects int)
	// Term returns the context of the leader's term, with which live streams end. By default, it never ends.
	Term func() context.Context
}

const defaultMaxStreams = 1000

func (o Options) withDefaults() Options {
	if o.Logger == nil {
		o.Logger = slog.New(slog.DiscardHandler)
	}
	if o.Now == nil {
		o.Now = time.Now
	}
	o.Version = cmp.Or(o.Version, "unversioned")
	o.DirectiveTTL = cmp.Or(o.DirectiveTTL, 10*time.Minute)
	if o.Limiter == nil {
		o.Limiter = ratelimit.New(ratelimit.Options{})
	}
	if o.Term == nil {
		o.Term = context.Background
	}
	if o.AsOf == nil {
		o.AsOf = func() time.Time { return time.Time{} }
	}
	if o.ReadOnly == nil {
		o.ReadOnly = func(context.Context) bool { return false }
	}
	o.MaxStreams = cmp.Or(o.MaxStreams, defaultMaxStreams)
	o.BasePath = strings.TrimRight(o.BasePath, "/")
	o.PublicURL = strings.TrimRight(o.PublicURL, "/")
	return o
}

// site holds the dashboard's dependencies and shared state, and serves its pages.
type site struct {
	Options

	assets        *assets
	streams       chan struct{}
	coalescer     coalescer
	submissionLog submissionLog
	// assigning serialises the creation of assignments.
	assigning sync.Mutex
	// processID is a random id of this process.
	processID string
	// manual caches the rendered pages of the manual, by name and theme.
	manual sync.Map
}

// New builds the dashboard. It serves the pages of routes, the manual, /live and /static/.
func New(o Options) (http.Handler, error) {
	o = o.withDefaults()
	a, err := loadAssets(static.Files(), o.BasePath)
	if err != nil {
		return nil, fmt.Errorf("load static files: %w", err)
	}
	o.Logger = o.Logger.With(slog.String("component", "web"))
	s := &site{
		Options: o, assets: a, streams: make(chan struct{}, o.MaxStreams), processID: rand.Text()[:8],
		coalescer:     coalescer{turns: map[string]*renderSlot{}},
		submissionLog: submissionLog{sent: map[string]*submission{}},
	}
	if s.OnAction != nil {
		for name := range actions() {
			s.OnAction(name, 0)
		}
	}
	return s.handler(), nil
}
