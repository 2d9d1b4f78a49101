package rules

import (
	"fmt"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// Acquire makes one attempt to lead an election. won is false when somebody else does. The holder itself goes on,
// under its epoch.
func (r *Rules) Acquire(
	d *state.Draft, k model.ElectionKey, identity string, ttl time.Duration,
) (e *state.Election, won bool, err error) {
	old := d.Elections.Get(state.Name(k.Group, k.Name))
	switch {
	case old.Active() && old.Identity != identity:
		return old, false, nil
	case old.Active() && old.TTL == ttl:
		return old, true, nil
	case old == nil && !r.roomForElection(d, k.Group):
		return nil, false, fmt.Errorf(
			"election %s would be one of more than %d; names are kept for ever, so that their epochs only grow: %w",
			k, r.MaxElections, model.ErrLimit)
	}
	e = &state.Election{
		Group: k.Group, Name: k.Name, Identity: identity, Epoch: d.Number, State: model.ElectionHeld, TTL: ttl,
		AcquiredAt: d.Now.UTC(), Grouped: true,
	}
	if old != nil {
		e.Epoch = max(e.Epoch, old.Epoch+1)
	}
	if old.Active() { // with another lease
		e.Epoch, e.AcquiredAt, e.Grouped = old.Epoch, old.AcquiredAt, old.Grouped
	}
	d.PutElection(e)
	return e, true, nil
}

// roomForElection keeps one group from using up all names for good. Beyond the limit, each group may still have a
// hundredth of it, until there are twice as many.
func (r *Rules) roomForElection(d *state.Draft, group string) bool {
	all := d.Elections.Len()
	return all < r.MaxElections || all < 2*r.MaxElections && d.Elections.Select(group).Len < r.MaxElections/100
}

// ElectionOf returns the election of a call that names its group in the body; epoch is 0 if the call has none.
// Version 4dae72d ignored that group. A term that it granted stays in the default group until it ends, or two would
// lead.
func ElectionOf(s *state.State, k model.ElectionKey, identity string, epoch uint64) model.ElectionKey {
	own := s.Elections.Get(state.Name(k.Group, k.Name))
	old := s.Elections.Get(state.Name(model.DefaultGroup, k.Name))
	switch {
	case old == nil, old.Grouped, own.Active() && own.Identity == identity:
	case old.Active(), old.Identity == identity && old.Epoch == epoch:
		k.Group = model.DefaultGroup
	}
	return k
}

// Holds returns an election that an identity holds under an epoch, or who does.
func Holds(s *state.State, k model.ElectionKey, identity string, epoch uint64) (*state.Election, error) {
	e := s.Elections.Get(state.Name(k.Group, k.Name))
	switch {
	case e == nil:
		return nil, model.ErrNotFound
	case !e.Active(), e.Identity != identity, e.Epoch != epoch:
		return nil, &model.NotHolderError{
			Election: k, Identity: identity, Epoch: epoch, Last: e.Identity, CurrentEpoch: e.Epoch, State: e.State,
		}
	}
	return e, nil
}

// Resign ends the holder's term, whose lease was last renewed at an instant; doing so again changes nothing.
// Epoch 0 stands for any term of the identity.
func (*Rules) Resign(
	d *state.Draft, k model.ElectionKey, identity string, epoch uint64, renewed time.Time,
) (*state.Election, error) {
	e := d.Elections.Get(state.Name(k.Group, k.Name))
	if e != nil && e.Identity == identity && epoch == 0 {
		epoch = e.Epoch
	}
	if e != nil && e.State == model.ElectionReleased && e.Identity == identity && e.Epoch == epoch {
		return e, nil
	}
	if _, err := Holds(&d.State, k, identity, epoch); err != nil {
		return nil, err
	}
	return endElection(d, e, model.ElectionReleased, renewed), nil
}

// ExpireElection ends the term of a holder that did not renew in time, but at an instant before.
func (*Rules) ExpireElection(d *state.Draft, name string, renewed time.Time) {
	if e := d.Elections.Get(name); e.Active() {
		endElection(d, e, model.ElectionExpired, renewed)
	}
}

func endElection(
	d *state.Draft, e *state.Election, how model.ElectionState, renewed time.Time,
) *state.Election {
	ended := *e
	ended.State, ended.RenewedAt, ended.EndedAt = how, later(e.AcquiredAt, renewed.UTC()), d.Now.UTC()
	d.PutElection(&ended)
	return &ended
}
