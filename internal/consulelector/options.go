package consulelector

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"time"

	"github.com/hashicorp/consul/api"

	"github.com/coordsvc/coordsvc/internal/elector"
	"github.com/coordsvc/coordsvc/internal/ports"
	"github.com/coordsvc/coordsvc/internal/state/seal"
)

// Options configures New. Client, Key, Identity and Epoch are required.
type Options struct {
	// Client talks to a Consul agent; its token needs session write and write on Key.
	Client *api.Client
	// Key is the key that the leader's session locks.
	Key string
	// Identity is this replica's stable unique name.
	Identity string
	// Installation identifies this deployment of coordsvc. See elector.Options.
	Installation string
	// URL returns the address at which the other replicas reach this one. It is called before each term, and may be
	// nil.
	URL func(ctx context.Context) string
	// Epoch allocates a new term's epoch, in the first transaction after the lock is acquired.
	Epoch ports.EpochSource
	// Keys returns the keys that encrypt the leader's secret. See elector.Options.
	Keys func() seal.Keys
	// SessionTTL ends the session of a replica that is gone (10 s, Consul's minimum, to 24 h); Consul takes up to
	// twice as long. See https://developer.hashicorp.com/consul/api-docs/session.
	SessionTTL time.Duration
	// RenewEvery must be below TrustWindow, and that below LockDelay. The defaults are 250 ms, 1 s and 1.2 s, and
	// Consul allows a LockDelay of up to 60 s.
	RenewEvery, TrustWindow, LockDelay time.Duration
	// Abstain is how long Run stays out of the election after Release, so that another replica takes over. The default
	// is 5 s.
	Abstain time.Duration
	// RequestTimeout overrides the timeouts for taking, freeing and reading the lock, if it is set.
	RequestTimeout time.Duration
	// CheckListen is the host:port at which Run serves a health check for Consul's agent. The session is bound to that
	// check, so a killed replica is replaced within about two seconds, and a frozen one within five. The token then
	// needs service write too. If CheckListen is empty, the session ends only by its TTL.
	CheckListen string
	// CheckAddress is the host:port at which the agent reaches CheckListen. The default is the listener's own address.
	CheckAddress string
	Logger       *slog.Logger
}

func (o Options) withDefaults() (Options, error) {
	switch {
	case o.Client == nil:
		return o, errors.New("consul elector: Client is nil")
	case o.Key == "" || o.Identity == "":
		return o, fmt.Errorf("consul elector: Key %q and Identity %q must both be set", o.Key, o.Identity)
	case o.Epoch == nil:
		return o, errors.New("consul elector: Epoch is nil")
	}
	o.SessionTTL = cmp.Or(o.SessionTTL, 10*time.Second)
	o.RenewEvery = cmp.Or(o.RenewEvery, 250*time.Millisecond)
	o.TrustWindow = cmp.Or(o.TrustWindow, time.Second)
	o.LockDelay = cmp.Or(o.LockDelay, 1200*time.Millisecond)
	o.Abstain = cmp.Or(o.Abstain, elector.DefaultAbstain)
	switch {
	case o.SessionTTL < 10*time.Second || o.SessionTTL > 24*time.Hour:
		return o, fmt.Errorf("consul elector: SessionTTL is %v, it must be 10s to 24h", o.SessionTTL)
	case o.RenewEvery < 0 || o.RenewEvery >= o.TrustWindow || o.TrustWindow >= o.LockDelay || o.LockDelay > time.Minute:
		return o, fmt.Errorf(
			"consul elector: RenewEvery %v must be below TrustWindow %v, and that below LockDelay %v, which is at most 1m",
			o.RenewEvery, o.TrustWindow, o.LockDelay)
	case o.Abstain < 0:
		return o, fmt.Errorf("consul elector: Abstain is %v, it must not be negative", o.Abstain)
	}
	o.Logger = cmp.Or(o.Logger, slog.New(slog.DiscardHandler))
	return o, nil
}
