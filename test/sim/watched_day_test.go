package sim

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/query"
	"github.com/coordsvc/coordsvc/internal/rules/health"
)

// SIM_PODS makes the deployments larger.
func TestOnAnOrdinaryDayWatchedWorkIsToldAsItRan(t *testing.T) {
	skipIfShort(t)
	const interval, timeout = 5 * time.Second, 15 * time.Second // the defaults
	for _, on := range []platform{
		{name: "a StatefulSet", interval: interval, timeout: timeout},
		{name: "new ids at each start", newIDs: true, interval: interval, timeout: timeout},
		{name: "consumers of one queue", newIDs: true, shared: true, interval: interval, timeout: timeout},
		{name: "a script from cron", script: true, interval: time.Minute, timeout: 150 * time.Second},
	} {
		t.Run(on.name, func(t *testing.T) {
			eachSeed(t, 32, func(t *testing.T, seed uint64) uint64 {
				t.Helper()
				f := newWatchedFleet(t, seed, on, int(fromEnv("SIM_PODS", 3)))
				f.playDay()
				f.end()
				return unrepeatable
			})
		})
	}
}

func (f *watchedFleet) playDay() {
	f.expect("the start", "v1", "")
	f.rollOut("v2")
	f.expect("a rolling deploy with a failover", "v2", "")
	f.expectRecord("v1", "v2", model.VerdictComplete)
	f.recreate("v3")
	f.expect("a deploy that stops all pods first", "v3", "")
	f.expectRecord("v2", "v3", model.VerdictComplete)
	f.replaceWithoutNotice("v4")
	f.expect("a deploy that kills", "v4", "")
	f.expectRecord("v3", "v4", model.VerdictComplete)
	f.cutOff(f.slots[0])
	f.expect("a network cut", "v4", "")
	if f.script { // without an incarnation, a crash is only a missing heartbeat
		return
	}
	for _, lives := range []time.Duration{6 * time.Second, 20 * time.Second, 50 * time.Second} {
		bad := len(f.slots)
		if !f.shared && f.chance(50) { // one bad consumer of many stops no queue
			bad = 1
		}
		f.crashAndRollBack(fmt.Sprint("crashes-after-", lives), lives, bad)
		f.expect(fmt.Sprintf("crashes after %v on %d pods", lives, bad), "v4",
			`in a crash loop: .* crashed \d times in `)
		f.expectRecord("v4", fmt.Sprint("crashes-after-", lives), model.VerdictFailing)
	}
}

// expect lets three calm minutes pass. It then checks the verdict, and that the phase has paged once or not at all.
func (f *watchedFleet) expect(phase, version, page string) {
	f.live(3 * time.Minute)
	phase = fmt.Sprintf("seed %d, after %s", f.seed, phase)
	group := health.OfGroup(f.leader().View(), time.Now(), watchedGroup)
	require.Equal(f.t, health.Fine, group.Level, "%s: %s", phase, group.Reason)
	report := f.verdictOn(version)
	assert.Equal(f.t, model.VerdictComplete, report.Verdict, "%s: %s", phase, report.WaitingFor)
	if page == "" {
		assert.Empty(f.t, f.truth.pages, phase)
	} else if assert.Len(f.t, f.truth.pages, 1, phase) {
		assert.Regexp(f.t, page, f.truth.pages[0], phase)
	}
	f.truth.pages = nil
}

// expectRecord compares the newest rollout's record with what the pods have done since it was deployed.
func (f *watchedFleet) expectRecord(from, version string, verdict model.Verdict) {
	records, err := f.leader().Reader().Rollouts(watchedGroup)
	require.NoError(f.t, err)
	phase := fmt.Sprintf("seed %d, the record of %s", f.seed, version)
	require.Len(f.t, records, len(f.truth.deploys)-1, phase)
	record := records[0]
	assert.Equal(f.t, fmt.Sprint([]string{from}, version, verdict),
		fmt.Sprint(record.From, record.Version, record.Verdict), phase)
	deploy := f.truth.deploys[version]
	within := f.interval + time.Second
	assert.WithinDuration(f.t, deploy.began, record.BeganAt, within, phase)
	if verdict == model.VerdictFailing {
		assert.Equal(f.t, deploy.crashes, record.Log.CrashCount, phase)
		return
	}
	assert.WithinDuration(f.t, deploy.ended, record.EndedAt, within, phase)
	assert.InDelta(f.t, deploy.longestGap.Seconds(), record.LongestGap.Seconds(), within.Seconds(), phase)
	assert.Equal(f.t, len(f.slots)*len(f.slots[0].names), record.Moves, phase)
	assert.Zero(f.t, record.Log.CrashCount, phase)
}

func (f *watchedFleet) verdictOn(version string) query.RolloutReport {
	report, err := f.leader().Reader().JudgeRollout(watchedGroup, version)
	require.NoError(f.t, err)
	return report
}

func (f *watchedFleet) replace(slot int, version string) {
	f.stop(f.slots[slot])
	f.live(f.someSeconds(5))
	f.launch(slot, version)
	f.live(f.someSeconds(3))
}

func (f *watchedFleet) rollOut(version string) {
	for slot := range f.slots {
		if slot == len(f.slots)/2 {
			f.failOver()
			assert.Equal(f.t, model.VerdictProgressing, f.verdictOn(version).Verdict)
		}
		f.replace(slot, version)
	}
}

func (f *watchedFleet) recreate(version string) {
	f.stop(slices.Clone(f.slots)...)
	f.live(f.someSeconds(20))
	for slot := range f.slots {
		f.launch(slot, version)
	}
}

// replaceWithoutNotice kills each pod. If ids differ, its successor has started a few seconds before.
func (f *watchedFleet) replaceWithoutNotice(version string) {
	for slot, old := range f.slots {
		if !f.newIDs {
			f.kill(old)
		}
		f.launch(slot, version)
		f.live(f.someSeconds(10))
		f.kill(old)
	}
}

// cutOff makes a pod stale, and lets it return before its alarm.
func (f *watchedFleet) cutOff(p *pod) {
	p.cut = true
	f.live(time.Until(p.nextBeat.Add(f.timeout-f.interval)) + f.someSeconds(20))
	p.cut = false
}

// crashAndRollBack deploys a version that crashes in the first slots. Its wait must not pass while the alarm is open.
func (f *watchedFleet) crashAndRollBack(version string, lives time.Duration, slots int) {
	good := f.slots[0].version
	f.lives[version] = lives
	for slot := range slots {
		f.replace(slot, version)
	}
	f.live(3*lives + time.Minute)
	f.failOver()
	for range 12 {
		f.live(5 * time.Second)
		require.True(f.t, f.truth.needsPerson, "seed %d: %s has no alarm", f.seed, version)
		require.Equal(f.t, model.VerdictFailing, f.verdictOn(version).Verdict, "seed %d", f.seed)
	}
	for slot := range slots {
		f.replace(slot, good)
	}
}
