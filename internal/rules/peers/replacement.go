package peers

import (
	"slices"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// A replacement stands in for a lost watched worker until an ordinary worker wants the work. Package takeover decides
// when one may start. From then on it is a watched worker, with these differences:
//
//   - It serves only what it was granted. Anything else that it reports is lost, and never becomes its orphan.
//   - It loses a subscription as soon as an ordinary worker reports, claims or offers it, or a person pauses it.
//   - It makes no ordinary worker yield, and is in no conflict.
//   - It has no version. Its crashes continue a streak, but it can end only a streak of replacements.

// StartReplacement records a replacement as a healthy peer that serves the given subscriptions. It returns ErrLimit if
// there is no room for a new peer.
func (r Rules) StartReplacement(d *state.Draft, k model.PeerKey, subs []string, as state.Replacement) error {
	if err := r.admit(d, k.Group); err != nil {
		return err
	}
	r.makeHealthy(d, &state.Peer{
		Group: k.Group, ID: k.InstanceID, FirstSeen: d.Now, LastSeen: d.Now.UTC(),
		Replacement: &as, Reported: subs, Serves: subs,
	}, model.EventPeerJoined)
	return nil
}

// withinGrant returns those of the subscriptions that a peer may serve, which are all unless it is a replacement. A
// replacement keeps what it has, and gets back what it has left unless another worker or a person has ended that.
func withinGrant(p *state.Peer, subs []string) []string {
	if !p.IsReplacement() {
		return subs
	}
	granted := state.Set(p.Dropped())
	if !p.Gone() {
		granted = state.Set(p.Dropped(), p.Serves)
	}
	for o := range p.Episode.Open() {
		granted[o.Subscription] = true
	}
	return slices.DeleteFunc(slices.Clone(subs), func(sub string) bool { return !granted[sub] })
}

// lostByReplacement returns the subscriptions of a heartbeat that a replacement must stop.
func lostByReplacement(s *state.State, p *state.Peer, hb *model.Heartbeat) (lost []model.Loss) {
	serves := state.Set(p.Serves)
	for _, sub := range hb.Subscriptions {
		c := s.Claims.Get(state.Name(p.Group, sub))
		switch by := s.Peers.OrdinaryOwner(p.Group, sub); {
		case by != nil:
			lost = append(lost, model.Loss{Subscription: sub, Holder: by.ID, FencingToken: tokenOf(c, by.ID)})
		case c.Active():
			lost = append(lost, model.Loss{Subscription: sub, Holder: c.Holder, FencingToken: tokenOf(c, c.Holder)})
		case !serves[sub], IsOffered(s, p.Group, sub), isPaused(s, p.Group, sub):
			lost = append(lost, model.Loss{Subscription: sub})
		}
	}
	return lost
}

func isPaused(s *state.State, group, sub string) bool {
	x := s.Placements.Get(state.Name(group, sub))
	return x != nil && x.Pause != nil
}

// IsOffered reports whether the service could place a subscription on a worker.
func IsOffered(s *state.State, group, sub string) bool {
	return s.AnyOffer(group, sub) && !s.Workloads.Of(group).WatchOnly
}

// AwaitsReplacement reports whether a replacement may be working on a subscription that an ordinary worker reports.
func AwaitsReplacement(s *state.State, hb *model.Heartbeat) bool {
	return !hb.Replacement && anyHasReplacement(s, hb.Group, hb.Subscriptions)
}

func anyHasReplacement(s *state.State, group string, subs []string) bool {
	return s.Peers.AnyReplacement(group) != nil &&
		slices.ContainsFunc(subs, func(sub string) bool { return s.Peers.HasReplacement(group, sub) })
}

// isWantedBack reports whether a peer is a replacement, and an ordinary worker reports, claims or offers some of its
// work.
func isWantedBack(s *state.State, p *state.Peer) bool {
	return p.IsReplacement() && slices.ContainsFunc(slices.Concat(p.Serves, p.Reported), func(sub string) bool {
		return s.Peers.OrdinaryOwner(p.Group, sub) != nil || s.Claims.LookUp(p.Group, sub).Active() ||
			IsOffered(s, p.Group, sub)
	})
}

// updateWaiting sets Waits in a peer's new record p, which may be nil. goOn is true if its process had runs already. A
// replacement's change queues those who wait for it.
func updateWaiting(d *state.Draft, old, p *state.Peer, goOn bool, end *state.ProcessEnd) {
	switch {
	case old.IsReplacement():
		for _, sub := range slices.Concat(old.Serves, old.Reported) {
			for _, next := range ordinaryOwners(&d.State, old.Group, sub, state.RunsKept) {
				d.EnqueuePeer(next.Name(), nil)
			}
		}
	case p == nil, p.IsReplacement():
	case goOn, end.How == state.CameBack: // a process that was only cut off has never stopped
		p.Waits = old.Waits
	case p.MayHaveRuns():
		p.Waits = anyHasReplacement(&d.State, p.Group, p.Serves)
	}
}

// EndWaiting begins the runs of a worker whose replacements have stopped. p may be nil.
func EndWaiting(d *state.Draft, p *state.Peer) {
	if p != nil && p.Waits && p.Status == model.StatusHealthy && !anyHasReplacement(&d.State, p.Group, p.Serves) {
		started := *p
		started.Waits, started.RunStarts = false, state.RunStarts{First: d.Now.UTC()}
		d.PutPeer(&started)
	}
}

// ordinaryOwners returns up to limit healthy peers that serve a subscription, without the replacements.
func ordinaryOwners(s *state.State, group, sub string, limit int) []*state.Peer {
	return slices.DeleteFunc(s.Peers.Serving(group, sub).First(limit), (*state.Peer).IsReplacement)
}
