package rules

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/rules/peers"
	"github.com/coordsvc/coordsvc/internal/rules/takeover"
	"github.com/coordsvc/coordsvc/internal/state"
)

func (w *world) plan() (p *state.Plan) {
	w.t.Helper()
	require.NoError(w.t, w.entry(func(d *state.Draft) error {
		p = takeover.StorePlan(d, w.rules.Takeover().ProposePlan(&d.State, d.Now, model.DefaultGroup,
			model.StrategyLeastLoaded))
		return nil
	}))
	return p
}

func (w *world) choose(after time.Duration) []model.Choice {
	return w.rules.Takeover().ChooseVacant(&w.draft.State, w.now, model.DefaultGroup, model.StrategyLeastLoaded,
		after)
}

func (w *world) apply(id string) (p *state.Plan, err error) {
	w.t.Helper()
	err = w.entry(func(d *state.Draft) (refused error) {
		p, refused = w.rules.Takeover().ApplyPlan(d, id, takeover.CurrentBasis(&d.State, id))
		return refused
	})
	return p, err
}

func TestPlan_AssignsEveryUnclaimedOrphan(t *testing.T) {
	t.Parallel()
	w := newWorld(t, start, timeout)
	const targets = 150 // more than one entry holds
	var subs []string
	for i := range targets {
		w.beats(0, fmt.Sprintf("w%03d", i), 0)
		subs = append(subs, fmt.Sprintf("s%03d", i))
	}
	w.beats(0, "old", 1, append(subs, "claimed", "served")...)
	w.beats(0, "other", 1, "served")
	w.leaves(0, "old", 0)
	_, err := w.claims("w000", "claimed")
	require.NoError(t, err)

	p := w.plan()
	require.Len(t, p.Choices, targets)
	for i, c := range p.Choices {
		assert.Equal(t, subs[i], c.Subscription)
		assert.Equal(t, fmt.Sprintf("w%03d", i), c.TargetInstanceID)
	}
	assert.Zero(t, w.draft.Assignments.Len(), "a proposal assigns nothing")
	applied, err := w.apply(p.ID)
	require.NoError(t, err)
	require.Len(t, applied.AssignmentIDs, targets)
	w.tick()
	w.tick()
	for i, id := range applied.AssignmentIDs {
		require.NotNil(t, w.draft.Assignments.Get(id), i)
		assert.Equal(t, subs[i:i+1], w.draft.Assignments.Get(id).Subscriptions)
	}
	again, err := w.apply(p.ID)
	require.NoError(t, err)
	assert.Equal(t, applied.AssignmentIDs, again.AssignmentIDs)
	assert.Empty(t, w.plan().Choices, "all is assigned")
}

func TestApply_RejectsAnOutdatedPlan(t *testing.T) {
	t.Parallel()
	for what, change := range map[string]func(w *world){
		"could be applied until": func(w *world) { w.at(start.Add(planTTL)) },
		`subscription "s"`:       func(w *world) { _, _ = w.claims("new", "s") },
		`worker "new"`:           func(w *world) { w.leaves(0, "new", time.Hour) },
		"workers joined or left": func(w *world) { w.beats(0, "newer", 0) },
	} {
		w := newWorld(t, start, time.Hour)
		w.beats(0, "old", 1, "s")
		w.beats(0, "new", 0)
		w.leaves(0, "old", 0)
		p := w.plan()
		require.Len(t, p.Choices, 1)
		change(w)
		_, err := w.apply(p.ID)
		require.ErrorIs(t, err, model.ErrPlanChanged)
		assert.ErrorContains(t, err, what)
	}
}

func TestAssignVacant_AssignsUnclaimedOrphansAfterTheDelay(t *testing.T) {
	t.Parallel()
	w := newWorld(t, start, time.Hour)
	w.beats(0, "old", 1, "s")
	w.beats(0, "new", 0)
	w.leaves(0, "old", 0)
	look := func(after time.Duration) int {
		w.at(start.Add(after))
		require.NoError(t, w.entry(func(d *state.Draft) error {
			w.rules.Takeover().AssignVacant(d, model.DefaultGroup, w.choose(10*time.Second))
			return nil
		}))
		return w.draft.Assignments.Len()
	}
	assert.Equal(t, 0, look(10*time.Second-1))
	assert.Equal(t, 1, look(10*time.Second))
	assert.Equal(t, 1, look(11*time.Second), "once")
}

func TestCandidates_ExcludesPeersStuckOrAskedToDrain(t *testing.T) {
	t.Parallel()
	w := newWorld(t, start, time.Hour)
	for _, id := range []string{"able", "stuck", "asked"} {
		w.beats(0, id, 0)
	}
	require.NoError(t, w.entry(func(d *state.Draft) error {
		peers.MarkStuck(d, w.peer("stuck").Name(), 1, 1, start)
		_, _, err := w.rules.Peers().RequestDirective(d,
			model.DirectiveKey{PeerKey: w.peer("asked").Key(), Type: model.DirectiveDrain}, "")
		return err
	}))
	assert.Equal(t, []model.Candidate{{InstanceID: "able"}},
		takeover.Candidates(&w.draft.State, model.DefaultGroup))
}

func TestAssignVacant_RetriesIfTheTargetLeavesOrNeverStarts(t *testing.T) {
	t.Parallel()
	w := newWorld(t, start, timeout)
	assign := func() []string {
		_ = w.entry(func(d *state.Draft) error {
			w.rules.Takeover().AssignVacant(d, model.DefaultGroup, w.choose(0))
			return nil
		})
		return w.says()
	}
	w.beats(0, "a", 1, "s")
	w.beats(0, "b", 0)
	w.beats(0, "c", 0)
	w.leaves(0, "a", 0)
	assert.Equal(t, []string{"assignment.created b"}, assign())
	w.leaves(0, "b", time.Minute)
	assert.Equal(t, []string{"peer.draining b", "assignment.expired b"}, w.says())
	require.Equal(t, []string{"assignment.created c"}, assign())
	require.NoError(t, w.entry(func(d *state.Draft) error {
		_, err := takeover.Acknowledge(d, w.emitted[0].Data.AssignmentID)
		return err
	}))
	w.beats(timeout-1, "c", 0)
	assert.Empty(t, assign())
	w.beats(timeout, "c", 0)
	assert.Equal(t, []string{"assignment.created c"}, assign())
}

func TestPlan_AvoidsThePeerThatDroppedTheSubscription(t *testing.T) {
	t.Parallel()
	for _, strategy := range model.Strategies() {
		w := newWorld(t, start, timeout)
		w.beats(0, "a", 1, "s")
		w.beats(0, "a", 1)
		for _, id := range []string{"a", "b"} {
			w.beats(timeout, id, 1, "of "+id)
			_ = w.entry(func(d *state.Draft) error {
				p := w.rules.Takeover().ProposePlan(&d.State, d.Now, model.DefaultGroup, strategy)
				assert.Equal(t, id, p.Choices[0].TargetInstanceID)
				return nil
			})
		}
	}
}

func TestPropose_SkipsAssignedOrphans(t *testing.T) {
	w := newWorld(t, start, time.Hour)
	w.beats(0, "new", 0)
	for i := range 1000 {
		w.beats(0, fmt.Sprint("old", i), 1, fmt.Sprint("s", i))
		w.leaves(0, fmt.Sprint("old", i), 0)
	}
	for range 2 {
		_, err := w.apply(w.plan().ID)
		require.NoError(t, err)
	}
	assert.Less(t, testing.AllocsPerRun(5, func() { assert.Empty(t, w.choose(0)) }), 100.0)
	w.status(time.Minute, "new")
	assert.Len(t, w.choose(0), maxPlanned, "the assignments have expired")
}
