package rules

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/rules/peers"
	"github.com/coordsvc/coordsvc/internal/state"
)

// modelPeer is a peer in the naive model.
type modelPeer struct {
	status model.Status
	// serves lists what the peer serves, or served when it left. reported is the list of its newest heartbeat.
	serves, reported []string
	heard            time.Time
	deadline         time.Time
	worked           bool
	idle             bool // it last reported that no work is left
}

func (p *modelPeer) gone() bool { return p.status != model.StatusHealthy }

// naive is the reference model. It evaluates every record after each step, while the rules evaluate only the changed
// ones.
type naive struct {
	peers map[string]*modelPeer
	// claims has the claimed subscriptions, and tokens the highest token of each.
	claims map[string]*state.Claim
	tokens map[string]uint64
	// owed is when each subscription was last served or claimed: a timeout later it must be an orphan.
	owed map[string]time.Time
}

// pass applies the timeouts that have expired.
func (m *naive) pass(now time.Time) {
	for _, p := range m.peers {
		switch {
		case p.status == model.StatusDraining && !now.Before(p.deadline):
			p.status = model.StatusTerminated
		case p.status == model.StatusHealthy && now.Sub(p.heard) > timeout:
			p.status = model.StatusStale
		}
	}
	for sub, c := range m.claims {
		holder := m.peers[c.Holder]
		if holder == nil && now.Sub(c.ClaimedAt) >= timeout || holder != nil && holder.gone() || m.served(sub) {
			if holder == nil && c.OrphanID == "" && now.Sub(c.ClaimedAt) >= timeout {
				m.peers[c.Holder] = &modelPeer{status: model.StatusStale}
				m.pass(now) // for its other claims
			}
			delete(m.claims, sub)
		}
	}
}

func (m *naive) served(sub string) bool {
	for _, p := range m.peers {
		for _, serves := range p.serves {
			if serves == sub && !p.gone() {
				return true
			}
		}
	}
	return false
}

func (m *naive) beat(id string, now time.Time, subs []string) {
	p := m.peers[id]
	if p == nil {
		p = &modelPeer{status: model.StatusHealthy}
		m.peers[id] = p
	}
	p.heard, p.worked, p.idle, p.reported = now, true, false, subs
	if p.status == model.StatusStale || p.status == model.StatusHealthy {
		p.comeBack()
	}
}

func (m *naive) leave(id string, deadline time.Time) {
	if m.peers[id] == nil {
		m.peers[id] = &modelPeer{}
	}
	m.peers[id].status, m.peers[id].deadline = model.StatusDraining, deadline
}

func (p *modelPeer) comeBack() { p.status, p.serves = model.StatusHealthy, p.reported }

// claim returns the expected result of a claim.
func (m *naive) claim(sub, id string) error {
	p, c := m.peers[id], m.claims[sub]
	switch {
	case p != nil && p.gone():
		return model.ErrClaimantUnfit
	case c != nil && c.Holder != id:
		return model.ErrClaimTaken
	case c == nil && m.served(sub):
		return model.ErrServed
	}
	return nil
}

// The test applies random steps to three peers and four subscriptions. Three peers are too few for mass staleness.
func TestRules_AgreeWithANaiveModel(t *testing.T) {
	t.Parallel()
	for seed := range uint64(20) {
		rnd := rand.New(rand.NewPCG(seed, 0))
		w := newWorld(t, start, timeout)
		m := naive{peers: map[string]*modelPeer{}, claims: map[string]*state.Claim{}, tokens: map[string]uint64{}}
		m.owed = map[string]time.Time{}
		for step := range 200 {
			w.at(w.now.Add(time.Duration(rnd.IntN(6)) * time.Second))
			w.tick()
			m.pass(w.now)
			m.compare(w, fmt.Sprint("seed ", seed, ", before step ", step))
			m.step(w, rnd)
			w.tick()
			m.pass(w.now)
			m.compare(w, fmt.Sprint("seed ", seed, ", step ", step))
		}
	}
}

func (m *naive) step(w *world, rnd *rand.Rand) {
	id, sub := fmt.Sprint("w", rnd.IntN(3)), fmt.Sprint("s", rnd.IntN(4))
	name, p := state.Name(model.DefaultGroup, id), m.peers[id]
	beat := func() {
		subs := []string{sub, sub + "+"}[:1+rnd.IntN(2)]
		left := w.peer(id)
		w.beats(w.now.Sub(start), id, 1, subs...)
		m.beat(id, w.now, subs)
		if p != nil && p.status == model.StatusTerminated && !left.Drain.FinishedAt.IsZero() &&
			w.now.Sub(left.Drain.FinishedAt) >= timeout/3 {
			p.comeBack() // the previous process finished, so this is a new one
		}
	}
	switch n := rnd.IntN(100); {
	case n < 50:
		beat()
	case n < 60:
		within := time.Duration(rnd.IntN(3)) * 5 * time.Second
		was := w.peer(id)
		w.leaves(w.now.Sub(start), id, within)
		// A peer that has just finished begins no second drain.
		if p == nil || !p.idle || was.Drain == nil || w.now.Sub(was.Drain.FinishedAt) >= timeout {
			m.leave(id, w.now.Add(within))
		}
	case n < 65 && p != nil && p.gone(): // it has finished
		w.beats(w.now.Sub(start), id, 0)
		p.heard, p.idle, p.reported = w.now, true, nil
		if p.status == model.StatusDraining && p.worked {
			p.status = model.StatusTerminated
		} else if p.status == model.StatusStale {
			p.comeBack()
		}
	case n < 70:
		err := w.entry(func(d *state.Draft) error { return w.rules.Peers().CancelDrain(d, name) })
		require.Equal(w.t, p != nil && p.status == model.StatusDraining, err == nil)
		if err == nil {
			p.heard = w.now // it has a full timeout for its first heartbeat
			p.comeBack()
			m.pass(w.now)
			m.compare(w, "after a cancelled drain")
			beat()
		}
	case n < 73:
		_ = w.entry(func(d *state.Draft) error { peers.Remove(d, name, "removed"); return nil })
		w.presence.Remove(name)
		delete(m.peers, id)
		clear(m.owed) // its orphans are removed with it
		for sub, c := range m.claims {
			if p != nil && c.Holder == id || c.OrphanID != "" && peers.PeerWithOrphan(&w.draft, on(sub)) == nil {
				delete(m.claims, sub)
			}
		}
	case n < 76:
		if c := m.claims[sub]; c != nil {
			require.NoError(w.t, w.entry(func(d *state.Draft) error {
				_, err := w.rules.Takeover().ReleaseClaim(d, c.Name(), c.ID)
				return err
			}))
			delete(m.claims, sub)
		}
	default:
		m.tryClaim(w, sub, id)
	}
}

func (m *naive) tryClaim(w *world, sub, id string) {
	var c *state.Claim
	var created bool
	err := w.entry(func(d *state.Draft) (err error) {
		c, created, err = w.rules.Takeover().Claim(d,
			model.SubscriptionKey{Group: model.DefaultGroup, Subscription: sub}, id)
		return err
	})
	if held, ok := errors.AsType[*model.ClaimRefusedError](err); ok {
		if err = held.Reason; errors.Is(err, model.ErrClaimDelayed) { // its former owner flaps
			require.False(w.t, m.served(sub))
			return
		}
	}
	require.ErrorIs(w.t, err, m.claim(sub, id))
	if created {
		require.Greater(w.t, c.Token, m.tokens[sub])
		begun := *c
		begun.Ready = false // a later step decides that
		m.claims[sub], m.tokens[sub] = &begun, c.Token
	}
}

// compare checks the stored records against the model.
func (m *naive) compare(w *world, when string) {
	w.t.Helper()
	require.Equal(w.t, len(m.peers), w.draft.Peers.Len(), when)
	open := map[string]bool{}
	for id, p := range m.peers {
		is := w.peer(id)
		require.Equal(w.t, p.status, is.Status, "%s: %s", when, id)
		for o := range is.Episode.Open() {
			open[o.Subscription] = true
		}
	}

	for i := range 4 {
		for _, sub := range []string{fmt.Sprint("s", i), fmt.Sprint("s", i, "+")} {
			if since, owed := m.owed[sub]; m.served(sub) {
				require.False(w.t, open[sub], "%s: %s is served and an orphan", when, sub)
				m.owed[sub] = w.now
			} else if c := m.claims[sub]; c != nil && m.peers[c.Holder] != nil {
				m.owed[sub] = w.now
			} else if owed && w.now.Sub(since) >= timeout && !heldDrop(w, sub) {
				require.True(w.t, open[sub], "%s: %s is lost", when, sub)
			}
			c, is := m.claims[sub], w.draft.Claims.Get(state.Name(model.DefaultGroup, sub))
			require.Equal(w.t, c != nil, is.Active(), "%s: %s is claimed", when, sub)
			if c != nil && is.Ready && !c.Ready {
				m.ready(w, sub, when)
			}
			if c != nil {
				m.claims[sub] = is
			}
		}
	}
}

// heldDrop reports whether a drop waits because its peer flaps.
func heldDrop(w *world, sub string) bool {
	for _, p := range w.draft.Peers.All() {
		if p.Flapping && slices.ContainsFunc(p.Drops, func(d state.Drop) bool { return d.Subscription == sub }) {
			return true
		}
	}
	return false
}

// ready checks that no peer still works on a subscription whose claim is ready.
func (m *naive) ready(w *world, sub, when string) {
	for id, p := range m.peers {
		for _, serves := range p.serves {
			if serves == sub &&
				(p.status == model.StatusDraining ||
					p.status == model.StatusTerminated && !p.idle && w.now.Sub(p.heard) <= timeout) {
				require.Fail(w.t, "not ready", "%s: %s works on %s", when, id, sub)
			}
		}
	}
}
