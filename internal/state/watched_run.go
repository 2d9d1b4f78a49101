package state

import (
	"cmp"
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
)

// A watched run is the period in which one watched worker's process runs one subscription. rules/peers/runs.go lists
// the ways in which it can end.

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

// StartsOf builds the RunStarts for a sorted list of subscriptions.
func StartsOf(subs []string, began func(sub string) time.Time) (s RunStarts) {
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

// RunSet has several runs of one watched worker's process. Either all of them are still running, or they ended at the
// same time.
type RunSet struct {
	model.Process

	Group   string `json:"group"`
	Version string `json:"version,omitempty"`
	// Subscriptions is sorted.
	Subscriptions []string     `json:"subscriptions"`
	Starts        RunStarts    `json:"starts"`
	EndedAt       time.Time    `json:"ended_at,omitzero"`
	End           model.RunEnd `json:"end,omitempty"`
	// HeardAt is the last sign that the runs were going, if EndedAt is only the deadline of their drain.
	HeardAt time.Time `json:"heard_at,omitzero"`
	// Replaced is true if another process has taken the instance id.
	Replaced bool `json:"replaced,omitempty"`
	// Waits is true if the runs have not begun, because the process has only waited for a replacement to stop.
	Waits bool `json:"waits,omitempty"`
	// Announced is true if the process has reported its own crash, with the intent health_failure.
	Announced bool `json:"announced,omitempty"`
	// Unfinished is true if the process has left its drain without finishing it.
	Unfinished bool `json:"vanished,omitempty"`
	// Tokens has the fencing tokens of the claimed subscriptions, keyed by their position in Subscriptions.
	Tokens map[int]uint64 `json:"tokens,omitempty"`
}

// Began returns when the run of a subscription began, or zero if the set has none.
func (s *RunSet) Began(sub string) time.Time {
	if i, found := slices.BinarySearch(s.Subscriptions, sub); found {
		return s.Starts.at(i)
	}
	return time.Time{}
}

// IsCrash reports whether the set counts as a crash of its version.
func (s *RunSet) IsCrash() bool { return s != nil && s.End == model.RunCrashed }

// Run returns the run of the subscription at an index.
func (s *RunSet) Run(i int) Run {
	began := s.Starts.at(i)
	run := Run{
		Group: s.Group, Subscription: s.Subscriptions[i], Token: s.Tokens[i],
		Process:  Process{ID: s.ID, Incarnation: s.Incarnation},
		RunState: RunState{Version: s.Version, GrantedAt: began, ReadyAt: began, End: s.End},
	}
	if s.End != "" {
		run.EndedAt = model.Later(s.EndedAt, began)
	}
	switch {
	case s.Unfinished:
		run.Detail = model.UnfinishedDrain
	case s.End != model.RunCrashed && s.End != model.RunCutOff:
	case s.Announced:
		run.Detail = "it reported that itself"
	case s.Replaced:
		run.Detail = "it restarted without a shutdown notification"
	default:
		run.Detail = "its heartbeats timed out"
		run.Ending = model.Stale
	}
	return run
}

// MayHaveRuns reports whether the peer is a watched worker that has not finished, stopped or timed out.
func (p *Peer) MayHaveRuns() bool {
	return p.IsWatched() && !p.TimedOut() &&
		(p.Status == model.StatusHealthy || p.Leaving() && p.Drain.FinishedAt.IsZero() && p.Drain.StoppedAt.IsZero())
}

// TimedOut reports whether a peer is stale, or was when its shutdown was announced.
func (p *Peer) TimedOut() bool {
	return p.Status == model.StatusStale || p.Drain != nil && p.Drain.AfterTimeout
}

// OpenRuns returns the current runs of a watched worker. The receiver may be nil.
func (p *Peer) OpenRuns() RunSet {
	if !p.MayHaveRuns() {
		return RunSet{}
	}
	subs := p.Serves
	if p.Drain != nil && p.HandsOver {
		subs = Without(subs, Without(subs, p.Reported, p.Pending))
	}
	if !slices.IsSorted(subs) {
		subs = slices.Sorted(slices.Values(subs))
	}
	return RunSet{
		Process: model.Process{ID: p.ID, Incarnation: p.Incarnation}, Group: p.Group, Version: p.Version(),
		Subscriptions: subs, Starts: p.RunStarts, Waits: p.Waits,
	}
}

// RunStartOf returns when a watched worker began to run one of the subscriptions that it serves.
func (p *Peer) RunStartOf(sub string) time.Time {
	if len(p.RunStarts.Later) == 0 {
		return p.RunStarts.First
	}
	position := 0
	for _, other := range p.Serves {
		if other < sub {
			position++
		}
	}
	return p.RunStarts.at(position)
}

// RecordRunSet adds ended runs to the history.
func (d *Draft) RecordRunSet(set *RunSet) {
	d.addTokens(set)
	const fixedBytes, bytesOfEach = 290, 4
	d.runBytes += fixedBytes + len(set.Group) + len(set.ID) + len(set.Incarnation) + len(set.Version) +
		24*(len(set.Starts.Later)+len(set.Tokens))
	for _, sub := range set.Subscriptions {
		d.runBytes += bytesOfEach + len(sub)
	}
	d.endedSets = append(d.endedSets, *set)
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
