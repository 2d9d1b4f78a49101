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

// Options are what the dashboard is made of.
type Options struct {
	// Reader has the records that the pages show. Required.
	Reader Reader
	// Service executes the actions of the forms. Required.
	Service Commands
	// Webhooks answers the pages about endpoints and deliveries. Required.
	Webhooks Webhooks
	// Logger defaults to one that discards.
	Logger *slog.Logger
	// Now defaults to time.Now.
	Now func() time.Time
	// BasePath is the prefix that every link gets when the service sits behind an ingress: "" or "/coordsvc".
	// Requests are understood with and without it.
	BasePath string
	// Version is shown in the footer; Revision and GoVersion beside it on the system page.
	Version, Revision, GoVersion string
	// Settings are shown as they are, so the caller must remove secrets.
	Settings []model.Setting
	// Identity is this replica's, shown in the footer.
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
	// Refused, if set, hears why a reader was not let in.
	Refused func(reason string)
	// ReadOnly reports whether all actions are hidden from a request, and refused; nil: from none.
	ReadOnly func(context.Context) bool
	// AsOf is until when what the service knows is so, where that ended; zero, and nil: it is so now.
	AsOf func() time.Time
	// DirectiveTTL is how long a peer is asked to drain; default 10 min. The pages say so.
	DirectiveTTL time.Duration
	// Acted, if set, hears of every action that was done, and of how many objects it changed; at the start of every
	// action that there is, with 0, so that a counter can show it before its first count.
	Acted func(action string, objects int)
	// Term returns the context with which live streams end. Default: never.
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

// site is the dashboard.
type site struct {
	Options

	assets    *assets
	streams   chan struct{}
	coalescer coalescer
	once      once
	// assigning lets one assignment after the other be made.
	assigning sync.Mutex
	// boot is different in every process.
	boot string
	// manual has the picture of each page of the manual that was asked for, by its name and theme.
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
		Options: o, assets: a, streams: make(chan struct{}, o.MaxStreams), boot: rand.Text()[:8],
		coalescer: coalescer{turns: map[string]*turn{}}, once: once{sent: map[string]*sending{}},
	}
	if s.Acted != nil {
		for name := range actions() {
			s.Acted(name, 0)
		}
	}
	return s.handler(), nil
}
