package sim

import (
	"encoding/json"
	"iter"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// stored is what a new leader would read. Its accounts must be those that the replicas have kept write by write.
func (w *world) stored() *state.State {
	s := state.New()
	if err := s.Load(maps.Clone(w.store.records)); err != nil {
		w.failf("load: %v", err)
	}
	for _, r := range w.replicas {
		if v := r.View(); r.term.get() == w.store.leader.get() && v.Number == w.store.newest {
			if kept, loaded := v.Tally(""), s.Tally(""); kept != loaded {
				w.failf("the tally is %v, and a new leader would count %v", kept, loaded)
			}
			for _, resource := range append(model.ShownResources(), model.ResourceEndedPeers) {
				if kept, loaded := v.Usage.Total(resource), s.Usage.Total(resource); kept != loaded {
					w.failf("the accounts have %d of %s, and the store has %d", kept, resource, loaded)
				}
			}
		}
	}
	return &s
}

// countByEvent counts events, by type, peer and subscriptions.
func countByEvent(events iter.Seq2[string, *state.EntryEvents]) map[string]int {
	times := map[string]int{}
	for _, entry := range events {
		for _, e := range entry.Events {
			what := string(e.Type) + " " + e.InstanceID
			if e.Type == model.EventLeaderChanged { // once a term
				var said model.Event
				_ = json.Unmarshal(e.JSON, &said) // it was read with its record
				what += strconv.FormatUint(said.Data.Epoch, 10)
			}
			times[what]++
		}
	}
	return times
}

func (w *world) check() {
	s := w.stored()
	often := []string{"peer.stale", "peer.recovered", "group.mass_staleness", "orphan.", "subscription."}
	for what, times := range countByEvent(s.Events.All()) {
		if times > 1 && !slices.ContainsFunc(often, func(kind string) bool { return strings.HasPrefix(what, kind) }) {
			w.failf("%s was told %d times", what, times)
		}
	}
	for _, k := range w.workers {
		p := s.Peers.Get(state.Name("g", k.hb.InstanceID))
		switch {
		case k.ended && !k.leaving: // its last call may have been lost
		case p == nil:
			if !k.silent {
				w.failf("%s is not known", k.hb.InstanceID)
			}
		case k.manner == outlives:
			if k.silent == (p.Status == model.StatusHealthy) {
				w.failf("%s outlives its announcement and is %s; silent %t", p.ID, p.Status, k.silent)
			}
		case k.leaving && p.Status != model.StatusTerminated,
			!k.leaving && !k.silent && p.Status == model.StatusStale,
			k.silent && p.Status == model.StatusHealthy:
			w.failf("%s is %s; leaving %t, silent %t", k.hb.InstanceID, p.Status, k.leaving, k.silent)
		}
	}
	w.checkOrphans(s)
	w.checkClaims(s)
	w.checkNothingRunsTwice(s)
	w.checkElections(s)
	w.checkReceived()
	for _, r := range w.replicas {
		if r.term.get() == w.store.leader.get() && r.View().Number != w.store.newest {
			w.failf("the leader is at %d, the store at %d", r.View().Number, w.store.newest)
		}
	}
}

// checkOrphans: no served subscription is an orphan, and no drop is overdue. checkEntry has shown that nothing is lost.
func (w *world) checkOrphans(s *state.State) {
	for _, p := range s.Peers.All() {
		for o := range p.Episode.Open() {
			if s.Peers.Served("g", o.Subscription, "") {
				w.failf("%s is served and an orphan", o.Subscription)
			}
		}
	}
	for p := range s.Peers.WithDueDrop(time.Now()) {
		w.failf("%s dropped %v, and there is no orphan", p.ID, p.Drops)
	}
}

// checkElections: nobody renewed for longer than the lease.
func (w *world) checkElections(s *state.State) {
	for _, e := range s.Elections.All() {
		if e.Active() {
			w.failf("%s still leads", e.Identity)
		}
	}
}

// checkClaims: nobody holds a claim who is gone, or on what is served.
func (w *world) checkClaims(s *state.State) {
	for _, c := range s.Claims.All() {
		holder := s.Peers.Get(state.Name("g", c.Holder))
		if c.Active() && (holder == nil || holder.Gone() || s.Peers.Served("g", c.Subscription, "")) {
			w.failf("%s still holds %s", c.Holder, c.Subscription)
		}
	}
}
