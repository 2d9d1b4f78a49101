package peers

import (
	"slices"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// Removing a name from the workload says that its work should end. So the processes that have it then may drop it or
// stop in order without leaving an orphan. A crash says nothing of the kind, and neither does a later process.

// RetireRemovedNames applies that to the names that were removed. A job is retired by a command of its own.
func RetireRemovedNames(d *state.Draft) {
	for name := range d.RemovedNames() {
		group, sub := state.SplitName(name)
		isRemoved := func(other string) bool {
			return (other == sub || d.IsRemovedName(state.Name(group, other))) &&
				!d.Declared(group, other) && d.Jobs.Of(group, other) == nil
		}
		concerned := slices.Collect(d.Peers.ServedBy(group, sub))
		for p := range d.Peers.WithDropOf(group, sub) {
			concerned = append(concerned, p.Name())
		}
		for p := range d.Peers.WithOrphanOf(group, sub) {
			concerned = append(concerned, p.Name())
		}
		for _, peer := range concerned {
			if d.Full() {
				d.EnqueueRemovedName(name)
				return
			}
			if old := d.Peers.Get(peer); !slices.Contains(old.Retiring, sub) {
				retireNamesOf(d, old, isRemoved)
			}
		}
	}
}

func retireNamesOf(d *state.Draft, old *state.Peer, isRemoved func(sub string) bool) {
	p := *old
	if !p.Gone() {
		p.Retiring = slices.DeleteFunc(slices.Clone(p.Serves), func(sub string) bool {
			return !isRemoved(sub) && !slices.Contains(old.Retiring, sub)
		})
	}
	dropped := forgetDrops(&p, func(drop state.Drop) bool { return isRemoved(drop.Subscription) })
	resolved := p.Episode != nil && resolve(d, &p, model.ResolvedRetired, "", func(o *state.Orphan) bool {
		return (o.Dropped || stopsInOrder(&p)) && isRemoved(o.Subscription) && !d.AnyOffer(p.Group, o.Subscription)
	})
	if resolved || len(dropped) > 0 || !slices.Equal(p.Retiring, old.Retiring) {
		putPeer(d, &p)
	}
}

func stopsInOrder(p *state.Peer) bool { return p.Drain != nil && !p.AnnouncedFailure() }

// isRetiring reports whether a peer may end a subscription without leaving an orphan.
func isRetiring(d *state.Draft, p *state.Peer, sub string) bool {
	return slices.Contains(p.Retiring, sub) && !d.Declared(p.Group, sub)
}
