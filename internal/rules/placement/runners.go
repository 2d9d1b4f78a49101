package placement

import (
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/rules/choice"
	"github.com/coordsvc/coordsvc/internal/rules/takeover"
	"github.com/coordsvc/coordsvc/internal/state"
)

// runnersOf returns a few of the peers that may be running a subscription: enough to know whether there are 0, 1 or
// more. It ignores former owners from which an operator has taken the subscription by force.
func runnersOf(s *state.State, x *state.Placement) []*state.Peer {
	return slices.DeleteFunc(s.Peers.Runners(x.Group, x.Subscription, 3+len(x.Abandoned)),
		func(p *state.Peer) bool { return slices.Contains(x.Abandoned, p.Process()) })
}

// runsElsewhere reports whether a peer other than p may be running a subscription.
func runsElsewhere(s *state.State, x *state.Placement, p *state.Peer) bool {
	return slices.ContainsFunc(runnersOf(s, x), func(by *state.Peer) bool { return by != p })
}

// workerToAdopt finds an owner for a subscription that is already running without one. If exactly one worker runs it,
// and that worker qualifies, it returns the worker. Otherwise it returns nil.
func workerToAdopt(s *state.State, now time.Time, x *state.Placement, runners []*state.Peer) *state.Peer {
	mustWait := x.Pause != nil || x.Resting || (now.Before(x.NotBefore) && !x.AwaitsReturn)
	if len(runners) != 1 || mustWait || takeover.HeldByClaim(s, x.Name()) || !choice.MayKeep(s, runners[0], x) {
		return nil
	}
	return runners[0]
}
