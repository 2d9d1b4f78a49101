package ratelimit

import (
	"cmp"
	"fmt"
	"hash/maphash"
	"log/slog"
	"math"
	"net/http"
	"net/netip"
	"strconv"
	"time"

	xrate "golang.org/x/time/rate"

	"github.com/coordsvc/coordsvc/internal/auth"
)

const (
	// instanceRate is the minimum rate, in requests per second, that an instance gets for each kind of call.
	instanceRate = 10
	// longPollRate is the rate for long-polling heartbeats. It is higher, because a worker sends a new one after each
	// change of its subscriptions.
	longPollRate = 200
	// newInstances is how many unknown instances of one caller may start at once.
	newInstances = 1000
	// An address may fail to sign in failureBurst times at once, and then once a second.
	failureBurst = 10
)

// Options configures New.
type Options struct {
	// PerSecond is the limit of a caller without one of its own; 0 for none.
	PerSecond int
	// HeartbeatTimeout is the shortest of all groups.
	HeartbeatTimeout time.Duration
	Now              func() time.Time
	Logger           *slog.Logger
}

// Limiter holds the budgets of one replica. Standbys forward to the leader, so its limits are the cluster's.
type Limiter struct {
	opts  Options
	began time.Time
	seed  maphash.Seed
	// heartbeatRate is twice the number of heartbeats per second that the documentation asks a worker to send.
	heartbeatRate int

	callers, instances, failures *budgets
	warnings                     xrate.Sometimes
}

// New returns a limiter whose budgets are all full.
func New(o Options) *Limiter {
	if o.Now == nil {
		o.Now = time.Now
	}
	o.Logger = cmp.Or(o.Logger, slog.New(slog.DiscardHandler))
	return &Limiter{
		opts: o, began: o.Now(), seed: maphash.MakeSeed(),
		heartbeatRate: int(6 * time.Second / cmp.Or(o.HeartbeatTimeout, time.Minute)),
		callers:       newBudgets(), instances: newBudgets(), failures: newBudgets(),
		warnings: xrate.Sometimes{Interval: 10 * time.Second},
	}
}

// Error means that a request was rejected because of a rate limit, and has had no effect. Wait is the time until a
// retry can succeed.
type Error struct {
	Detail string
	Wait   time.Duration
}

func (e *Error) Error() string { return e.Detail }

// RetryAfter returns the value of the Retry-After header.
func (e *Error) RetryAfter() string { return strconv.Itoa(int(math.Ceil(e.Wait.Seconds()))) }

// Instance identifies one kind of call that a worker makes about itself, such as its heartbeats.
type Instance struct {
	Operation, Group, ID string
	// Election is set for a call about an election, because one instance may take part in many.
	Election string
	Held     bool
}

// key identifies a budget. Only its hash is kept, so that long names take no more memory.
type key struct {
	name string
	// limit keeps apart two tokens of one name with different limits.
	limit   int
	network netip.Prefix
	Instance
}

// callerOf returns the bucket key and the rate limit of a request's caller. The limit is 0 if there is none.
func (l *Limiter) callerOf(r *http.Request, p *auth.Principal) (k key, perSecond int) {
	perSecond = l.limitOf(p)
	if !p.Authenticated() && perSecond > 0 {
		return key{network: networkOf(r)}, perSecond
	}
	return key{name: p.Name, limit: p.RateLimit}, perSecond
}

// networkOf treats a /64 as one address, because an IPv6 host may use all of it.
func networkOf(r *http.Request) netip.Prefix {
	address := auth.Address(r)
	network, _ := address.Prefix(min(address.BitLen(), 64))
	return network
}

func (l *Limiter) take(from *budgets, k key, r rate) time.Duration {
	return from.take(maphash.Comparable(l.seed, k), r, l.opts.Now().Sub(l.began))
}

func (l *Limiter) limitOf(p *auth.Principal) (perSecond int) {
	if p.RateLimit == 0 {
		return max(l.opts.PerSecond, 0)
	}
	return max(p.RateLimit, 0)
}

// IsLimited reports whether a caller has a limit.
func (l *Limiter) IsLimited(caller *auth.Principal) bool { return l.limitOf(caller) > 0 }

// Request counts a request against its caller's limit, and returns an error if that is exceeded.
func (l *Limiter) Request(r *http.Request) *Error {
	k, perSecond := l.callerOf(r, new(auth.From(r.Context())))
	if perSecond == 0 {
		return nil
	}
	if wait := l.take(l.callers, k, rate{perSecond, perSecond}); wait > 0 {
		return l.refuse(r, k.name, wait, fmt.Sprintf("The rate limit is %d requests a second.", perSecond))
	}
	return nil
}

// Worker counts a worker's call against the limit of its instance. known reports whether the service has a record of
// the instance. An unknown instance also counts against its caller, so that invented ids cannot evade the limit.
func (l *Limiter) Worker(r *http.Request, caller *auth.Principal, call Instance, known func() bool) *Error {
	k, perSecond := l.callerOf(r, caller)
	if perSecond == 0 {
		return nil
	}
	starts := k
	starts.Operation = call.Operation
	k.Instance = call
	if !l.instances.has(maphash.Comparable(l.seed, k)) && !known() {
		if wait := l.take(l.callers, starts, rate{perSecond, max(perSecond, newInstances)}); wait > 0 {
			return l.refuse(r, k.name, wait, fmt.Sprintf("The rate limit is %d new instances a second.", perSecond))
		}
	}
	own := max(perSecond, instanceRate, l.heartbeatRate)
	if call.Held {
		own = max(own, longPollRate)
	}
	if wait := l.take(l.instances, k, rate{own, own}); wait > 0 {
		return l.refuse(r, k.name, wait, fmt.Sprintf("The rate limit of one instance is %d such requests a second.", own))
	}
	return nil
}

// FailedSignIn counts a wrong token against its address. A valid token is never counted or refused here, or one
// caller could lock out all others behind the same proxy.
func (l *Limiter) FailedSignIn(r *http.Request) *Error {
	if wait := l.take(l.failures, key{network: networkOf(r)}, rate{1, failureBurst}); wait > 0 {
		return l.refuse(r, "", wait, "Too many requests without a valid token came from this address.")
	}
	return nil
}

// Unauthenticated is like FailedSignIn, but for an API request. If no general rate limit is set, it never rejects, so
// such requests always get 401.
func (l *Limiter) Unauthenticated(r *http.Request) *Error {
	if l.opts.PerSecond == 0 {
		return nil
	}
	return l.FailedSignIn(r)
}

func (l *Limiter) refuse(r *http.Request, principal string, wait time.Duration, detail string) *Error {
	l.warnings.Do(func() {
		l.opts.Logger.Warn("rate limit reached", "principal", principal, "remote", r.RemoteAddr, "limit", detail)
	})
	return &Error{Detail: detail, Wait: wait}
}
