package state

import (
	"cmp"
	"iter"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/tidwall/btree"

	"github.com/coordsvc/coordsvc/internal/model"
)

// Worker is the part of a peer's record that only senders of can_serve have.
type Worker struct {
	// Offer is the id of its can_serve list.
	Offer    string            `json:"offer"`
	Capacity int               `json:"capacity"`
	Cannot   map[string]string `json:"cannot,omitempty"`
	// Follows is the revision of the heartbeat that Reported and Pending are from.
	Follows uint64 `json:"follows,omitempty"`
}

// Same reports whether two differ in nothing but Follows.
func (w *Worker) Same(o *Worker) bool {
	return w == o || w != nil && o != nil && w.Offer == o.Offer && w.Capacity == o.Capacity &&
		maps.Equal(w.Cannot, o.Cannot)
}

// Placed reports whether the peer takes its work from the service, and may still be running.
func (p *Peer) Placed() bool { return p != nil && p.Worker != nil && (!p.Gone() || p.Leaving()) }

// Eligible reports whether it may get more work.
func (p *Peer) Eligible() bool { return p.Placed() && !p.Gone() && p.Stuck == nil }

// Process is the present one of the peer.
func (p *Peer) Process() Process { return Process{p.ID, p.Incarnation} }

// Runs reports whether the peer's newest heartbeat has a subscription, as running, starting or stopping.
func (p *Peer) Runs(sub string) bool {
	return slices.Contains(p.Reported, sub) || slices.Contains(p.Pending, sub)
}

// Version is the peer's label of that name.
func (p *Peer) Version() string { return p.Labels[model.VersionLabel] }

// runKeys lists what a peer runs, where byServed does not have it.
func (p *Peer) runKeys(list func(key ...string)) {
	if p.Placed() && p.Gone() {
		for _, sub := range p.Reported {
			list(p.Group, sub)
		}
	}
	if p.Placed() || !p.Gone() {
		for _, sub := range p.Pending {
			list(p.Group, sub)
		}
	}
}

const living, healthy, offering, versions = "living", "healthy", "offer", "version"

func (p *Peer) countWorkers(count func(n int, of ...string)) {
	if !p.Placed() {
		return
	}
	count(1, p.Group, living)
	count(1, p.Group, versions, p.Version(), "")
	if !p.Gone() {
		count(1, p.Group, healthy)
		count(1, p.Group, offering, p.Worker.Offer)
	}
}

// Workers counts the peers of a group that are Placed.
func (t *Peers) Workers(group string) int { return t.counted(countWorkers, group, living) }

// Choosers counts the healthy peers of a group that choose their own work.
func (t *Peers) Choosers(group string) int {
	return t.CountIn(group, model.StatusHealthy) - t.counted(countWorkers, group, healthy)
}

// Mixed reports whether those that are Placed have several versions.
func (t *Peers) Mixed(group string) bool {
	return t.countedKeys(countWorkers).under(group, versions).count() > 1
}

// Runners lists up to most living peers that may be running a subscription, whoever owns it.
func (t *Peers) Runners(group, sub string, most int) (runners []*Peer) {
	add := func(p *Peer) bool {
		if !slices.Contains(runners, p) {
			runners = append(runners, p)
		}
		return len(runners) < most
	}
	for _, names := range []iter.Seq[string]{t.ServedBy(group, sub), t.listed(byRun, group, sub)} {
		for name := range names {
			if !add(t.Get(name)) {
				return runners
			}
		}
	}
	for key := range t.listed(byLeaving, group, sub) {
		if p := t.Get(Name(Parts(key)[2:]...)); p.Worker == nil && !add(p) {
			break
		}
	}
	return runners
}

// Fleet has the times by which the workers of a group count as settled. It exists while there are any.
type Fleet struct {
	Group string `json:"group"`
	// ChangedAt is when a worker last joined, left or began to drain.
	ChangedAt     time.Time `json:"changed_at"`
	RestlessSince time.Time `json:"restless_since"`
	MixedSince    time.Time `json:"mixed_since,omitzero"`
	// GatheringSince is when the first worker joined. It is zero once the wait for more is over.
	GatheringSince time.Time `json:"gathering_since,omitzero"`
	// Newest is the version of the worker that joined last.
	Newest string    `json:"newest,omitempty"`
	Due    time.Time `json:"due,omitzero"`
	// VoidTokens: the store was restored, so the group's tokens up to this one may have been overtaken.
	VoidTokens uint64 `json:"void_tokens,omitempty"`
}

// Fleets are keyed by group.
type Fleets struct{ Table[Fleet] }

func newFleets() Fleets {
	t := newTable[Fleet](extension + "fleet")
	t.by(func(f *Fleet, list func(key ...string)) {
		if !f.Due.IsZero() {
			list(dueKey(f.Due))
		}
	})
	return Fleets{t}
}

// Due yields the fleets whose deadline has come.
func (t *Fleets) Due(now time.Time) iter.Seq[*Fleet] { return due(&t.Table, 0, now) }

// PutFleet writes a fleet's record; nil removes it.
func (d *Draft) PutFleet(group string, f *Fleet) {
	put(d, &d.Fleets.Table, group, f)
	d.dirtyBalance.Insert(group)
}

// VoidTokens has the rules replace the tokens of a group, up to one. The group must have a fleet.
func (d *Draft) VoidTokens(group string, upTo uint64) {
	f := *d.Fleets.Get(group)
	f.VoidTokens = upTo
	d.PutFleet(group, &f)
	for name := range d.Placements.All(group) {
		d.dirtyPlacements.Insert(name)
	}
	d.Restored = append(d.Restored, group)
}

// seatKeys lists an eligible worker by its load: among all of its group, and while it has room, among those with its
// offer and version.
func (p *Peer) seatKeys(load int, list func(string)) {
	if !p.Eligible() {
		return
	}
	list(Name(p.Group, "", padded(uint64(load), 6), p.ID))
	if load < p.Worker.Capacity {
		list(Name(p.Group, p.Worker.Offer, p.Version(), padded(uint64(load), 6), p.ID))
	}
}

func (s *State) indexSeat(name string, old, p *Peer) {
	if old.Eligible() || p.Eligible() {
		load := s.Placements.counted(countLoads, name)
		old.seatKeys(load, s.seats.Delete)
		p.seatKeys(load, s.seats.Insert)
	}
}

func (s *State) indexPlacement(_ string, old, x *Placement) {
	group := cmp.Or(x, old).Group
	if old == nil || x == nil {
		s.indexGroup(group)
	}
	if old.loaded() == x.loaded() {
		return
	}
	reseat := func(id string, change int) {
		p, load := s.Peers.Get(Name(group, id)), s.Placements.Load(group, id)
		p.seatKeys(load-change, s.seats.Delete)
		p.seatKeys(load, s.seats.Insert)
	}
	reseat(old.loaded(), -1)
	reseat(x.loaded(), 1)
}

func (s *State) indexGroup(group string) {
	if s.Peers.In(group)+s.Placements.In(group, "") == 0 {
		s.groups.Delete(group)
	} else if !s.groups.Contains(group) {
		s.groups.Insert(group)
	}
}

// Groups lists those with peers, or with subscriptions that should run.
func (s *State) Groups() List[string] {
	return listOf(span{keys: s.groups}, func(group string) (string, string) { return group, group })
}

// HasGroup reports whether Groups has one.
func (s *State) HasGroup(group string) bool { return s.groups.Contains(group) }

func (s *State) seated(group, key string) *Peer {
	return s.Peers.Get(Name(group, key[strings.LastIndex(key, sep)+1:]))
}

// Candidates yields the workers with room that offer a subscription, in runs of one offer and version. Each run begins
// with the lowest load.
func (s *State) Candidates(group, sub string) iter.Seq[iter.Seq[*Peer]] {
	return func(yield func(iter.Seq[*Peer]) bool) {
		for offer := range s.Offers.With(group, sub) {
			for _, run := range (span{keys: s.seats}).under(group, offer).branches() {
				if !yield(func(yield func(*Peer) bool) {
					run.from("")(func(key string) bool { return yield(s.seated(group, key)) })
				}) {
					return
				}
			}
		}
	}
}

// Overloaded yields the eligible workers of a group that have at least two more than another, the fullest first.
func (s *State) Overloaded(group string) iter.Seq[*Peer] {
	return func(yield func(*Peer) bool) {
		all := span{keys: s.seats}.under(group, "")
		lightest, found := all.first("")
		if !found {
			return
		}
		least := s.Placements.Load(group, s.seated(group, lightest).ID)
		s.seats.Descend(all.prefix+"~", func(key string) bool {
			return key >= all.prefix+padded(uint64(least+2), 6) && yield(s.seated(group, key))
		})
	}
}

// placing holds what a change has marked dirty for placement.
type placing struct {
	dirtyPlacements, dirtyBalance, dirtyOffers btree.Set[string]
	// dirtySeats are workers that may have got room.
	dirtySeats   btree.Set[string]
	fleetChanges []FleetChange
	// turnOf is the group whose dirty placements are being popped, and turnLeft how many more.
	turnOf   string
	turnLeft int
}

// FleetChange is a worker that joined, left or began to drain. Joined is nil unless it joined.
type FleetChange struct {
	Group  string
	Joined *Peer
}

// markPlacements notes what a peer's new record means for placement. changed is what it began or ceased to serve.
func (d *Draft) markPlacements(name string, old, p *Peer, changed []string) {
	group := cmp.Or(p, old).Group
	joined := p.Placed() && !p.Gone() && (!old.Placed() || old.Gone() || old.Incarnation != p.Incarnation)
	switch {
	case joined:
		d.fleetChanges = append(d.fleetChanges, FleetChange{group, p})
	case old.Placed() != p.Placed(), p.Placed() && (old.Gone() != p.Gone() || old.Version() != p.Version()):
		d.fleetChanges = append(d.fleetChanges, FleetChange{Group: group})
	}
	if old.Placed() {
		d.dirtyOffers.Insert(Name(group, old.Worker.Offer))
	}
	if p.Eligible() && (joined || !old.Eligible() || !old.Worker.Same(p.Worker)) {
		d.dirtySeats.Insert(name)
		d.dirtyBalance.Insert(group)
	}
	if d.Placements.In(group, "") == 0 {
		return
	}
	for owned := range d.Placements.listed(byOwner, Parts(name)...) {
		d.dirtyPlacements.Insert(owned)
	}
	for _, sub := range slices.Concat(changed, old.unsettled(), p.unsettled()) {
		if on := Name(group, sub); d.Placements.Get(on) != nil {
			d.dirtyPlacements.Insert(on)
		}
	}
}

// unsettled are the subscriptions that a peer has to do with, other than by serving them as before.
func (p *Peer) unsettled() []string {
	if p == nil {
		return nil
	}
	subs := slices.Concat(p.Pending, p.left())
	if p.Gone() || p.Worker != nil {
		subs = append(subs, p.Reported...)
	}
	for _, drop := range p.Drops {
		subs = append(subs, drop.Subscription)
	}
	return subs
}

// markAllPlacements is MarkAllDirty for placement. A leader of version 4dae72d may have changed any peer meanwhile.
func (d *Draft) markAllPlacements() {
	for name := range d.Placements.All() {
		d.dirtyPlacements.Insert(name)
	}
	for group, w := range d.Workloads.All() {
		d.markNames(group, w.Subscriptions)
	}
	groups := map[string]bool{}
	for name, o := range d.Offers.All() {
		d.markNames(o.Group, o.CanServe)
		d.dirtyOffers.Insert(name)
		groups[o.Group] = true
	}
	for group := range d.Fleets.All() {
		groups[group] = true
	}
	for _, group := range slices.Sorted(maps.Keys(groups)) { // dead workers look healthy for a timeout
		d.fleetChanges = append(d.fleetChanges, FleetChange{Group: group})
	}
	for _, s := range d.Stalls.All() {
		d.Move(Name(s.Group, s.InstanceID), nil)
	}
}

// PopFleetChange returns false if there is none.
func (d *Draft) PopFleetChange() (c FleetChange, found bool) {
	if found = len(d.fleetChanges) > 0; found {
		c, d.fleetChanges = d.fleetChanges[0], d.fleetChanges[1:]
	}
	return c, found
}

// UnusedOffers pops the offers that have lost their last healthy worker.
func (d *Draft) UnusedOffers() iter.Seq[*Offer] {
	return func(yield func(*Offer) bool) {
		for name := range taken(&d.dirtyOffers) {
			o := d.Offers.Get(name)
			if o != nil && d.Peers.counted(countWorkers, o.Group, offering, o.ID) == 0 && !yield(o) {
				return
			}
		}
	}
}

// DirtySeats pops the names of the workers that may have got room.
func (d *Draft) DirtySeats() iter.Seq[string] { return taken(&d.dirtySeats) }

// MarkSeat leaves a worker for the next entry.
func (d *Draft) MarkSeat(name string) { d.dirtySeats.Insert(name) }

// DirtyBalance pops the groups whose loads may be uneven. Every change of a placement marks its group again.
func (d *Draft) DirtyBalance() iter.Seq[string] { return taken(&d.dirtyBalance) }
