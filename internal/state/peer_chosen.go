package state

import "github.com/coordsvc/coordsvc/internal/state/table"

// These say how a peer that chooses its own work stands to a subscription. The rows are derived from their counts.
const (
	chosenServed = "s"
	// chosenLeaving still runs it during a shutdown, and no other worker has taken it over.
	chosenLeaving = "d"
	// chosenLeft has dropped or orphaned it, and no longer runs it.
	chosenLeft = "l"
)

// ChoosesItsWork reports whether a peer, which may be nil, is a watched worker.
func (p *Peer) ChoosesItsWork() bool { return p != nil && p.Placement == nil }

// chosen returns the subscriptions to which a peer stands in one of those ways.
func (p *Peer) chosen(how string) (subs []string) {
	switch {
	case !p.ChoosesItsWork():
		return nil
	case how == chosenServed:
		return p.served()
	case how == chosenLeft:
		subs = p.Dropped()
	}
	for o := range p.Episode.Open() {
		if p.RefTo(o).Covered() == (how == chosenLeaving) {
			subs = append(subs, o.Subscription)
		}
	}
	return subs
}

func (p *Peer) countChosen(keys *table.Keys) {
	for _, how := range []string{chosenServed, chosenLeaving, chosenLeft} {
		for _, sub := range p.chosen(how) {
			keys.Count(1, p.Group, sub, how)
		}
	}
}

func (t *Peers) hasChosen(group, sub, how string) bool {
	return t.Counted(t.chosenCounts, group, sub, how) > 0
}

// HasChosenRun reports whether a worker that chooses its own work runs a subscription.
func (t *Peers) HasChosenRun(group, sub string) bool {
	return t.hasChosen(group, sub, chosenServed) || t.hasChosen(group, sub, chosenLeaving)
}

// HasChosen is HasChosenRun, and also true while such a worker has left the subscription without a successor.
func (t *Peers) HasChosen(group, sub string) bool {
	return t.HasChosenRun(group, sub) || t.hasChosen(group, sub, chosenLeft)
}

// choosing counts a group's peers that choose their own work, the ended ones included.
func (t *Peers) choosing(group string) int { return t.Counted(t.conditionCounts, group, choosing) }
