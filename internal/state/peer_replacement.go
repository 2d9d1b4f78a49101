package state

import (
	"fmt"
	"slices"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state/table"
)

// Replacement marks a process that stands in for a lost watched worker. Its rules are in rules/takeover/replacement.go
// and rules/peers/replacement.go.
type Replacement struct {
	// For is the id of the ordinary worker that had the work last, and Number is that of the entry which granted it.
	// Both are zero for a replacement that has outlived its record, and so has no work.
	For    string `json:"for,omitempty"`
	Number uint64 `json:"number,omitempty"`
	// AlsoFor has the first further workers whose work it has got.
	AlsoFor []string `json:"also_for,omitempty"`
	// AfterFailure is true if the work came from another replacement, which had failed or was short-lived.
	AfterFailure bool `json:"after_failure,omitempty"`
}

// IsReplacement reports whether a peer stands in for a lost worker. The receiver may be nil.
func (p *Peer) IsReplacement() bool { return p != nil && p.Replacement != nil }

// Workers returns the ids of the ordinary workers for which it stands in.
func (r *Replacement) Workers() []string { return append([]string{r.For}, r.AlsoFor...) }

// HandsBack reports whether a replacement stops in order for an ordinary worker. The receiver may be nil.
func (p *Peer) HandsBack() bool {
	return p != nil && p.Drain != nil && p.Drain.HandsBack && !p.AnnouncedFailure()
}

// runsAsReplacement returns the subscriptions on which a replacement may be working.
func (p *Peer) runsAsReplacement() []string {
	switch {
	case !p.IsReplacement():
	case p.Leaving():
		return slices.Concat(p.mayRun(), p.Reported)
	case !p.Gone():
		return slices.Concat(p.Serves, p.Reported)
	}
	return nil
}

func (p *Peer) replacementKeys(keys *table.Keys) {
	for _, sub := range p.runsAsReplacement() {
		keys.Add(p.Group, sub)
	}
}

// AnyReplacement returns one of a group's replacements that may be working, or nil.
func (t *Peers) AnyReplacement(group string) *Peer {
	if t.IndexLen(t.byReplacement) == 0 { // fast path, because every heartbeat calls this
		return nil
	}
	return firstRecord(&t.Table, t.byReplacement, group)
}

// HasReplacement reports whether a replacement may be working on a subscription.
func (t *Peers) HasReplacement(group, subscription string) bool {
	_, found := t.Span(t.byReplacement, group, subscription).First("")
	return found
}

// OrdinaryOwner returns a healthy peer that serves a subscription and is no replacement, or nil.
func (t *Peers) OrdinaryOwner(group, subscription string) *Peer {
	for name := range t.ServedBy(group, subscription) {
		if p := t.Get(name); !p.IsReplacement() {
			return p
		}
	}
	return nil
}

// ReplacedOrphans lists the resolved orphans whose work a replacement has, and no ordinary worker has asked for. An
// empty group selects all groups.
func (s *State) ReplacedOrphans(group string) List[OrphanRef] {
	var scope []string
	if group != "" {
		scope = []string{group}
	}
	found := map[string]OrphanRef{}
	seen := map[*Peer]bool{}
	for key := range s.Peers.KeysUnder(s.Peers.byReplacement, scope...) {
		parts := Parts(key)
		p := s.Peers.LookUp(parts[len(parts)-2], parts[len(parts)-1])
		if seen[p] {
			continue
		}
		seen[p] = true
		for i, sub := range p.served() {
			if s.Peers.OrdinaryOwner(p.Group, sub) == nil && !s.Claims.Get(Name(p.Group, sub)).Active() {
				o := s.replacedOrphan(p, i)
				found[SortKey(o.ID)] = o
			}
		}
	}
	return Sorted(found)
}

// replacedOrphan returns the orphan from which a replacement got one of its subscriptions. The history may have
// forgotten that orphan, but ordinary workers must still find the work, so it is then rebuilt from the replacement.
func (s *State) replacedOrphan(p *Peer, i int) OrphanRef {
	takenOver := func(o OrphanRef) bool { return o.State == model.OrphanResolved }
	for _, o := range s.OrphansOfSubscription(p.Group, p.Serves[i], takenOver).First(1) {
		return o
	}
	return OrphanRef{
		Group: p.Group, InstanceID: p.Replacement.For, Episode: &Episode{Number: 1, Cause: model.StatusStale},
		Orphan: &Orphan{
			ID: fmt.Sprintf("orp_%d_%d", p.Replacement.Number, i+1), Subscription: p.Serves[i],
			State: model.OrphanResolved, Resolution: model.ResolvedTakenOver,
			OpenedAt: p.FirstSeen, ResolvedAt: p.FirstSeen,
		},
	}
}
