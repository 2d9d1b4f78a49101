package quota

import (
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// withCheckpoints gives each group so many checkpoints.
func withCheckpoints(amounts map[string]int) *state.Draft {
	d := &state.Draft{State: state.New()}
	d.Open(time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC))
	for group, amount := range amounts {
		for i := range amount {
			d.PutCheckpoint(state.Name(group, strconv.Itoa(i)), &state.Checkpoint{Group: group})
		}
	}
	return d
}

func TestAdmit(t *testing.T) {
	t.Parallel()
	limit := Limit{Resource: model.ResourceCheckpoints, Most: 10, Setting: "--most"}
	for name, c := range map[string]struct {
		own, others, quota, more int
		refusal                  string
	}{
		"up to the quota":               {own: 2, quota: 5, more: 3},
		"one request beyond the quota":  {own: 2, quota: 5, more: 4, refusal: "its quota max_checkpoints is 5"},
		"no more above a lowered quota": {own: 8, quota: 5, more: 0},
		"fewer above a lowered quota":   {own: 8, quota: 5, more: -1},
		"up to the limit":               {own: 6, others: 1, more: 3},
		"the largest beyond the limit":  {own: 6, others: 1, more: 4, refusal: "--most is 10"},
		"a quota above the limit":       {own: 10, quota: 50, more: 1, refusal: "--most is 10"},
		"a small group in the reserve":  {own: 2, others: 10, more: 6},
		"beyond what is left of it":     {own: 2, others: 10, more: 7, refusal: "used up its share"},
	} {
		d := withCheckpoints(map[string]int{"own": c.own, "other": c.others})
		quotas := model.Quotas{}
		if c.quota > 0 {
			quotas[model.UsageKey{Group: "own", Resource: limit.Resource}] = c.quota
		}
		if err := limit.Admit(&d.State, quotas, "own", c.more); c.refusal == "" {
			assert.NoError(t, err, name)
		} else {
			assert.ErrorContains(t, err, c.refusal, name)
		}
	}
}

func TestAdmitBytes_CountsACheckpointsValueUntilItIsDeleted(t *testing.T) {
	t.Parallel()
	config := model.DefaultConfig()
	config.Quotas = model.Quotas{{Group: "g", Resource: model.ResourceMemory}: 2000}
	d := withCheckpoints(nil)
	large := &state.Checkpoint{Group: "g", Checkpoint: model.Checkpoint{Value: strings.Repeat("1", 1000)}}
	d.PutCheckpoint(state.Name("g", "s"), large)
	assert.ErrorIs(t, AdmitBytes(&d.State, &config, "g", 1000), model.ErrLimit)
	d.PutCheckpoint(state.Name("g", "s"), nil)
	assert.NoError(t, AdmitBytes(&d.State, &config, "g", 2000))
	assert.ErrorIs(t, AdmitBytes(&d.State, &config, "g", 2001), model.ErrLimit)
}

func TestMakeRoom_HidesTheAuthorOnlyDuringTheDeletion(t *testing.T) {
	t.Parallel()
	d := withCheckpoints(nil)
	d.Actor = "operator"
	d.OnPut = func(_, _ any) {}
	account := model.UsageKey{Group: "g", Resource: model.ResourceSilences}
	MakeRoom(d, account, func() {
		assert.Empty(t, d.Actor)
		assert.Nil(t, d.OnPut)
	})
	assert.Equal(t, "operator", d.Actor)
	assert.NotNil(t, d.OnPut)
	assert.Equal(t, []model.UsageKey{account}, d.Trimmed)
}

func TestLevel_TrimsTheLargestFirst(t *testing.T) {
	t.Parallel()
	for want, amounts := range map[int][]int{100: {60, 40}, 99: {500, 1, 0}, 45: {10, 80, 500}} {
		assert.Equal(t, want, FairShare(amounts, 100), amounts)
	}
}
