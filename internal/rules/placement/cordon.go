package placement

import (
	"cmp"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/rules/choice"
	"github.com/coordsvc/coordsvc/internal/state"
)

// Cordon makes a worker hand over its subscriptions, and gives it no others. It returns the worker's new record. A
// repeated cordon keeps its time, and its reason unless a new one is given.
func Cordon(d *state.Draft, k model.PeerKey, reason string) (*state.Peer, error) {
	old := d.Peers.Get(state.PeerName(k))
	switch {
	case old == nil:
		return nil, model.NotFound("worker", k.Group+"/"+k.InstanceID)
	case old.Placement == nil || d.Workloads.Of(k.Group).WatchOnly:
		return nil, model.ErrNotPlaced
	}
	cordon := *cmp.Or(old.Cordon, &state.Cordon{Since: d.Now.UTC()})
	cordon.Reason = cmp.Or(reason, cordon.Reason)
	p := *old
	p.Cordon = &cordon
	d.PutPeer(&p)
	for x := range d.Placements.Waiting(p.Group) {
		if x.AwaitsReturn && x.Last == p.ID {
			d.EnqueuePlacement(x.Name())
		}
	}
	return &p, nil
}

// Uncordon lets a worker get subscriptions again.
func Uncordon(d *state.Draft, k model.PeerKey) error {
	old := d.Peers.Get(state.PeerName(k))
	if old == nil {
		return model.NotFound("worker", k.Group+"/"+k.InstanceID)
	}
	if old.Cordon != nil {
		p := *old
		p.Cordon = nil
		p.UncordonedAt = d.Now.UTC()
		d.PutPeer(&p)
	}
	return nil
}

// leaveCordoned moves a subscription off its cordoned owner. Unlike a drain, a cordon has no deadline. So the owner
// serves on for as long as no other worker can take over.
func (o *placementUpdate) leaveCordoned() {
	to := o.bestWorker(choice.ToMove)
	switch {
	case to == nil:
		o.Waiting = true
	case o.PrepareAfter.IsZero():
		o.moveTo(to, "its worker is cordoned")
		if o.Preparation != nil {
			o.Preparation.ForCordon = true
		}
	}
}
