package state

import (
	"encoding/json"
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/model"
)

func loaded(t *testing.T, key, record string) *State {
	t.Helper()
	s := New()
	require.NoError(t, s.Load(map[string][]byte{key: []byte(record)}))
	return &s
}

func TestLoad_ShortensOnlyImpossibleDrains(t *testing.T) {
	t.Parallel()
	for stored, want := range map[string]string{
		"2027-01-01": "2027-01-01", "2099-01-01": "2026-01-02", "2600-01-01": "2026-01-02",
	} {
		s := loaded(t, "peer/g/w", fmt.Sprintf(`{"group": "g", "id": "w", "status": "draining",
			"drain": {"received_at": "2026-01-01T00:00:00Z", "deadline": %q, "expected_completion_at": %[1]q},
			"episode": {"cause": "draining", "deadline": %[1]q}}`, stored+"T00:00:00Z"))
		p := s.Peers.Get(Name("g", "w"))
		assert.Equal(t, want, p.Drain.Deadline.Format(time.DateOnly))
		assert.Equal(t, p.Drain.Deadline, p.Episode.Deadline)
		assert.Equal(t, stored, p.Drain.ExpectedCompletionAt.Format(time.DateOnly), "that is the worker's own word")
	}
}

func TestPlacement_AfterLoad(t *testing.T) {
	t.Parallel()
	since := time.Unix(5000, 0)
	load := func(phase model.Phase, change func(*Placement)) *Placement {
		x := &Placement{Since: since}
		x.Phase = phase
		change(x)
		x.afterLoad()
		return x
	}
	owned := func(x *Placement) { x.Owner.ID, x.Next = "a", "b" }

	serving := load(model.PhaseServing, owned)
	assert.Equal(t, RunState{GrantedAt: since, ReadyAt: since}, serving.Run)
	assert.Empty(t, serving.Next, "no worker prepares it")

	stopping := load(model.PhaseStopping, owned)
	assert.Equal(t, RunState{GrantedAt: since, End: model.RunMoved}, stopping.Run)
	assert.Equal(t, "b", stopping.Next)

	resting := load(model.PhaseFree, func(x *Placement) { x.Resting = true })
	assert.Equal(t, since.Add(resting.QuarantineLength()), resting.NotBefore)
	assert.Zero(t, resting.Run)
}

func TestLoad_GivesAWorkloadTheDefaultsOfTheSettingsThatItLacks(t *testing.T) {
	t.Parallel()
	want := model.DefaultWorkload("g")
	want.AlertAfter = 7
	for _, more := range []string{"", `, "of_a_newer_version": 1`} {
		s := loaded(t, "secret/workload/g", `{"group": "g", "alert_after_ns": 7`+more+`}`)
		assert.Equal(t, want, s.Workloads.Of("g"))
	}
}

// A setting with a default must not have omitempty, or its zero would come back as that default.
func TestLoad_KeepsTheZeroOfEachSetting(t *testing.T) {
	t.Parallel()
	zeros := model.Workload{Group: "g"}
	stored, err := json.Marshal(Workload{Workload: zeros})
	require.NoError(t, err)
	assert.Equal(t, zeros, loaded(t, "secret/workload/g", string(stored)).Workloads.Of("g"))
}

func TestAlarmKey_ReadsTheKeysOfEarlierFormatsAsInheritedIncidents(t *testing.T) {
	t.Parallel()
	const plain = `{"alarm":"subscription.understaffed","group":"g"}`
	key := AlarmKey{InheritedIncident(model.EventSubscriptionUnderstaffed, "g"), "g"}
	written, err := json.Marshal(key)
	require.NoError(t, err)
	for _, stored := range []string{plain, `{"alarm":"","group":"","later":` + plain + `}`, string(written)} {
		var got AlarmKey
		require.NoError(t, json.Unmarshal([]byte(stored), &got))
		assert.Equal(t, key, got, stored)
	}
	assert.Equal(t, model.EventSubscriptionUnderstaffed, InheritedKind(key.Incident))
	assert.Empty(t, InheritedKind("inc_4n0q7c2m9hvd"))
}

func TestJob_AfterLoad_KeepsTheLastRunOfFormat8(t *testing.T) {
	t.Parallel()
	const last = `"last": {"id": "a", "ended_at": "2027-01-02T00:00:00Z"}`
	for stored, want := range map[string]struct {
		result JobResult
		open   int
	}{
		`"succeeded_at": "2027-01-02T00:00:00Z"`:                      {JobRunSucceeded, 0},
		`"succeeded_at": "2027-01-01T00:00:00Z", "trouble": "failed"`: {JobRunFailed, 1},
		`"trouble": "lost"`:                      {JobRunLost, 1},
		`"dismissed_at": "2027-01-03T00:00:00Z"`: {JobRunFailed, 0},
	} {
		var job Job
		require.NoError(t, json.Unmarshal([]byte("{"+last+", "+stored+"}"), &job))
		job.afterLoad()
		assert.Equal(t, "a", job.Last().ID, stored)
		assert.Equal(t, want.result, job.Last().Result, stored)
		assert.Len(t, job.OpenFailures(), want.open, stored)
	}
}

func TestLoad_RepairsWhatEarlyReleasesLeftOfPlacedWork(t *testing.T) {
	t.Parallel()
	const ended = `"began_at": "2026-01-01T00:00:00Z", "ended_at": "2026-01-02T00:00:00Z", "end": "complete"`
	d := &Draft{State: New()}
	require.NoError(t, d.Load(map[string][]byte{
		"secret/rollout/g/x":     []byte(`{"group": "g", "number": 7, "version": "2", ` + ended + `}`),
		"secret/rollout-log/g/x": []byte(`{"group": "g", "number": 3}`),
		"secret/checkpoint/g/before": []byte(`{"group": "g", "saved_by": "a", "saved_at": "2026-01-01T12:00:00Z",
			"token": 2, "step": {"token": 1}}`),
		"secret/checkpoint/g/after": []byte(`{"group": "g", "saved_by": "a", "saved_at": "2026-01-03T00:00:00Z",
			"token": 2, "step": {"token": 2}}`),
		"secret/checkpoint-alarm/g/gone/subscription.unsaved": []byte(`{"group": "g", "subscription": "gone",
			"kind": "subscription.unsaved", "raised": true}`),
	}))
	d.Open(time.Unix(5000, 0))
	d.SaveMigrated()

	before, after := d.Checkpoints.LookUp("g", "before"), d.Checkpoints.LookUp("g", "after")
	assert.Zero(t, before.Rollout)
	assert.EqualValues(t, 7, after.Rollout, "the new version has saved it")
	assert.Nil(t, before.Step(), "a later save has left it behind")
	assert.NotNil(t, after.Step())
	assert.Zero(t, d.RolloutLogs.Len())
	assert.Equal(t, "retired", d.CheckpointAlarms.Of(Name("g", "gone"), model.EventSubscriptionUnsaved).End)
}

func TestLoad_DatesTheRunsOfAWorkerThatLacksTheirStarts(t *testing.T) {
	t.Parallel()
	s := loaded(t, "peer/g/w", `{"group": "g", "id": "w", "status": "healthy", "reported": ["s"], "serves": ["s"],
		"first_seen": "2026-01-01T00:00:00Z", "started_at": "2026-01-02T00:00:00Z"}`)
	assert.Equal(t, "2026-01-02", s.Peers.LookUp("g", "w").RunStartOf("s").Format(time.DateOnly))
}
