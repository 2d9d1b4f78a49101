package placement

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// The stories that need several subjects, such as a restart after SetCheckpoint, are in package rules.

const ownersToken = 7

var (
	now   = time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)
	first = model.Checkpoint{Value: "1", SteppedAt: now.Add(-time.Minute)}
)

// stepping is a group in which the worker a owns s and u. It has saved first for s, with the sequence 2.
type stepping struct {
	Rules

	d *state.Draft
}

func newStepping(t *testing.T) stepping {
	t.Helper()
	g := stepping{Rules{new(model.DefaultConfig())}, &state.Draft{State: state.New()}}
	g.d.Open(now)
	for _, sub := range []string{"s", "u"} {
		x := &state.Placement{Group: "g", Subscription: sub, Phase: model.PhaseServing}
		x.Ownership = state.Ownership{Owner: state.Process{ID: "a"}, Last: "a", Token: ownersToken}
		g.d.PutPlacement(x.Name(), x)
	}
	require.Empty(t, g.saveAs("a", model.Save{SaveID: saveOf("s", 2), JSON: new("1"), StepAgeSeconds: new(60.0)}))
	return g
}

func saveOf(sub string, sequence int64) model.SaveID {
	return model.SaveID{Subscription: sub, Token: ownersToken, Sequence: sequence}
}

func (g stepping) saveAs(id string, s model.Save) (refused string) {
	who := model.Saver{PeerKey: model.PeerKey{Group: "g", InstanceID: id}}
	return g.SaveCheckpoints(g.d, who, []model.Save{s})[0].Refused
}

func (g stepping) stored() model.Checkpoint { return g.d.Checkpoints.LookUp("g", "s").Checkpoint }

func TestSaveCheckpoints(t *testing.T) {
	t.Parallel()
	largest := `"` + strings.Repeat("x", model.MaxCheckpointBytes-2) + `"`
	for name, c := range map[string]struct {
		id              string
		otherToken      int64
		sequence        int64
		json            string
		refused, stored string
	}{
		"a newer save":   {"a", 0, 3, "2", "", "2"},
		"a late one":     {"a", 0, 1, "2", "", "1"},
		"null":           {"a", 0, 3, " null", "", ""},
		"the largest":    {"a", 0, 3, largest, "", largest},
		"one byte more":  {"a", 0, 3, largest + " ", "a checkpoint may have 1024", "1"},
		"no JSON":        {"a", 0, 3, "abc", "is not JSON", "1"},
		"no sequence":    {"a", 0, 0, "2", "at least 1", "1"},
		"another worker": {"b", 0, 3, "2", "newer owner", "1"},
		"another token":  {"a", 1, 3, "2", "newer owner", "1"},
	} {
		g := newStepping(t)
		save := model.Save{SaveID: saveOf("s", c.sequence), JSON: &c.json}
		save.Token += c.otherToken
		refused := g.saveAs(c.id, save)
		assert.Contains(t, refused, c.refused, name)
		assert.Equal(t, c.refused == "", refused == "", name)
		assert.Equal(t, model.Checkpoint{Value: c.stored, SteppedAt: first.SteppedAt}, g.stored(), name)
	}
}

func TestSaveCheckpoints_KeepsTheValueIfOnlyTheScheduleChanges(t *testing.T) {
	t.Parallel()
	for age, want := range map[float64]time.Duration{1.5: 1500 * time.Millisecond, -1: 0, 1e300: longestLength} {
		g := newStepping(t)
		require.Empty(t, g.saveAs("a", model.Save{SaveID: saveOf("s", 3), StepAgeSeconds: &age}))
		assert.Equal(t, model.Checkpoint{Value: first.Value, SteppedAt: now.Add(-want)}, g.stored(), age)
	}
}

func TestSaveCheckpoints_RefusesATokenFromBeforeARestore(t *testing.T) {
	t.Parallel()
	g := newStepping(t)
	g.d.PutFleet("g", &state.Fleet{Group: "g", VoidTokens: ownersToken})
	assert.Contains(t, g.saveAs("a", model.Save{SaveID: saveOf("s", 3), JSON: new("2")}), "newer owner or token")
	assert.Equal(t, first, g.stored())
}

func TestSaveCheckpoints_RefusesOnlyANewNameAtTheQuota(t *testing.T) {
	t.Parallel()
	g := newStepping(t)
	g.Quotas = model.Quotas{{Group: "g", Resource: model.ResourceCheckpoints}: 1}
	assert.Contains(t, g.saveAs("a", model.Save{SaveID: saveOf("u", 1), JSON: new("2")}), "max_checkpoints is 1")
	assert.Empty(t, g.saveAs("a", model.Save{SaveID: saveOf("s", 3), JSON: new("2")}))
}

func TestSetCheckpoint_KeepsTheSchedule(t *testing.T) {
	t.Parallel()
	for _, value := range []string{"5", ""} {
		g := newStepping(t)
		require.NoError(t, g.SetCheckpoint(g.d, model.SubscriptionKey{Group: "g", Subscription: "s"}, value))
		assert.Equal(t, model.Checkpoint{Value: value, SteppedAt: first.SteppedAt}, g.stored())
	}
}
