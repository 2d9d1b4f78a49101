package quota

import (
	"iter"
	"slices"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// candidates is how many of the largest groups are considered when history must be deleted.
const candidates = 100

// Trim yields the parts of a history to delete, until it is within its limits or the ledger entry is full. The caller
// must delete each part, or end the loop.
func Trim(d *state.Draft, h state.History, limits ...Limit) iter.Seq[state.Trim] {
	exceeded := func(l Limit) bool { return d.Usage.Total(l.Resource) > l.Most }
	return func(yield func(state.Trim) bool) {
		for !d.Full() {
			i := slices.IndexFunc(limits, exceeded)
			if i < 0 {
				return
			}
			cut := limits[i].nextCut(&d.State, h)
			if !yield(cut) {
				return
			}
			if !cut.Whole {
				d.Trimmed = append(d.Trimmed, model.UsageKey{Group: cut.Group, Resource: limits[0].Resource.Label()})
			}
		}
	}
}

// nextCut chooses the oldest record of the largest group. Among many small groups, one rollout makes a group the
// largest, and it would lose its events before a stream has read them. So a group with at most a tenth loses records
// only in the older half.
func (l Limit) nextCut(s *state.State, h state.History) state.Trim {
	seen := 0
	for group, amount := range s.Usage.Ranked(l.Resource) {
		oldest := h.OldestOf(group)
		newer := h.NewerThan(oldest)
		if newer >= h.Len()/2 || amount > l.Most/10 && newer > 0 {
			return state.Trim{Record: oldest, Group: group}
		}
		seen++
		if seen == candidates {
			break
		}
	}
	return state.Trim{Record: h.Oldest(), Whole: true}
}

// MakeRoom runs a deletion that frees some of a group's resources. It is not attributed to the author of the current
// command, in the audit log or in events, because that author may belong to another group.
func MakeRoom(d *state.Draft, at model.UsageKey, deletion func()) {
	audit := d.OnPut
	actor := d.Actor
	d.OnPut = nil
	d.Actor = ""
	deletion()
	d.Actor = actor
	d.OnPut = audit
	d.Trimmed = append(d.Trimmed, at)
}

// FairShare returns how much each group may keep, if the largest are trimmed until all amounts together fit.
func FairShare(amounts []int, limit int) int {
	left := limit
	for i, amount := range slices.Sorted(slices.Values(amounts)) {
		if even := left / (len(amounts) - i); amount > even {
			return even
		}
		left -= amount
	}
	return limit
}
