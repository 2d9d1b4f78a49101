package elections

import (
	"fmt"
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/rules/quota"
	"github.com/coordsvc/coordsvc/internal/state"
)

// Rules has the rules that depend on settings.
type Rules struct{ *model.Config }

// Acquire makes one attempt to lead an election. won is false if another identity leads. If the caller already leads,
// it keeps its epoch.
func (r Rules) Acquire(
	d *state.Draft, k model.ElectionKey, identity string, ttl time.Duration,
) (e *state.Election, won bool, err error) {
	old := d.Elections.Get(state.Name(k.Group, k.Name))
	switch {
	case old.Active() && old.Identity != identity:
		return old, false, nil
	case old.Active() && old.TTL == ttl:
		return old, true, nil
	case old == nil:
		limit := quota.Limit{Resource: model.ResourceElections, Most: r.MaxElections, Setting: "--max-elections"}
		if err := limit.Admit(&d.State, r.Quotas, k.Group, 1); err != nil {
			return nil, false, fmt.Errorf("%w; names are kept for ever, so that their epochs only grow", err)
		}
	}
	e = &state.Election{
		Group: k.Group, Name: k.Name, Identity: identity, Epoch: d.Number, State: model.ElectionActive, TTL: ttl,
		AcquiredAt: d.Now.UTC(),
	}
	if old != nil {
		e.Epoch = max(e.Epoch, old.Epoch+1)
		e.Candidates = slices.DeleteFunc(slices.Clone(old.Candidates),
			func(id string) bool { return d.Peers.LookUp(k.Group, id) == nil })
	}
	if old.Active() { // the leader only changes the length of its lease
		e.Epoch = old.Epoch
		e.AcquiredAt = old.AcquiredAt
		e.Restarted = old.Restarted
	}
	d.PutElection(e)
	return e, true, nil
}

// MayStart reports whether an acquire with starting=true may proceed. A candidate sends that flag while it believes
// that it does not lead. If the store has had it as the leader for a third of the TTL, it has missed the responses or
// had to stop. MayStart then allows one such request in the term, and sets Restarted. It rejects later ones, so that
// the lease expires. Otherwise a candidate that receives no responses would renew the lease forever.
func MayStart(d *state.Draft, k model.ElectionKey, identity string) bool {
	e := d.Elections.Get(state.Name(k.Group, k.Name))
	if !e.Active() || e.Identity != identity || d.Now.Sub(e.AcquiredAt) < e.TTL/3 {
		return true
	}
	if e.Restarted {
		return false
	}
	restarted := *e
	restarted.Restarted = true
	d.PutElection(&restarted)
	return true
}

// CheckHolder returns the election if the given identity leads it with the given epoch. Otherwise it returns an error
// that names the leader.
func CheckHolder(s *state.State, k model.ElectionKey, identity string, epoch uint64) (*state.Election, error) {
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

// Resign ends a worker's leadership of an election, at the worker's request. An epoch of 0 means the worker's current
// epoch. Pass the time of the lease's last renewal as renewed. The call is idempotent.
func Resign(
	d *state.Draft, k model.ElectionKey, identity string, epoch uint64, renewed time.Time,
) (*state.Election, error) {
	e := d.Elections.Get(state.Name(k.Group, k.Name))
	if e != nil && e.Identity == identity && epoch == 0 {
		epoch = e.Epoch
	}
	if e != nil && e.State == model.ElectionReleased && e.Identity == identity && e.Epoch == epoch {
		return e, nil
	}
	if _, err := CheckHolder(&d.State, k, identity, epoch); err != nil {
		return nil, err
	}
	return endElection(d, e, model.ElectionReleased, renewed), nil
}

// Expire ends the leadership of a worker that did not renew its lease in time. Pass the time of the lease's
// last renewal as renewed.
func Expire(d *state.Draft, name string, renewed time.Time) {
	if e := d.Elections.Get(name); e.Active() {
		endElection(d, e, model.ElectionExpired, renewed)
	}
}

func endElection(
	d *state.Draft, e *state.Election, how model.ElectionState, renewed time.Time,
) *state.Election {
	ended := *e
	ended.State = how
	ended.RenewedAt = model.Later(e.AcquiredAt, renewed.UTC())
	ended.EndedAt = d.Now.UTC()
	d.PutElection(&ended)
	return &ended
}

// ExpireInheritedLease expires a worker's lease on an election, if an earlier coordsvc leader granted that lease. The
// worker must then acquire the election again, and gets a higher epoch.
func ExpireInheritedLease(d *state.Draft, k model.ElectionKey, identity string) {
	e := d.Elections.Get(state.Name(k.Group, k.Name))
	if e.Active() && e.Identity == identity && d.Terms.IsFromEarlierTerm(e.Epoch) {
		endElection(d, e, model.ElectionExpired, time.Time{})
	}
}
