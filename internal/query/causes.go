package query

import (
	"cmp"
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/model/ranges"
	"github.com/coordsvc/coordsvc/internal/rules/health"
	"github.com/coordsvc/coordsvc/internal/state"
)

// CauseKey identifies a reason for which subscriptions need attention. Kind is a fingerprint of the error text: see
// state.ErrorFingerprint.
type CauseKey struct {
	State health.State
	Kind  string
}

// OtherCauses is the Kind of the Cause that collects all rare causes.
const OtherCauses = "other"

// Cause lists the subscriptions that need attention for the same reason.
type Cause struct {
	CauseKey

	Names []string
	// First has the details of the first few subscriptions, in numeric order.
	First []Placement
	// Since is when the first of the subscriptions got the problem. NeedsPerson is true if any of them has an open
	// alarm.
	Since       time.Time
	NeedsPerson bool
}

const (
	// MaxDescribed limits the subscriptions in Cause.First, and the runs in Board.FailedRuns.
	MaxDescribed = 3
	// causesShown is how many causes are listed separately for one state. The others are merged.
	causesShown = 8
)

// Causes returns a group's subscriptions that are neither served nor in an ordinary handover, the most urgent first.
// It leaves out those that lack a worker because of a crash loop or repeated stops, which the group's health describes.
// Its cost grows with their number.
func (rd *Reader) Causes(group string) []Cause { return rd.causes(rd.view(), group, rd.now()) }

func (rd *Reader) causes(v *state.State, group string, now time.Time) []Cause {
	byKey := causeSet{}
	for _, x := range v.Placements.Select(group, state.Unserved, state.Missing, state.Paused).From("") {
		status := health.OfPlacement(v, now, x)
		o := v.Outages.Of(group, x.Subscription)
		hasDeeperCause := status.State == health.Waiting && o.LacksWorker() && o.Cause != state.NoWorker
		if !x.Retired && needsAttention(&status) && !hasDeeperCause {
			byKey.add(x.Subscription, &status)
		}
	}
	for name := range troubledRuns(v, group) {
		status := health.Of(v, now, model.SubscriptionKey{Group: group, Subscription: name})
		if status.State == health.Stalled || status.State == health.Conflict {
			byKey.add(name, &status)
		}
	}
	all := byKey.sorted()
	for i := range all {
		for _, name := range ranges.First(all[i].Names, MaxDescribed) {
			k := model.SubscriptionKey{Group: group, Subscription: name}
			all[i].First = append(all[i].First, rd.describeAny(v, now, k))
		}
	}
	return all
}

func needsAttention(s *health.Status) bool {
	handover := s.State == health.Starting || s.State == health.Stopping
	return !handover || s.NeedsPerson || s.StopsLate
}

// troubledRuns names a group's subscriptions with a stall or a conflict.
func troubledRuns(v *state.State, group string) map[string]bool {
	names := map[string]bool{}
	for _, s := range v.Stalls.All(group) {
		names[s.Subscription] = true
	}
	for _, c := range v.Conflicts.Announced(group).From("") {
		names[c.Subscription] = true
	}
	return names
}

type causeSet map[CauseKey]*Cause

func (set causeSet) add(name string, s *health.Status) {
	key := CauseKey{s.State, state.ErrorFingerprint(s.Cause, name)}
	if set[key] == nil {
		set[key] = &Cause{CauseKey: key, Since: s.Since}
	}
	set[key].join(&Cause{Names: []string{name}, Since: s.Since, NeedsPerson: s.NeedsPerson})
}

func (t *Cause) join(other *Cause) {
	t.Names = append(t.Names, other.Names...)
	t.Since = model.Earlier(t.Since, other.Since)
	t.NeedsPerson = t.NeedsPerson || other.NeedsPerson
}

// sorted returns the causes by state, and within a state the most common first. It merges the rarest ones if a state
// has too many.
func (set causeSet) sorted() (all []Cause) {
	for _, is := range health.States() {
		var alike []Cause
		for key, t := range set {
			if key.State == is {
				alike = append(alike, *t)
			}
		}
		slices.SortFunc(alike, func(a, b Cause) int {
			return cmp.Or(cmp.Compare(len(b.Names), len(a.Names)), cmp.Compare(a.Kind, b.Kind))
		})
		for i := causesShown; i < len(alike); i++ {
			alike[causesShown-1].Kind = OtherCauses
			alike[causesShown-1].join(&alike[i])
		}
		all = append(all, alike[:min(len(alike), causesShown)]...)
	}
	return all
}
