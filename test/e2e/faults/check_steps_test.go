package faults

import (
	"cmp"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
)

// savedWithin is how much work a crash may repeat.
const savedWithin = 5 * time.Second

// step is one call of a step, which adds 1 to its checkpoint.
type step struct {
	at    time.Duration
	name  string
	owner *life
	token int64
	from  int
}

func (h *history) checkSteps() (all []finding) {
	for _, w := range worksOf(stepping) {
		steps := slices.DeleteFunc(slices.Clone(h.steps), func(s step) bool { return s.name != w.name })
		slices.SortStableFunc(steps, func(a, b step) int { return cmp.Compare(a.at, b.at) })
		for i, s := range steps {
			switch least, most := h.allowedAfter(steps[:i], s); {
			case s.from > most:
				all = append(all, found("skip", "%s on %s steps from %d, not %d, %s",
					w, s.owner.label, s.from, most, h.during(s.at)))
			case s.from < least:
				all = append(all, found("repeat", "%s on %s steps from %d, not %d, %s",
					w, s.owner.label, s.from, least, h.during(s.at)))
			}
		}
	}
	return all
}

// allowedAfter returns the checkpoints from which a step may start.
func (h *history) allowedAfter(earlier []step, s step) (least, most int) {
	for _, e := range slices.Backward(earlier) {
		if e.token == s.token {
			return e.from + 1, e.from + 1
		}
	}
	oldToken := newestBy(earlier, h.restored).token
	for _, e := range earlier {
		lostInRestore := s.at > h.restored && e.at > h.backedUp && e.token <= oldToken
		if !lostInRestore { // the users' data may have gone back with the store
			most = max(most, e.from+1)
		}
	}
	return newestBy(earlier, h.storedBy(s.at)).from + 1, most
}

// newestBy returns the last step of the newest run, up to an instant.
func newestBy(steps []step, at time.Duration) step {
	newest := step{from: -1}
	for _, s := range steps {
		if s.at <= at && s.token >= newest.token {
			newest = s
		}
	}
	return newest
}

// storedBy returns the instant up to which all steps must be stored, when a run starts at t.
func (h *history) storedBy(t time.Duration) time.Duration {
	if t > h.restored {
		return 0
	}
	by := t
	for _, e := range h.episodes {
		if e.contains(t) && e.repeatsSteps {
			by = min(by, e.from-savedWithin)
		}
	}
	return by
}

func TestCheckSteps_FindsSkippedAndRepeatedWork(t *testing.T) {
	crash := []*episode{{span: span{19 * time.Second, never}, repeatsSteps: true}}
	for name, c := range map[string]struct {
		history

		next int
		want []string
	}{
		"a handover":               {history{restored: never}, 20, nil},
		"a skip":                   {history{restored: never}, 21, []string{"skip"}},
		"a repeat without a fault": {history{restored: never}, 19, []string{"repeat"}},
		"a crash":                  {history{restored: never, episodes: crash}, 15, nil},
		"a crash that loses more":  {history{restored: never, episodes: crash}, 14, []string{"repeat"}},
		"a restore":                {history{backedUp: 5 * time.Second, restored: 18 * time.Second}, 6, nil},
		"a value from after the backup": {
			history{backedUp: 5 * time.Second, restored: 18 * time.Second}, 20, []string{"skip"},
		},
	} {
		for i := range 20 {
			c.steps = append(c.steps, step{time.Duration(i) * time.Second, "s-0", &life{}, 1, i})
		}
		c.steps = append(c.steps, step{20 * time.Second, "s-0", &life{}, 2, c.next})
		assert.Equal(t, c.want, checksOf(c.checkSteps()), name)
	}
}
