package state

import (
	"cmp"
	"iter"
	"maps"
	"slices"

	"github.com/coordsvc/coordsvc/internal/model"
)

// Worker is the part of a peer's record that placement needs. Only peers that send can_serve have it.
type Worker struct {
	// Offer is the OfferID of the worker's can_serve list.
	Offer    string `json:"offer"`
	Capacity int    `json:"capacity"`
	// Cannot maps each subscription that the worker refuses to its reason.
	Cannot map[string]string `json:"cannot,omitempty"`
	// Follows is the revision of the serve list that the worker had applied when it sent Reported and Pending.
	Follows uint64 `json:"follows,omitempty"`
}

// Same reports whether two workers are equal, ignoring Follows.
func (w *Worker) Same(o *Worker) bool {
	return w == o || w != nil && o != nil && w.Offer == o.Offer && w.Capacity == o.Capacity &&
		maps.Equal(w.Cannot, o.Cannot)
}

// Placed reports whether the peer takes its work from the service, and may still be running.
func (p *Peer) Placed() bool { return p != nil && p.Worker != nil && (!p.Gone() || p.Leaving()) }

// Eligible reports whether placement may give the peer more subscriptions: it is placed, healthy and not stuck.
func (p *Peer) Eligible() bool { return p.Placed() && !p.Gone() && p.Stuck == nil }

// Process returns the identity of the peer's current process.
func (p *Peer) Process() Process { return Process{p.ID, p.Incarnation} }

// Runs reports whether the peer's newest heartbeat lists a subscription as running, starting or stopping.
func (p *Peer) Runs(sub string) bool {
	return slices.Contains(p.Reported, sub) || slices.Contains(p.Pending, sub)
}

// Version returns the value of the peer's label "version".
func (p *Peer) Version() string { return p.Labels[model.VersionLabel] }

// Workers counts a group's peers that take their work from the service and may still be running.
func (t *Peers) Workers(group string) int { return t.counted(t.workerCounts, group, living) }

// Choosers counts a group's healthy peers that choose their own work, and so send no can_serve.
func (t *Peers) Choosers(group string) int {
	return t.CountIn(group, model.StatusHealthy) - t.counted(t.workerCounts, group, healthy)
}

// Mixed reports whether a group's placed workers run several versions.
func (t *Peers) Mixed(group string) bool {
	return t.countedKeys(t.workerCounts).under(group, versions).count() > 1
}

// Runners returns a limited number of the peers that may be running a subscription, whether they own it or not.
func (t *Peers) Runners(group, sub string, most int) (runners []*Peer) {
	add := func(p *Peer) bool {
		if !slices.Contains(runners, p) {
			runners = append(runners, p)
		}
		return len(runners) < most
	}
	for _, names := range []iter.Seq[string]{t.ServedBy(group, sub), t.listed(t.byRun, group, sub)} {
		for name := range names {
			if !add(t.Get(name)) {
				return runners
			}
		}
	}
	for key := range t.listed(t.byLeaving, group, sub) {
		if p := t.Get(Name(group, LastPart(key))); p.Worker == nil && !add(p) {
			break
		}
	}
	return runners
}

// loadKeys indexes an eligible worker by its load. One key sorts it among all workers of its group. While it has room,
// a second key sorts it among the workers with the same offer and version.
func (p *Peer) loadKeys(load int, list func(string)) {
	if !p.Eligible() {
		return
	}
	list(Name(p.Group, "", padded(uint64(load), 6), p.ID))
	if load < p.Worker.Capacity {
		list(Name(p.Group, p.Worker.Offer, p.Version(), padded(uint64(load), 6), p.ID))
	}
}

func (s *State) indexWorker(name string, old, p *Peer) {
	if old.Eligible() || p.Eligible() {
		load := s.Placements.counted(s.Placements.loadCounts, name)
		old.loadKeys(load, s.workersByLoad.Delete)
		p.loadKeys(load, s.workersByLoad.Insert)
	}
}

func (s *State) indexPlacement(_ string, old, x *Placement) {
	group := cmp.Or(x, old).Group
	if old == nil || x == nil {
		s.indexGroup(group)
	}
	if old.chargedTo() == x.chargedTo() {
		return
	}
	reseat := func(id string, change int) {
		p := s.Peers.Get(Name(group, id))
		load := s.Placements.Load(group, id)
		p.loadKeys(load-change, s.workersByLoad.Delete)
		p.loadKeys(load, s.workersByLoad.Insert)
	}
	reseat(old.chargedTo(), -1)
	reseat(x.chargedTo(), 1)
}

func (s *State) workerAt(group, key string) *Peer {
	return s.Peers.Get(Name(group, LastPart(key)))
}

// Candidates yields the workers that offer a subscription and have room. It yields one sequence for each combination of
// offer and version, with the least loaded worker first.
func (s *State) Candidates(group, sub string) iter.Seq[iter.Seq[*Peer]] {
	return func(yield func(iter.Seq[*Peer]) bool) {
		for offer := range s.Offers.With(group, sub) {
			for _, run := range (span{keys: s.workersByLoad}).under(group, offer).branches() {
				if !yield(func(yield func(*Peer) bool) {
					run.from("")(func(key string) bool { return yield(s.workerAt(group, key)) })
				}) {
					return
				}
			}
		}
	}
}

// Overloaded yields a group's eligible workers that have at least two subscriptions more than the least loaded one. The
// most loaded worker is first.
func (s *State) Overloaded(group string) iter.Seq[*Peer] {
	return func(yield func(*Peer) bool) {
		all := span{keys: s.workersByLoad}.under(group, "")
		lightest, found := all.first("")
		if !found {
			return
		}
		least := s.Placements.Load(group, s.workerAt(group, lightest).ID)
		s.workersByLoad.Descend(all.prefix+"~", func(key string) bool {
			return key >= all.prefix+padded(uint64(least+2), 6) && yield(s.workerAt(group, key))
		})
	}
}
