package rules

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/rules/notify"
	"github.com/coordsvc/coordsvc/internal/state"
)

func numbered(prefix string, n int) (names []string) {
	for i := range n {
		names = append(names, fmt.Sprint(prefix, i))
	}
	return names
}

func TestWithhold_StoresRepeatedOrphanEventOnce(t *testing.T) {
	t.Parallel()
	w := sending(t, map[string][]string{"e": {"orphan.*"}})
	_ = w.entry(func(d *state.Draft) error {
		d.PutSilence(&state.Silence{ID: "s", InstanceID: "*", Until: start.Add(time.Hour)})
		return nil
	})
	w.beats(0, "a", 1, "s")
	w.leaves(0, "a", time.Hour)
	for _, claimant := range []string{"b", "c"} {
		w.beats(0, claimant, 0)
		_, err := w.claims(claimant, "s")
		require.NoError(t, err)
		w.leaves(0, claimant, time.Hour)
		require.Contains(t, w.says(), "orphan.detected a [s]")
	}
	assert.Equal(t, 1, w.draft.Withheld.Len())
	require.NoError(t, w.entry(func(d *state.Draft) error {
		return w.rules.Peers().CancelDrain(d, w.peer("a").Name())
	}))
	assert.Zero(t, w.draft.Withheld.Len())
}

func TestByteBudget_LimitsJournalAndWebhookMemory(t *testing.T) {
	t.Parallel()
	w := sending(t, map[string][]string{"e": {"*"}})
	w.rules.Sending.Queue, w.rules.Sending.Log = 1000, 1000
	const size = 50 << 10
	large := model.EventData{Reason: strings.Repeat("x", size)}
	for range 400 {
		w.draft.Open(w.now)
		notify.ForgetEvents(&w.draft, 1000)
		w.draft.Emit(model.EventPeerJoined, large)
		w.draft.Close()
	}
	assert.InDelta(t, 4<<20, w.draft.Usage.Total(model.ResourceEventBytes), 2*size)
	assert.InDelta(t, 4<<20, w.draft.Deliveries.Bytes("e", "dead"), 2*size)
	assert.InDelta(t, 8<<20, w.draft.Deliveries.Bytes("e", "pending"), 2*size, "with what was due when it filled up")
}

func TestForget_BoundsTheSizeOfTheHistory(t *testing.T) {
	t.Parallel()
	w := newWorld(t, start, timeout)
	subs := numbered("s", 1000)
	for range 52 {
		_ = w.entry(func(d *state.Draft) error {
			past := &state.PastEpisode{Group: "g", ID: "a"}
			for _, sub := range subs {
				past.Episode.Orphans = append(past.Episode.Orphans, state.Orphan{ID: d.ID("orp"), Subscription: sub})
			}
			d.PutPast(past)
			d.PutAssignment(&state.Assignment{ID: d.ID("asg"), Subscriptions: subs})
			return nil
		})
	}
	assert.Equal(t, 50, w.draft.Past.Len())
	assert.Equal(t, 50, w.draft.Assignments.Len())
}

func TestLimits_ErrorsNameTheExceededLimit(t *testing.T) {
	t.Parallel()
	w := newWorld(t, start, timeout)
	w.beats(0, "a", 0)
	var refusals []string
	refused := func(_ any, err error) {
		if errors.Is(err, model.ErrLimit) {
			refusals = append(refusals, err.Error())
		}
	}
	for _, sub := range numbered("s", 1001) {
		refused(w.claims("a", sub))
		refused(w.rules.Takeover().Assign(&w.draft, &model.Assignment{Group: "g", TargetInstanceID: "b"}))
	}
	w.rules.MaxPeers = 1
	refused(w.rules.Heartbeat(&w.draft, &model.Heartbeat{Group: "default", InstanceID: "c"}, false, model.Seen{}))
	assert.Equal(t, []string{
		"limit reached: a has 1000 active claims; it must run or release some first",
		"limit reached: b has 1000 open assignments",
		"limit reached: no more workers for the group default: --max-peers is 1, and it has used up its share",
	}, refusals)
}

func TestPropose_PlansOldestOrphansAndCountsTheRest(t *testing.T) {
	t.Parallel()
	w := newWorld(t, start, timeout)
	for _, id := range []string{"z", "a"} {
		w.beats(0, id, 1, numbered(id, 600)...)
		w.leaves(0, id, 0)
	}
	w.beats(0, "survivor", 0)
	p := w.plan()
	require.Len(t, p.Choices, 500)
	assert.Equal(t, "z0", p.Choices[0].Subscription)
	assert.Equal(t, 700, p.Omitted)
}

func TestAssignVacant_SkipsOrphansClaimedMeanwhile(t *testing.T) {
	t.Parallel()
	w := newWorld(t, start, timeout)
	w.beats(0, "a", 1, "s", "u")
	w.beats(0, "b", 0)
	w.leaves(0, "a", 0)
	choices := w.choose(0)
	_, err := w.claims("c", "s")
	require.NoError(t, err)
	_ = w.entry(func(d *state.Draft) error {
		w.rules.Takeover().AssignVacant(d, model.DefaultGroup, choices)
		return nil
	})
	assert.Equal(t, []string{"u"}, w.emitted[0].Data.Subscriptions)
}
