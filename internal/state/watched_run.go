package state

import (
	"cmp"
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
)

// A watched run is one process's time with one subscription that it has chosen itself. It begins with the first
// heartbeat that names the subscription. Each write of a peer's record ends the runs that the new record lacks.
//
//	the process                                      the run ends                           as
//	-----------------------------------------------  -------------------------------------  -------------------
//	finishes its drain                               then                                   drained
//	falls silent in its drain                        at the deadline or its last heartbeat  drained
//	is replaced in its drain, or hands the run over  when it was last heard with it         drained
//	turns stale, or is replaced without a drain      at its last heartbeat                  crashed
//	reports another version                          at its previous heartbeat              restarted
//	stops naming the subscription                    at its previous heartbeat              moved, or removed
//	loses its record                                 then                                   removed

// RunStarts says when the runs of one process began.
type RunStarts struct {
	First time.Time `json:"first"`
	// Later has the milliseconds after First, for the runs that began later. It is keyed by the position of the
	// subscription among the sorted names, because a record has no room for the names again.
	Later map[int]int64 `json:"later,omitempty"`
}

func (s RunStarts) at(i int) time.Time {
	return s.First.Add(time.Duration(s.Later[i]) * time.Millisecond)
}

func startsOf(subs []string, began func(sub string) time.Time) (s RunStarts) {
	for _, sub := range subs {
		s.First = model.Earlier(cmp.Or(s.First, began(sub)), began(sub))
	}
	for i, sub := range subs {
		if later := began(sub).Sub(s.First).Milliseconds(); later > 0 {
			if s.Later == nil {
				s.Later = map[int]int64{}
			}
			s.Later[i] = later
		}
	}
	return s
}

// RunSet has runs of one process. Either all of them are open, or they have ended together.
type RunSet struct {
	model.Process

	Group   string `json:"group"`
	Version string `json:"version,omitempty"`
	// Subscriptions is sorted.
	Subscriptions []string     `json:"subscriptions"`
	Starts        RunStarts    `json:"starts"`
	EndedAt       time.Time    `json:"ended_at,omitzero"`
	End           model.RunEnd `json:"end,omitempty"`
	// Replaced is true if another process has taken the instance id.
	Replaced bool `json:"replaced,omitempty"`
	// Tokens has the fencing tokens that claims have given, keyed like Starts.Later.
	Tokens map[int]uint64 `json:"tokens,omitempty"`
}

// Began returns when the run of a subscription began, or zero if the set has none.
func (s *RunSet) Began(sub string) time.Time {
	if i, found := slices.BinarySearch(s.Subscriptions, sub); found {
		return s.Starts.at(i)
	}
	return time.Time{}
}

func (s *RunSet) run(i int) Run {
	began := s.Starts.at(i)
	run := Run{
		Group: s.Group, Subscription: s.Subscriptions[i], Token: s.Tokens[i],
		Process:  Process{ID: s.ID, Incarnation: s.Incarnation},
		RunState: RunState{Version: s.Version, GrantedAt: began, ReadyAt: began, End: s.End},
	}
	if s.End != "" {
		run.EndedAt = model.Later(s.EndedAt, began)
	}
	if s.End == model.RunCrashed {
		run.Detail = "its heartbeats timed out"
		if s.Replaced {
			run.Detail = "it restarted without a shutdown notification"
		}
	}
	return run
}

// mayHaveRuns is true while a worker that chooses its own work has not finished, stopped or timed out.
func (p *Peer) mayHaveRuns() bool {
	return p.choosesItsWork() && !p.TimedOut() &&
		(p.Status == model.StatusHealthy || p.Leaving() && p.Drain.FinishedAt.IsZero() && p.Drain.StoppedAt.IsZero())
}

// TimedOut reports whether a peer is stale, or was when its shutdown was announced.
func (p *Peer) TimedOut() bool {
	return p.Status == model.StatusStale || p.Drain != nil && p.Drain.AfterTimeout
}

// OpenRuns returns the watched runs of a peer, which may be nil.
func (p *Peer) OpenRuns() RunSet {
	if !p.mayHaveRuns() {
		return RunSet{}
	}
	subs := p.Serves
	if p.Drain != nil && p.HandsOver {
		subs = Without(subs, Without(subs, p.Reported, p.Pending))
	}
	if !slices.IsSorted(subs) {
		subs = slices.Sorted(slices.Values(subs))
	}
	starts := p.RunStarts
	if started := model.Later(p.FirstSeen, p.StartedAt); starts.First.Before(p.FirstSeen) ||
		len(p.Earlier) > 0 && starts.First.Before(p.StartedAt) { // a released leader has written the record
		starts = RunStarts{First: started.UTC()}
	}
	return RunSet{
		Process: model.Process{ID: p.ID, Incarnation: p.Incarnation}, Group: p.Group, Version: p.Version(),
		Subscriptions: subs, Starts: starts,
	}
}

func isReplaced(old, p *Peer) bool {
	return old != nil && p != nil && old.Incarnation != p.Incarnation && (old.Incarnation != "" || old.Drain != nil)
}

// followRuns records the runs that a change of a peer ends, and sets the starts of those that p has.
func (d *Draft) followRuns(old, p *Peer) {
	if old == p || !old.choosesItsWork() && !p.choosesItsWork() {
		return
	}
	before := old.OpenRuns()
	after := p.OpenRuns()
	var kept RunSet
	if !isReplaced(old, p) && before.Version == after.Version {
		kept = before
	}
	change := RunChange{Group: cmp.Or(p, old).Group, Version: after.Version}
	ended := before.Subscriptions
	switch {
	case p == nil:
	case slices.Equal(kept.Subscriptions, after.Subscriptions):
		p.RunStarts = kept.Starts
	default:
		change.Started = len(Without(after.Subscriptions, kept.Subscriptions))
		p.RunStarts = startsOf(after.Subscriptions,
			func(sub string) time.Time { return cmp.Or(kept.Began(sub), d.Now.UTC()) })
	}
	if len(kept.Subscriptions) > 0 {
		ended = slices.DeleteFunc(slices.Clone(ended), func(sub string) bool { return !after.Began(sub).IsZero() })
	}
	if len(ended) > 0 {
		change.Ended = d.endRuns(old, p, &before, ended)
	}
	change.Returned = old != nil && old.Status == model.StatusStale && p.mayHaveRuns() && !isReplaced(old, p) &&
		old.Version() == p.Version() && len(old.Serves) > 0
	d.noteRunChange(old, p, &change)
}

func (d *Draft) endRuns(old, p *Peer, open *RunSet, subs []string) *RunSet {
	set := *open
	set.Subscriptions = subs
	set.Starts = startsOf(subs, open.Began)
	set.Replaced = isReplaced(old, p)
	set.End, set.EndedAt = d.endOfRuns(old, p, subs)
	set.EndedAt = set.EndedAt.UTC()
	if old.Transient && set.End == model.RunDrained {
		return nil
	}
	d.addTokens(&set)
	const fixedBytes, bytesOfEach = 220, 4
	d.runBytes += fixedBytes + len(set.Group) + len(set.ID) + len(set.Incarnation) + len(set.Version) +
		24*(len(set.Starts.Later)+len(set.Tokens))
	for _, sub := range subs {
		d.runBytes += bytesOfEach + len(sub)
	}
	d.endedSets = append(d.endedSets, set)
	return &set
}

func (d *Draft) endOfRuns(old, p *Peer, subs []string) (model.RunEnd, time.Time) {
	named := cmp.Or(d.PreviousHeartbeat, d.Now)
	switch {
	case p == nil:
		return model.RunRemoved, d.Now
	case p.Status == model.StatusStale:
		return model.RunCrashed, model.Later(p.LastSeen, d.PreviousHeartbeat)
	case p.Drain != nil && !p.Drain.FinishedAt.IsZero():
		return model.RunDrained, p.Drain.FinishedAt
	case p.Drain != nil && !p.Drain.StoppedAt.IsZero():
		return model.RunDrained, p.Drain.StoppedAt
	case p.Drain != nil && p.WorkFinished:
		return model.RunDrained, model.Later(p.Since, d.LastHeard(p))
	case old.Drain != nil:
		return model.RunDrained, model.Later(named, old.Drain.ReceivedAt)
	case isReplaced(old, p):
		return model.RunCrashed, named
	case old.Version() != p.Version():
		return model.RunRestarted, named
	case d.Peers.Served(old.Group, subs[0], old.Name()):
		return model.RunMoved, named
	}
	return model.RunRemoved, named
}

func (s *State) addTokens(set *RunSet) {
	if s.Claims.Len() == 0 {
		return
	}
	for i, sub := range set.Subscriptions {
		if c := s.Claims.LookUp(set.Group, sub); c != nil && c.Holder == set.ID {
			if set.Tokens == nil {
				set.Tokens = map[int]uint64{}
			}
			set.Tokens[i] = c.Token
		}
	}
}
