package query

import (
	"cmp"
	"context"
	"strconv"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// Election is a stored election together with its lease, which is kept in memory.
type Election struct {
	state.Election

	// Leader and Remaining are zero unless the election has a leader.
	Leader    string
	Remaining time.Duration
	// Version changes when a term begins or ends, but not at a renewal.
	Version string
}

// ElectionQuery filters and pages elections. Order is by group, then name.
type ElectionQuery struct {
	model.Page
	Team  model.Team
	Group string
	// Identity keeps only the elections that this identity leads.
	Identity string
	State    []model.ElectionState
	// ByState sorts the elections by their state first, in the order in which State lists the states.
	ByState bool
}

// DescribeElection adds the current lease to a stored election.
func (rd *Reader) DescribeElection(r *state.Election) Election {
	e := Election{Election: *r, Version: strconv.FormatUint(r.Epoch, 10) + "-" + string(r.State)}
	e.RenewedAt = model.Later(r.AcquiredAt, r.RenewedAt)
	if r.Active() {
		name := state.Name(r.Group, r.Name)
		e.Leader = r.Identity
		e.Remaining = rd.monitor.Leases.Remaining(name)
		e.RenewedAt = model.Later(e.RenewedAt, rd.monitor.Leases.RenewedAt(name).UTC())
	}
	return e
}

// Election returns one election, or ErrNotFound.
func (rd *Reader) Election(k model.ElectionKey) (Election, error) {
	k.Group = cmp.Or(k.Group, model.DefaultGroup)
	if r := rd.view().Elections.Get(state.Name(k.Group, k.Name)); r != nil {
		return rd.DescribeElection(r), nil
	}
	return Election{}, model.NotFound("election", k.Group+"/"+k.Name)
}

// AwaitElection waits until an election's version differs from known, or until ctx ends. If known is "", it waits for
// the next change.
func (rd *Reader) AwaitElection(
	ctx context.Context, k model.ElectionKey, known string,
) (Election, error) {
	for {
		changed := rd.signals.elections.on(state.Name(cmp.Or(k.Group, model.DefaultGroup), k.Name))
		e, err := rd.Election(k)
		known = cmp.Or(known, e.Version)
		if err != nil || e.Version != known || ctx.Err() != nil {
			return e, err
		}
		changed.wait(ctx)
	}
}

// Elections returns one page of elections, sorted by group and name.
func (rd *Reader) Elections(q ElectionQuery) (model.List[Election], error) {
	v := rd.view()
	inStates := func(states ...model.ElectionState) state.List[*state.Election] {
		return mergeTeamLists(v, q.Team, q.Group, func(group string) state.List[*state.Election] {
			return v.Elections.Select(group, states...)
		})
	}
	list := listing[*state.Election, Election]{
		kind: "l", of: inStates(q.State...), show: rd.DescribeElection,
	}
	if q.ByState {
		var lists []state.List[*state.Election]
		for i, s := range q.State {
			lists = append(lists, inStates(s).WithRank(strconv.Itoa(i)))
		}
		list.of = state.Union(lists...)
	}
	if q.Identity != "" {
		list.matches = func(r *state.Election) bool { return r.Active() && q.Identity == r.Identity }
	}
	return list.page(q.Page)
}

// ElectionCounts counts the elections by state.
func (rd *Reader) ElectionCounts() map[model.ElectionState]int {
	counts := map[model.ElectionState]int{}
	for _, s := range []model.ElectionState{
		model.ElectionActive, model.ElectionReleased, model.ElectionExpired,
	} {
		counts[s] = rd.view().Elections.Count(s)
	}
	return counts
}
