package state

import (
	"cmp"
	"iter"
	"maps"
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state/table"
)

// PlacedWorker is the part of a peer's record that placement needs. Only peers that send can_serve have it.
type PlacedWorker struct {
	// OfferID is a hash of the list of subscriptions that the worker says it can serve.
	OfferID  string `json:"offer"`
	Capacity int    `json:"capacity"`
	// Refusals has the subscriptions that the worker cannot run, each with the reason that it gave.
	Refusals map[string]string `json:"cannot,omitempty"`
	// SeenRevision is the newest version of its subscription list that the worker has confirmed.
	SeenRevision uint64 `json:"follows,omitempty"`
	// Prepares is true if the worker can load a subscription while its owner still serves it. Prepared names those of
	// them that it has loaded.
	Prepares bool     `json:"prepares,omitempty"`
	Prepared []string `json:"prepared,omitempty"`
	// Unproved names the subscriptions whose first step is still running, so that their runs cannot count as healthy
	// yet.
	Unproved []string `json:"unproved,omitempty"`
	// CrashCause says why the previous incarnation has ended, or is "".
	CrashCause string `json:"crash_cause,omitempty"`
}

// SameOffer reports whether two workers can serve the same subscriptions, with the same capacity and the same refusals.
func (w *PlacedWorker) SameOffer(o *PlacedWorker) bool {
	return w == o || w != nil && o != nil && w.OfferID == o.OfferID && w.Capacity == o.Capacity &&
		maps.Equal(w.Refusals, o.Refusals)
}

// Placed is true if the peer lets the service choose its subscriptions, and has not stopped yet.
func (p *Peer) Placed() bool { return p != nil && p.Placement != nil && (!p.Gone() || p.Leaving()) }

// IsAvailable reports whether the peer is a healthy placed worker that is not cordoned.
func (p *Peer) IsAvailable() bool { return p.Placed() && !p.Gone() && p.Cordon == nil }

// Eligible reports whether the service may give the peer more subscriptions.
func (p *Peer) Eligible() bool { return p.IsAvailable() && p.Stuck == nil }

// Cordon is an operator's order that a worker hands over its subscriptions, and gets no others.
type Cordon struct {
	Reason string    `json:"reason,omitempty"`
	Since  time.Time `json:"since"`
}

// Cordoned reports whether an operator has cordoned the worker. The receiver may be nil.
func (p *Peer) Cordoned() bool { return p != nil && p.Cordon != nil }

// Process returns the identity of the peer's current process.
func (p *Peer) Process() Process { return Process{ID: p.ID, Incarnation: p.Incarnation} }

// Runs reports whether the peer's newest heartbeat lists a subscription as running, starting or stopping.
func (p *Peer) Runs(sub string) bool {
	return slices.Contains(p.Reported, sub) || slices.Contains(p.Pending, sub)
}

// Version returns the value of the peer's label "version". A replacement counts for no version.
func (p *Peer) Version() string {
	if p.IsReplacement() {
		return ""
	}
	return p.Labels[model.VersionLabel]
}

// Workers counts a group's peers that take their work from the service and may still be running.
func (t *Peers) Workers(group string) int { return t.Counter(t.workerCounts, group, living) }

// Cordoned counts a group's healthy workers that are cordoned.
func (t *Peers) Cordoned(group string) int { return t.Counter(t.workerCounts, group, cordoned) }

// CountSharingLoad returns how many workers share a group's load, for computing a mean. It is at least 1.
func (t *Peers) CountSharingLoad(group string) int { return max(1, t.Workers(group)-t.Cordoned(group)) }

// TotalCapacity adds up the capacities of a group's healthy workers that are not cordoned.
func (t *Peers) TotalCapacity(group string) int { return t.Counter(t.workerCounts, group, places) }

// Capacities yields each distinct capacity of a group's healthy, uncordoned workers, the largest first, with the number
// of workers that have it.
func (t *Peers) Capacities(group string) iter.Seq2[int, int] {
	return func(yield func(capacity, workers int) bool) {
		for key := range t.CountedKeys(t.workerCounts).Under(group, sized).From("") {
			capacity := int(fromDescending(key))
			if !yield(capacity, t.Counter(t.workerCounts, group, sized, key)) {
				return
			}
		}
	}
}

// CountHealthyWatched counts a group's healthy watched workers.
func (t *Peers) CountHealthyWatched(group string) int {
	return t.CountWithStatus(group, model.StatusHealthy) - t.Counter(t.workerCounts, group, healthy)
}

// DifferentOffers counts the different can_serve lists of a group's healthy workers.
func (t *Peers) DifferentOffers(group string) int {
	return t.CountedKeys(t.workerCounts).Under(group, offering).Count()
}

// HasMixedVersions reports whether a group's workers run several software versions.
func (t *Peers) HasMixedVersions(group string) bool {
	return t.CountedKeys(t.workerCounts).Under(group, versions).Count() > 1
}

// Runners returns the peers that may be running a subscription, with or without owning it. It stops after it has found
// the given number.
func (t *Peers) Runners(group, sub string, limit int) (runners []*Peer) {
	add := func(p *Peer) bool {
		if !slices.Contains(runners, p) {
			runners = append(runners, p)
		}
		return len(runners) < limit
	}
	for _, names := range []iter.Seq[string]{t.ServedBy(group, sub), t.KeysUnder(t.byRun, group, sub)} {
		for name := range names {
			if !add(t.Get(name)) {
				return runners
			}
		}
	}
	for key := range t.KeysUnder(t.byLeaving, group, sub) {
		if p := t.Get(Name(group, LastPart(key))); p.Placement == nil && !add(p) {
			break
		}
	}
	return runners
}

// full replaces the offer id in the index key of a worker that has no free capacity.
const full = "full"

// loadDigits is the width of a load in an index key. It is enough even if one worker has all of a group's
// subscriptions.
const loadDigits = 10

// workerLoad is the number and the total weight of a worker's subscriptions.
type workerLoad struct{ count, load int }

func (s *State) workerLoadOf(group, id string) workerLoad {
	return workerLoad{s.Placements.Count(group, id), s.Placements.Load(group, id)}
}

// loadOn returns what the subscription adds to the load of the given worker.
func (x *Placement) loadOn(id string) workerLoad {
	if x.CountsAgainst() != id {
		return workerLoad{}
	}
	return workerLoad{1, x.Weight()}
}

// loadKeys generates the index keys that sort a worker by its load. The first is for rebalancing. The others are for
// choosing an owner from a pool while the worker has free capacity, and otherwise for making room.
func (s *State) loadKeys(p *Peer, b workerLoad, list func(string)) {
	if !p.Eligible() {
		return
	}
	load := padded(uint64(b.load), loadDigits)
	list(Name(p.Group, "", load, p.ID))
	if b.count >= p.Placement.Capacity {
		list(Name(p.Group, full, p.ID))
		return
	}
	place := Name(p.Version(), load, p.ID)
	list(Name(p.Group, p.Placement.OfferID, place))
	s.Offers.LookUp(p.Group, p.Placement.OfferID).openRangeKeys(place, list)
}

// openRangeKeys generates a worker's index keys for each open range of its offer. o may be nil.
func (o *Offer) openRangeKeys(place string, list func(string)) {
	if o == nil {
		return
	}
	for _, prefix := range o.Prefixes {
		list(Name(o.Group, openPool(prefix), place))
	}
}

// indexOffer updates workersByLoad when an Offer (a list of subscriptions that workers can serve) changes. The workers
// with that offer may have been indexed before it was written or loaded, and so without its open ranges.
func (s *State) indexOffer(name string, old, o *Offer) {
	for _, place := range slices.Collect(table.SpanOf(&s.workersByLoad).Under(SplitName(name)).From("")) {
		old.openRangeKeys(place, s.workersByLoad.Delete)
		o.openRangeKeys(place, s.workersByLoad.Insert)
	}
}

func (s *State) indexWorker(name string, old, p *Peer) {
	if old.Eligible() || p.Eligible() {
		b := s.workerLoadOf(SplitName(name))
		s.loadKeys(old, b, s.workersByLoad.Delete)
		s.loadKeys(p, b, s.workersByLoad.Insert)
	}
}

func (s *State) indexPlacement(_ string, old, x *Placement) {
	group := cmp.Or(x, old).Group
	if old == nil || x == nil {
		s.indexGroup(group)
	}
	s.indexRowOfPlacement(old, x)
	for _, id := range slices.Compact([]string{old.CountsAgainst(), x.CountsAgainst()}) {
		if id != "" {
			s.reindexLoad(group, id, old.loadOn(id), x.loadOn(id))
		}
	}
}

// reindexLoad updates a worker's index keys after one subscription's share of its load has changed.
func (s *State) reindexLoad(group, id string, oldPart, newPart workerLoad) {
	if oldPart == newPart {
		return
	}
	p := s.Peers.Get(Name(group, id))
	now := s.workerLoadOf(group, id)
	before := workerLoad{now.count - newPart.count + oldPart.count, now.load - newPart.load + oldPart.load}
	s.loadKeys(p, before, s.workersByLoad.Delete)
	s.loadKeys(p, now, s.workersByLoad.Insert)
}

func (s *State) workerAt(group, key string) *Peer {
	return s.Peers.LookUp(group, LastPart(key))
}

// Candidates yields the workers that can serve a subscription and have free capacity. The workers of one version in
// one pool form one sequence, which starts with the least loaded.
func (s *State) Candidates(group, sub string) iter.Seq[iter.Seq[*Peer]] {
	return func(yield func(iter.Seq[*Peer]) bool) {
		for pool := range s.poolsOf(group, sub) {
			for _, run := range table.SpanOf(&s.workersByLoad).Under(group, pool).Branches() {
				if !yield(func(yield func(*Peer) bool) {
					run.From("")(func(key string) bool { return yield(s.workerAt(group, key)) })
				}) {
					return
				}
			}
		}
	}
}

// FullWorkers yields a group's eligible workers that have no free capacity.
func (s *State) FullWorkers(group string) iter.Seq[*Peer] {
	return func(yield func(*Peer) bool) {
		for key := range table.SpanOf(&s.workersByLoad).Under(group, full).From("") {
			if !yield(s.workerAt(group, key)) {
				return
			}
		}
	}
}

// LeastLoaded yields a group's eligible workers. The least loaded one is first.
func (s *State) LeastLoaded(group string) iter.Seq[*Peer] {
	return func(yield func(*Peer) bool) {
		keys := table.SpanOf(&s.workersByLoad).Under(group, "").From("")
		keys(func(key string) bool { return yield(s.workerAt(group, key)) })
	}
}

// LeastLoad returns the load of a group's least loaded eligible worker, or 0.
func (s *State) LeastLoad(group string) int {
	for p := range s.LeastLoaded(group) {
		return s.Placements.Load(group, p.ID)
	}
	return 0
}

// WorkersByLoad yields a group's eligible workers. The most loaded one is first.
func (s *State) WorkersByLoad(group string) iter.Seq[*Peer] {
	return func(yield func(*Peer) bool) {
		for key := range table.SpanOf(&s.workersByLoad).Under(group, "").Descending("~") {
			if !yield(s.workerAt(group, key)) {
				return
			}
		}
	}
}

// ReplacedProcess is an earlier process of a worker that was still reachable and still owned subscriptions when a new
// process took over its instance id.
type ReplacedProcess struct {
	Incarnation string `json:"incarnation"`
	// Revision is the revision at which the replaced process's subscription list became empty.
	Revision uint64 `json:"revision"`
	// Deadline is when it counts as crashed, unless it has stopped or sends another heartbeat.
	Deadline time.Time `json:"deadline"`
	// Stopping is true once it has sent a heartbeat after it was replaced.
	Stopping bool `json:"stopping,omitempty"`
	// Stopped is true once it runs nothing, and can start nothing any more.
	Stopped bool `json:"stopped,omitempty"`
}

// FindReplaced looks up an element of p.Replaced. It returns nil for the current incarnation, and if p is nil.
func (p *Peer) FindReplaced(incarnation string) *ReplacedProcess {
	if p == nil || p.Incarnation == incarnation {
		return nil
	}
	for i := range p.Replaced {
		if p.Replaced[i].Incarnation == incarnation {
			return &p.Replaced[i]
		}
	}
	return nil
}
