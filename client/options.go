package client

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/coordsvc/coordsvc/client/rest"
)

type (
	// Claim is the exclusive right to take over a subscription.
	Claim = rest.Claim
	// Assignment is a request to this worker to serve subscriptions.
	Assignment = rest.Assignment
	// Directive is an operator's request to this worker.
	Directive = rest.Directive
	// Loss is a subscription that another process has taken over.
	Loss = rest.Loss
	// Intent is why a worker leaves.
	Intent = rest.Intent
	// PeerStatus is how the service sees the worker.
	PeerStatus = rest.PeerStatus
)

// The intents, from least to most urgent.
const (
	Graceful      = rest.Graceful
	Maintenance   = rest.Maintenance
	Preemption    = rest.Preemption
	HealthFailure = rest.HealthFailure
)

// The defaults of Options.
const (
	DefaultDrainTimeout    = 30 * time.Second
	DefaultRequestTimeout  = 2 * time.Second
	DefaultFarewellTimeout = 3 * time.Second
)

// Options set the worker's identity and callbacks. Servers and InstanceID are required.
type Options struct {
	// Servers are the URLs of the replicas, or of a load balancer in front of them. The worker keeps using the first
	// one that responds.
	Servers []string
	// Group names the workload, and defaults to "default". InstanceID is the worker's name, which must be unique in the
	// group.
	Group, InstanceID string
	// Incarnation identifies this start of the process. If it is empty, one is generated.
	Incarnation string
	// CrashCause says why the previous process with this id crashed, if that is known. It appears in the history of
	// that process's runs.
	CrashCause string
	// Subscriptions are the names that the worker serves at first. Labels describe the worker, and can be used to
	// filter workers.
	Subscriptions []string
	Labels        map[string]string
	// Handlers make the worker take its subscriptions from the service; see Run. Also set the label "version", so that
	// a rollout moves each subscription only once. Capacity is the most subscriptions that the worker takes, and 0
	// means the service's limit.
	Handlers map[string]Handler
	Capacity int
	// Staged is for handlers that are slow to start. Each loads its state, calls Share.Own for its token, and later
	// Share.Ready. In a planned move, it loads while the previous owner still serves.
	Staged bool
	// Grace is how long a handler may go on after Share.Stopping, until its context ends. The drain's deadline cuts it
	// short. 0 means none, except for a Step: see DefaultStepGrace.
	Grace time.Duration
	// AtOnce limits how many steps run at a time, and how many staged handlers load at a time. 0 means no limit.
	AtOnce int
	// JoinLater makes the worker send no heartbeat and no notification until Join is called. It can campaign meanwhile,
	// so a candidate that never leads does not appear as a worker.
	JoinLater bool
	// Transient is for a short-lived process. Unless it fails, the service emits no events for it, and forgets it.
	Transient bool
	// NextRunWithin makes the worker one run of a Job, whose next run must begin within this time. Its subscriptions
	// are idle until then, unless it leaves with HealthFailure. Its last message is retried for two minutes, or for a
	// quarter of this time if that is less.
	NextRunWithin time.Duration

	// Token is sent as a bearer token. TokenFile is a file with one, read again for each request, so that it
	// may be replaced.
	Token, TokenFile string
	// CAFile is a PEM file with the certificate authorities that verify the servers. If it is empty, the system's are
	// used. The file may be replaced while the program runs.
	CAFile string
	// HTTPClient makes the requests. If it is nil, the worker creates its own. Redirects are not followed. If a request
	// times out, the worker closes that connection and the idle ones.
	HTTPClient *http.Client
	// RequestTimeout is how long one server has to answer.
	RequestTimeout time.Duration
	// DrainTimeout is the drain window that is announced when ctx ends or an operator asks for a drain.
	DrainTimeout time.Duration
	// PatientDrain is for work whose supervisor has the deadline. The worker then announces an hour instead, and
	// reports its drain as work in flight, so that it counts as stuck if it makes no progress.
	PatientDrain bool
	// FarewellTimeout is for how long the last message is tried once the work has ended. By default that is until 8 s
	// after the drain began, and at least 1 s; or DefaultFarewellTimeout, if the work has ended without a drain.
	FarewellTimeout time.Duration
	// Logger receives failures, and defaults to slog's default.
	Logger *slog.Logger

	// OnDrain must stop the work. Its context ends with the drain window, and heartbeats continue until it returns. If
	// OnDrain is nil, the worker has finished once InFlight is 0.
	//
	// If it returns an error, the worker leaves with the intent health_failure, and with the error's metadata if the
	// error has a method Metadata() map[string]any. Work may still be running after an error, so the next owners wait
	// for a heartbeat timeout, unless the error has a method Finished() bool that returns true.
	OnDrain func(ctx context.Context, d Departure) error
	// TakeOver reports whether this worker wants an unclaimed orphan of its group. The worker claims orphans in random
	// order, because all survivors see the same list. If TakeOver is nil, the worker claims only through Claim.
	TakeOver func(subscription string) bool
	// OnClaim is called once for each claim that is ready. It starts the work and returns. If it returns nil, the
	// worker reports the subscription from then on. After an error, it releases the claim. Send the claim's token
	// with each write.
	OnClaim func(ctx context.Context, c Claim) error
	// OnClaimLost is called for a claim that ended before it was reported, and for a subscription that another process
	// took over, such as after a pause of this one. It must stop that work, which the worker no longer reports. For a
	// subscription that was taken over, the claim has no ID and names the new holder and its token. If OnClaimLost is
	// nil, the worker logs the loss and goes on reporting the subscription, so that operators see the conflict.
	OnClaimLost func(ctx context.Context, c Claim)
	// OnAssignment is called for work that this worker is asked to take. If it returns nil, the worker acknowledges the
	// assignment and reports its subscriptions. After an error, it is called again with the next heartbeat. If
	// OnAssignment is nil, assignments are ignored and expire.
	OnAssignment func(ctx context.Context, a Assignment) error
	// OnDirective receives an operator's requests. The worker drains on request in any case.
	OnDirective func(ctx context.Context, d Directive)
	// OnStatus is called when the service reports another status for this worker.
	OnStatus func(ctx context.Context, s PeerStatus)
	// OnReady is called when Worker.Ready changes. A worker is not ready at first.
	OnReady func(ready bool)
}

// Departure says why and within what time a worker leaves.
type Departure struct {
	// Intent is the reason for leaving. The default is Graceful, or Maintenance for the drain of a replacement.
	Intent Intent
	// Within is how long the drain may take. With 0, the worker leaves at once.
	Within time.Duration
	// Metadata is included in the event.
	Metadata map[string]any
}

// DrainWindow returns the drain window that is announced when ctx ends or an operator asks for a drain.
func (o Options) DrainWindow() time.Duration {
	if o.PatientDrain {
		return time.Hour
	}
	return orDefault(o.DrainTimeout, DefaultDrainTimeout)
}

// Validate returns an error if the options are invalid. Start performs the same check.
func (o Options) Validate() error {
	_, err := o.withDefaults()
	return err
}

// withDefaults validates the options, and returns a copy with the defaults filled in.
func (o Options) withDefaults() (Options, error) {
	if len(o.Servers) == 0 {
		return o, errors.New("client: Options.Servers is empty; name at least one URL such as http://127.0.0.1:8080")
	}
	for i, server := range o.Servers {
		u, err := url.Parse(server)
		if err != nil || u.Host == "" || u.Scheme != "http" && u.Scheme != "https" {
			return o, fmt.Errorf("client: Options.Servers[%d]: %q is not a URL such as http://127.0.0.1:8080", i,
				server)
		}
	}
	if o.InstanceID == "" {
		return o, errors.New("client: Options.InstanceID is empty; give a name that is unique in the group")
	}
	if err := o.checkHandlers(); err != nil {
		return o, err
	}
	if o.Token != "" && o.TokenFile != "" {
		return o, errors.New("client: Options.Token and Options.TokenFile are both set; give one of them")
	}
	if o.CAFile != "" && o.HTTPClient != nil {
		return o, errors.New(
			"client: Options.CAFile and Options.HTTPClient are both set; set the CA in the client's transport instead")
	}
	for name, d := range map[string]*time.Duration{
		"RequestTimeout": &o.RequestTimeout, "DrainTimeout": &o.DrainTimeout, "FarewellTimeout": &o.FarewellTimeout,
		"NextRunWithin": &o.NextRunWithin,
		"Grace":         &o.Grace,
	} {
		if *d < 0 {
			return o, fmt.Errorf("client: Options.%s is %s; give a positive duration, or 0 for the default", name, *d)
		}
	}
	o.Token = strings.TrimSpace(o.Token) // a secret often ends with a newline
	o.Group = orDefault(o.Group, "default")
	o.RequestTimeout = orDefault(o.RequestTimeout, DefaultRequestTimeout)
	o.DrainTimeout = orDefault(o.DrainTimeout, DefaultDrainTimeout)
	if o.Logger == nil {
		o.Logger = slog.Default() //nolint:forbidigo // a worker that coordsvc does not know must say why
	}
	o.Servers = append([]string(nil), o.Servers...)
	for i := range o.Servers {
		o.Servers[i] = strings.TrimRight(o.Servers[i], "/")
	}
	return o, nil
}

// connectWithoutWorker completes the options of a caller that sends no heartbeats, and so needs no instance id.
func connectWithoutWorker(o Options) (Options, *replicas, error) {
	o.InstanceID = orDefault(o.InstanceID, DefaultInstanceID())
	o, err := o.withDefaults()
	if err != nil {
		return o, nil, err
	}
	r, err := newReplicas(o)
	return o, r, err
}

func (o Options) checkHandlers() error {
	switch {
	case o.Handlers == nil:
		return nil
	case len(o.Subscriptions) > 0 || o.OnClaim != nil || o.TakeOver != nil || o.OnAssignment != nil ||
		o.OnClaimLost != nil:
		return errors.New("client: with handlers the service chooses the work; leave out Options.Subscriptions, TakeOver, OnClaim, OnClaimLost and OnAssignment")
	case o.Capacity < 0:
		return fmt.Errorf("client: Options.Capacity is %d; give 0 or more", o.Capacity)
	case o.AtOnce < 0:
		return fmt.Errorf("client: Options.AtOnce is %d; give 0 or more", o.AtOnce)
	}
	_, err := newHandlerTable(o.Handlers)
	return err
}

func orDefault[T comparable](value, otherwise T) T {
	var zero T
	if value == zero {
		return otherwise
	}
	return value
}
