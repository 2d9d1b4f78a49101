package coordinator

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strconv"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/rules"
	"github.com/coordsvc/coordsvc/internal/state"
)

// Election is the record with its lease, which runs in memory.
type Election struct {
	state.Election

	// Leader and Remaining are zero unless the election is held.
	Leader    string
	Remaining time.Duration
	// Version changes when the holder does, and not at a renewal.
	Version string
}

// Lease is what a caller asks for, or claims to hold.
type Lease struct {
	Group    string
	Name     string
	Identity string
	// TTL is for acquiring, Epoch for renewing and releasing.
	TTL   time.Duration
	Epoch uint64
	// Starting is for acquiring: the candidate does not lead now.
	Starting bool
	// GroupInBody: only the body of the request named Group. See rules.ElectionOf.
	GroupInBody bool
}

// ElectionQuery filters and pages elections. Order is by group, then name.
type ElectionQuery struct {
	model.Page
	Group string
	// Identity keeps those that it holds.
	Identity string
	State    []model.ElectionState
	// ByState orders by the position in State first.
	ByState bool
}

// The lease of an election may last this long.
const minElectionTTL, maxElectionTTL = time.Second, time.Hour

func (c *Coordinator) election(r *state.Election) Election {
	e := Election{Election: *r, Version: strconv.FormatUint(r.Epoch, 10) + "-" + string(r.State)}
	e.RenewedAt = latest(r.AcquiredAt, r.RenewedAt)
	if r.Active() {
		name := state.Name(r.Group, r.Name)
		e.Leader, e.Remaining = r.Identity, c.leases.Remaining(name)
		e.RenewedAt = latest(e.RenewedAt, c.leases.LastSeen(name).UTC())
	}
	return e
}

func inGroup(k model.ElectionKey) model.ElectionKey {
	k.Group = cmp.Or(k.Group, model.DefaultGroup)
	return k
}

// ElectionOf is the election that a call is about.
func (c *Coordinator) ElectionOf(t Lease) model.ElectionKey {
	return electionOf(c.View(), &t)
}

func electionOf(v *state.State, t *Lease) model.ElectionKey {
	k := inGroup(model.ElectionKey{Group: t.Group, Name: t.Name})
	if t.GroupInBody {
		return rules.ElectionOf(v, k, t.Identity, t.Epoch)
	}
	return k
}

func (c *Coordinator) checkLease(t *Lease, more ...model.FieldError) error {
	k := inGroup(model.ElectionKey{Group: t.Group, Name: t.Name})
	var wrong *model.InvalidError
	if !errors.As(c.checkIDs(id{"/group", k.Group}, id{"/name", k.Name}, id{"/identity", t.Identity}), &wrong) {
		wrong = &model.InvalidError{}
	}
	if wrong.Fields = append(wrong.Fields, more...); len(wrong.Fields) > 0 {
		return wrong
	}
	return nil
}

// AcquireElection makes one attempt to lead an election; the holder's own renews its lease.
func (c *Coordinator) AcquireElection(ctx context.Context, t Lease) (e Election, won bool, err error) {
	var more []model.FieldError
	if t.TTL < minElectionTTL || t.TTL > maxElectionTTL {
		more = append(more, model.FieldError{
			Pointer: "/ttl_seconds",
			Detail: fmt.Sprintf("is %v; it must be from %v to %v", t.TTL.Seconds(), minElectionTTL.Seconds(),
				maxElectionTTL.Seconds()),
		})
	}
	if err := c.checkLease(&t, more...); err != nil {
		return e, false, err
	}
	k := c.ElectionOf(t)
	name := state.Name(k.Group, k.Name)
	current := c.View().Elections.Get(name)
	holds := current.Active() && current.Identity == t.Identity && current.TTL == t.TTL
	if holds && !t.Starting && c.renew(current) {
		c.opts.Metrics.Acquire("renewed")
		return c.election(current), true, nil
	}
	done, err := do(ctx, c, k.Group, func(d *state.Draft) (made[*state.Election], error) {
		if t.Starting {
			c.rules.EndInheritedTerm(d, electionOf(&d.State, &t), t.Identity)
		}
		is, leads, refused := c.rules.Acquire(d, electionOf(&d.State, &t), t.Identity, t.TTL)
		return made[*state.Election]{is, leads}, refused
	})
	switch {
	case err != nil:
		c.opts.Metrics.Acquire("refused")
		return e, false, err
	case !done.created:
		c.opts.Metrics.Acquire("lost")
	default:
		k = done.record.Key()
		c.renew(done.record) // the lease runs from when it was stored: its holder's began before
		c.opts.Metrics.Acquire("won")
		c.opts.Logger.Info("election won", "group", k.Group, "election", k.Name, "identity", t.Identity,
			"epoch", done.record.Epoch, "ttl_seconds", t.TTL.Seconds())
	}
	return c.election(done.record), done.created, nil
}

// RenewElection extends the holder's lease by its full length.
func (c *Coordinator) RenewElection(ctx context.Context, t Lease) (Election, error) {
	var more []model.FieldError
	if t.Epoch == 0 {
		more = append(more, model.FieldError{
			Pointer: "/epoch", Detail: "is 0; a renewal needs the epoch that acquire returned, at least 1",
		})
	}
	if err := c.checkLease(&t, more...); err != nil {
		return Election{}, err
	}
	k := c.ElectionOf(t)
	current, err := rules.CheckHolder(c.View(), k, t.Identity, t.Epoch)
	if err != nil || !c.renew(current) { // it ended, or is about to: the writer knows
		current, err = do(ctx, c, k.Group, func(d *state.Draft) (*state.Election, error) {
			return rules.CheckHolder(&d.State, k, t.Identity, t.Epoch)
		})
	}
	if err != nil {
		return Election{}, err
	}
	return c.election(current), nil
}

// renew begins a lease anew, while nobody else can lead among the replicas, and it has not run out.
func (c *Coordinator) renew(current *state.Election) bool {
	name := state.Name(current.Group, current.Name)
	// The lease may be the next holder's by now, so the record is compared afterwards.
	if !c.leases.Renew(name) || !c.opts.Elector.IsLeader() || c.View().Elections.Get(name) != current {
		return false
	}
	c.intake.renewals.Add(1)
	return true
}

// ReleaseElection ends the holder's term; doing so again answers the same.
func (c *Coordinator) ReleaseElection(ctx context.Context, t Lease) (Election, error) {
	if err := c.checkLease(&t); err != nil {
		return Election{}, err
	}
	ended, err := do(ctx, c, c.ElectionOf(t).Group, func(d *state.Draft) (*state.Election, error) {
		k := electionOf(&d.State, &t)
		return c.rules.Resign(d, k, t.Identity, t.Epoch, c.leases.LastSeen(state.Name(k.Group, k.Name)))
	})
	if err != nil {
		return Election{}, err
	}
	c.opts.Logger.Info("election released", "group", ended.Group, "election", t.Name, "identity", t.Identity,
		"epoch", ended.Epoch)
	return c.election(ended), nil
}

// Election reads one election.
func (c *Coordinator) Election(k model.ElectionKey) (Election, error) {
	k = inGroup(k)
	if r := c.View().Elections.Get(state.Name(k.Group, k.Name)); r != nil {
		return c.election(r), nil
	}
	return Election{}, model.NotFound("election", k.Group+"/"+k.Name)
}

// AwaitElection waits until the election's version is another than known, or than at the beginning when that is "".
func (c *Coordinator) AwaitElection(
	ctx context.Context, k model.ElectionKey, known string,
) (Election, error) {
	for {
		changed := c.signals.elections.on(state.Name(inGroup(k).Group, k.Name))
		e, err := c.Election(k)
		if known = cmp.Or(known, e.Version); err != nil || e.Version != known || ctx.Err() != nil {
			return e, err
		}
		changed.wait(ctx)
	}
}

// Elections pages elections by group, then name.
func (c *Coordinator) Elections(q ElectionQuery) (model.List[Election], error) {
	v := c.View()
	list := listing[*state.Election, Election]{
		kind: "l", of: v.Elections.Select(q.Group, q.State...), show: c.election,
	}
	if q.ByState {
		var lists []state.List[*state.Election]
		for i, s := range q.State {
			lists = append(lists, v.Elections.Select(q.Group, s).Ranked(strconv.Itoa(i)))
		}
		list.of = state.Union(lists...)
	}
	if q.Identity != "" {
		list.matches = func(r *state.Election) bool { return r.Active() && q.Identity == r.Identity }
	}
	return list.page(q.Page)
}
