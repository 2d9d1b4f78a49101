package sim

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/query"
)

// badDeploy is a version of placed work whose runs all end badly, and what a team does about it. Times are seconds.
type badDeploy struct {
	Workers, Names, Lives, RollsBackAt, FailoverAt int
	// AtOnce is how many workers are replaced at the start. With 0, a deployment replaces them one by one.
	AtOnce                                 int
	Crashes, NewIDs, Meddles, DeploysAgain bool
}

func drawBadDeploy(dice *rand.Rand) badDeploy {
	heads := func() bool { return dice.IntN(2) == 0 }
	d := badDeploy{
		Workers: 1 + dice.IntN(4), Lives: []int{1, 25, 1 + dice.IntN(55)}[dice.IntN(3)],
		RollsBackAt: 5 + dice.IntN(400), FailoverAt: dice.IntN(800),
		Crashes: heads(), NewIDs: heads(), Meddles: heads(), DeploysAgain: heads(),
	}
	d.Names = d.Workers * (1 + dice.IntN(3))
	d.AtOnce = []int{0, 1, d.Workers}[dice.IntN(3)]
	return d
}

func TestJudgeRollout_RandomBadDeploysOfPlacedWork(t *testing.T) {
	skipIfShort(t)
	eachSeed(t, 2, func(t *testing.T, seed uint64) uint64 {
		t.Helper()
		dice := rand.New(rand.NewPCG(seed, 0))
		d := drawBadDeploy(dice)
		f := newFleet(t, seed, d.Names, defaults)
		for i := range d.Workers {
			f.spawn(fmt.Sprint("w", i), "old")
		}
		story := fmt.Sprintf("seed %d: %+v", seed, d)
		t.Log(story)
		w := f.watch(d.trouble())
		d.playUntilRollback(w, dice, story)
		w.scripts = nil
		replaceAll(w, "new", "old", d.Workers)
		w.play(3 * time.Minute)
		assert.Equal(t, model.VerdictComplete, f.rollout("old").Verdict, "after the rollback, %s", story)
		assert.NotEqual(t, model.VerdictComplete, f.rollout("new").Verdict, "after the rollback, %s", story)
		if d.DeploysAgain {
			w.fate = nil
			replaceAll(w, "old", "new", d.Workers)
			w.play(3 * time.Minute)
			assert.Equal(t, model.VerdictComplete, f.rollout("new").Verdict, "once repaired, %s", story)
			assert.Zero(t, f.recordOf("new").Log.CrashCount+f.recordOf("new").Log.Failures, "once repaired, %s", story)
		}
		w.checkFigures()
		f.end()
		return unrepeatable
	})
}

func (d badDeploy) trouble() trouble {
	tr := trouble{newIDs: d.NewIDs, fate: badVersion(fails(d.Lives)), scripts: scripts{replace(d.AtOnce)}}
	if d.Crashes {
		tr.fate = badVersion(crashes(d.Lives))
	}
	if d.AtOnce == 0 {
		tr.scripts = scripts{deployment{}.script}
	}
	return tr
}

// playUntilRollback demands that no surface praises the version, takes back its verdict, or claims a rollback.
func (d badDeploy) playUntilRollback(w *watch, dice *rand.Rand, story string) {
	hasFailed := false
	for w.now() < float64(d.RollsBackAt) {
		w.play(2 * time.Second)
		if d.Meddles && dice.IntN(10) == 0 {
			w.tidyUp(dice.IntN(2) == 0)
		}
		if d.FailoverAt > 0 && w.now() > float64(d.FailoverAt) {
			d.FailoverAt = 0
			w.elect()
		}
		record, gate := w.recordOf("new"), w.rollout("new")
		seen := fmt.Sprintf("at %.0f s, %s; %s", w.now(), record.Judgement, story)
		isFailing := record.Verdict == model.VerdictFailing
		require.Empty(w.t, record.End, seen)
		require.NotEqual(w.t, model.VerdictComplete, gate.Verdict, seen)
		require.Equal(w.t, isFailing, gate.Verdict == model.VerdictFailing, seen)
		require.False(w.t, hasFailed && !isFailing, seen)
		require.False(w.t, record.Outlook == model.OutlookWell && record.Log.CrashCount+record.Log.Failures > 0, seen)
		hasFailed = isFailing
	}
	if d.AtOnce == d.Workers && d.RollsBackAt > 4*d.Lives+60 {
		require.True(w.t, hasFailed, story)
	}
}

func (f *fleet) recordOf(version string) query.RolloutRecord {
	records, err := f.leader().Reader().Rollouts("g")
	require.NoError(f.t, err)
	i := slices.IndexFunc(records, func(r query.RolloutRecord) bool { return r.Version == version })
	require.GreaterOrEqual(f.t, i, 0, "%s has no rollout", version)
	return records[i]
}

// tidyUp lets an operator forget the lost workers, or dismiss their orphans.
func (w *watch) tidyUp(forgets bool) {
	leader := w.leader()
	orphans, err := leader.Reader().Orphans(query.OrphanQuery{Group: "g", Claimable: true})
	require.NoError(w.t, err)
	for _, o := range orphans.Items { // an orphan may have ended meanwhile
		if forgets {
			_ = leader.RemovePeer(w.t.Context(), model.PeerKey{Group: "g", InstanceID: o.InstanceID})
		} else {
			_, _ = leader.DismissOrphan(w.t.Context(), o.ID, "")
		}
	}
}

// replaceAll starts workers until a version has n, and drains those of another. Its dead ones are not restarted.
func replaceAll(w *watch, from, to string, n int) {
	clear(w.diedAt)
	for range n - len(w.on(to)) {
		w.join(to)
	}
	for _, p := range w.on(from) {
		w.announce(p, false)
	}
}
