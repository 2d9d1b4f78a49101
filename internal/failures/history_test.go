package failures

import (
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/coordsvc/coordsvc/internal/model"
)

var epoch = time.Unix(1_000_000, 0)

func at(seconds int) time.Time { return epoch.Add(time.Duration(seconds) * time.Second) }

func failed(version string, second int, lasted time.Duration) BadRun {
	return BadRun{Version: version, At: at(second), Lasted: lasted, Failed: true}
}

func crashed(version string, second int) BadRun {
	return BadRun{Process: model.Process{ID: strconv.Itoa(second)}, Version: version, At: at(second)}
}

func streakOf(runs ...BadRun) *History {
	h := new(History)
	for _, run := range runs {
		h.Add(run)
	}
	return h
}

func TestProve_EndsAStreakAfterTwiceItsLongestRetry(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		runs  []BadRun
		proof time.Duration
	}{
		"short runs":               {[]BadRun{failed("", 0, time.Second)}, 10 * time.Second},
		"a lone run":               {[]BadRun{failed("", 0, time.Minute)}, 2 * time.Minute},
		"the first of several":     {[]BadRun{failed("", 0, time.Minute), failed("", 9, 0)}, 10 * time.Second},
		"a run of over 5 min":      {[]BadRun{failed("", 0, longRun+1)}, 10 * time.Second},
		"a run beside the suspect": {[]BadRun{{Lasted: time.Minute, Suspects: Bystander}}, 10 * time.Second},
	} {
		s := Status{History: streakOf(c.runs...), Serving: true, Since: at(10)}
		_, ended := s.ApplyHeartbeat(s.Since.Add(c.proof-1), false)
		assert.False(t, ended, name)
		recovery, ended := s.ApplyHeartbeat(s.Since.Add(c.proof), false)
		assert.True(t, ended, name)
		assert.Equal(t, c.runs[0].At, recovery.Onset, name)
		assert.Zero(t, s.Streak, name)
	}
}

func TestProve_ASuccessfulStepEndsFailuresButNoCrashes(t *testing.T) {
	t.Parallel()
	for _, run := range []BadRun{failed("", 0, 0), crashed("", 0)} {
		_, ended := Status{History: streakOf(run), Serving: true, Since: at(1)}.ApplyHeartbeat(at(1), true)
		assert.Equal(t, run.Failed, ended)
	}
}

func TestIsPoison_NeedsThreeCrashesAloneAndAHealthyNeighbour(t *testing.T) {
	t.Parallel()
	healthy := Neighbour{History: streakOf(), Served: MinHealthyRun}
	for name, c := range map[string]struct {
		crashes, suspects int
		neighbour         Neighbour
		want              bool
	}{
		"all three":             {3, 1, healthy, true},
		"two crashes":           {2, 1, healthy, false},
		"two suspects":          {3, 2, healthy, false},
		"a young neighbour":     {3, 1, Neighbour{History: streakOf(), Served: MinHealthyRun - 1}, false},
		"an unproved neighbour": {3, 1, Neighbour{History: streakOf(crashed("", 0)), Served: time.Hour}, false},
	} {
		h := streakOf([]BadRun{crashed("", 1), crashed("", 2), crashed("", 3)}[:c.crashes]...)
		h.AssignBlame(c.crashes, c.suspects)
		assert.Equal(t, c.want, h.IsPoison(slices.Values([]Neighbour{c.neighbour})), name)
	}
}

func TestJudge_CountsOnlyWhatTheOldVersionDoesBetter(t *testing.T) {
	t.Parallel()
	onNew := func(seconds ...int) (runs []BadRun) {
		for _, second := range seconds {
			runs = append(runs, failed("new", second, 0))
		}
		return runs
	}
	withOld := Evidence{AnyOld: true}
	for name, c := range map[string]struct {
		runs     []BadRun
		evidence Evidence
		want     Severity
		outage   bool
	}{
		"one failure":             {onNew(1), withOld, Marked, false},
		"two":                     {onNew(1, 2), withOld, Pausing, false},
		"three within 19 s":       {onNew(1, 2, 20), withOld, Pausing, false},
		"three over 20 s":         {onNew(1, 2, 21), withOld, Failing, false},
		"while no step succeeds":  {onNew(1, 2, 21), Evidence{HasStepped: true}, Pausing, false},
		"while others succeed":    {onNew(1, 2, 21), Evidence{HasStepped: true, LastSuccess: at(9)}, Failing, false},
		"the old one fails too":   {append(onNew(1), failed("old", 2, 0)), withOld, "", true},
		"from a changed form":     {append(onNew(1), failed("old", 2, 0)), Evidence{Reshaped: true}, Pausing, false},
		"an old worker is killed": {append(onNew(1), crashed("old", 2)), withOld, Marked, false},
		"a long run":              {[]BadRun{failed("new", 200, workedAfter)}, withOld, Marked, false},
		"the same without old":    {[]BadRun{failed("new", 200, workedAfter)}, Evidence{}, "", false},
	} {
		h, outage := streakOf(), false
		for _, run := range c.runs {
			h.Add(run)
			outage = h.Judge(Rollout{NewVersion: NewVersion{Version: "new"}, Number: 1, BeganAt: epoch}, c.evidence)
		}
		assert.Equal(t, c.want, severityOf(h.VersionFailures), name)
		assert.Equal(t, c.outage, outage, name)
	}
}

func severityOf(m *VersionFailures) Severity {
	switch {
	case m == nil:
		return ""
	case m.Failing():
		return Failing
	case m.Pausing():
		return Pausing
	}
	return Marked
}

func TestHistory_NoEventChangesAnEarlierCopy(t *testing.T) {
	t.Parallel()
	rollout := Rollout{Number: 1}
	build := func() History {
		h := streakOf(crashed("", 1), crashed("", 2))
		h.AssignBlame(2, 2)
		h.Judge(rollout, Evidence{})
		return *h
	}
	for name, event := range map[string]func(*History){
		"Add":                 func(h *History) { h.Add(crashed("", 3)) },
		"Accuse":              func(h *History) { h.AssignBlame(2, 1) },
		"Acquit":              (*History).ClearBlame,
		"Rest":                func(h *History) { h.Quarantine() },
		"Pardon":              func(h *History) { h.WithdrawCrash(1) },
		"Judge":               func(h *History) { h.Judge(rollout, Evidence{}) },
		"DropVersionFailures": func(h *History) { h.DropVersionFailures(Rollout{Number: 1, OutageAt: at(3)}) },
		"Reset":               (*History).Reset,
	} {
		before := build()
		after := before
		event(&after)
		assert.Equal(t, build(), before, name)
		assert.NotEqual(t, before, after, name)
	}
}
