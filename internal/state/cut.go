package state

import (
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
)

// Cut is a silence that all workers of a scope have shared, so that their path to the service is as likely to be down
// as they are. It exists from the first timeout in that silence until the workers have had time to return. The table of
// its transitions is in rules/peers/cut.go.
type Cut struct {
	Scope CutScope `json:"scope"`
	// Since is when the scope was last heard before the cut. SilentSince is later if the silence was interrupted.
	Since       time.Time `json:"since"`
	SilentSince time.Time `json:"silent_since"`
	// HeardAt is when the scope was heard again, or zero.
	HeardAt time.Time `json:"heard_at,omitzero"`
	// Timeout is the longest heartbeat timeout that has expired in the silence.
	Timeout time.Duration `json:"timeout_ns"`
}

// CutScope names workers that can be cut off together: those on one transport, or the placed workers of one group.
type CutScope struct {
	Transport model.Transport `json:"transport,omitempty"`
	Group     string          `json:"group,omitempty"`
}

// TransportScope returns the scope of all workers on the bus, or of all that use HTTP.
func TransportScope(overBus bool) CutScope {
	if overBus {
		return CutScope{Transport: model.TransportBus}
	}
	return CutScope{Transport: model.TransportHTTP}
}

// Name returns the key of the scope's record in its table.
func (s CutScope) Name() string {
	if s.Group != "" {
		return Name("group", s.Group)
	}
	return string(s.Transport)
}

// Scopes returns the scopes that a peer belongs to.
func (p *Peer) Scopes() []CutScope {
	if p.Placement == nil {
		return []CutScope{TransportScope(p.OverBus)}
	}
	return []CutScope{TransportScope(p.OverBus), {Group: p.Group}}
}

// explains reports whether a stale peer of the cut's scope may only be cut off. A group's cut doubts even a closed
// lifeline, because a balancer may have closed them all.
func (c *Cut) explains(p *Peer) bool {
	if !c.HeardAt.IsZero() && !p.LastSeen.Before(c.HeardAt) {
		return false
	}
	return c.Scope.Group != "" || p.Since.After(c.Since) && !p.LifelineClosed
}

// Cuts is the table of cuts, keyed by scope.
type Cuts struct{ Table[*Cut] }

func newCuts() Cuts { return Cuts{newTable[Cut](extensionPrefix+"cut", timesMove)} }

// Of returns the cuts that explain why a peer is stale. The peer may be nil.
func (t *Cuts) Of(p *Peer) (cuts []*Cut) {
	if t.Len() == 0 || p == nil || p.Status != model.StatusStale {
		return nil
	}
	for _, scope := range p.Scopes() {
		if c := t.Get(scope.Name()); c != nil && c.explains(p) {
			cuts = append(cuts, c)
		}
	}
	return cuts
}

// After returns the cut that has followed a departed peer on its transport, or nil. Its successor may have started in
// that cut, and be working unheard.
func (t *Cuts) After(p *Peer) *Cut {
	c := t.Get(TransportScope(p.OverBus).Name())
	if c == nil || !c.HeardAt.IsZero() && p.Since.After(c.HeardAt) {
		return nil
	}
	return c
}

// Explain reports whether a peer is stale, but may only be cut off like all the others. The peer may be nil.
func (t *Cuts) Explain(p *Peer) bool { return len(t.Of(p)) > 0 }

// CutOfTransport returns the cut of a whole transport that explains one of a group's stale peers, or nil.
func (s *State) CutOfTransport(group string) *Cut {
	const sampled = 200
	if s.Cuts.Len() == 0 {
		return nil
	}
	isStale := func(p *Peer) bool { return p.Status == model.StatusStale }
	for _, p := range s.Peers.Select(group, "", "", isStale).First(sampled) {
		if cuts := s.Cuts.Of(p); len(cuts) > 0 && cuts[0].Scope.Group == "" {
			return cuts[0]
		}
	}
	return nil
}

// PutCut writes a scope's record; nil removes it.
func (d *Draft) PutCut(scope CutScope, c *Cut) { put(d, &d.Cuts.Table, scope.Name(), c) }
