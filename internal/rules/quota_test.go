package rules

import (
	"errors"
	"maps"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/rules/audit"
	"github.com/coordsvc/coordsvc/internal/rules/notify"
	"github.com/coordsvc/coordsvc/internal/rules/quota"
	"github.com/coordsvc/coordsvc/internal/state"
)

// grower gives a group one more of a resource.
type grower func(r *Rules, d *state.Draft, group, id string) error

func growPeers(r *Rules, d *state.Draft, group, id string) error {
	_, err := r.Heartbeat(d, &model.Heartbeat{Group: group, InstanceID: id}, false, model.Seen{Newest: true})
	return err
}

func growElections(r *Rules, d *state.Draft, group, id string) error {
	_, _, err := r.Elections().Acquire(d, model.ElectionKey{Group: group, Name: id}, "a", time.Minute)
	return err
}

func growSilences(r *Rules, d *state.Draft, group, id string) error {
	return notify.BeginSilence(d, r.Quotas, &state.Silence{ID: group + id, Group: group, Until: d.Now.Add(time.Minute)})
}

func growNames(r *Rules, d *state.Draft, group, id string) error {
	edit := model.MemberEdit{Put: []model.Member{{Subscription: id}}}
	_, err := r.Placement().EditMembers(d, group, edit, new(model.MemberCounts))
	return err
}

// fill returns how many a group gets before it is refused.
func (grow grower) fill(t *testing.T, r *Rules, d *state.Draft, group string) (got int) {
	t.Helper()
	for ; got < 5000; got++ {
		d.Open(d.Now)
		if err := grow(r, d, group, strconv.FormatUint(d.Number, 10)); err != nil {
			refusal, is := errors.AsType[*model.QuotaError](err)
			require.True(t, is, err)
			assert.Equal(t, group, refusal.Group)
			break
		}
	}
	return got
}

func emptyService() (*Rules, *state.Draft) {
	return &Rules{Config: model.DefaultConfig()}, &state.Draft{State: state.New(), Now: start}
}

func TestAdmit_RefusesTheLargestGroupAndLeavesRoomAfterEachGreedyOne(t *testing.T) {
	t.Parallel()
	growers := map[string]grower{"peers": growPeers, "elections": growElections, "silences": growSilences}
	for name, grow := range growers {
		r, d := emptyService()
		r.MaxPeers, r.MaxElections = 1000, 1000
		var got []int
		for _, group := range []string{"a", "b", "c", "a"} {
			got = append(got, grow.fill(t, r, d, group))
		}
		assert.Equal(t, []int{1000, 500, 250, 0}, got, name)
	}
}

func TestAdmitMemory_RefusesSmallGroupsOnlyWithoutAReserve(t *testing.T) {
	t.Parallel()
	r, d := emptyService()
	d.Open(start)
	for i := range 20 {
		require.NoError(t, growPeers(r, d, "large", strconv.Itoa(i)))
	}
	require.NoError(t, growPeers(r, d, "small", "a"))
	for fill, want := range map[float64][]string{
		1: {"large", "small", "new"}, 1.001: {"small", "new"}, 1.8: {"small", "new"}, 1.99: {"new"}, 2: nil,
	} {
		r.Memory = func() model.MemoryUse { return model.MemoryUse{Fill: fill} }
		var admitted []string
		for _, group := range []string{"large", "small", "new"} {
			if quota.AdmitMemory(&d.State, &r.Config, group) == nil {
				admitted = append(admitted, group)
			}
		}
		assert.Equal(t, want, admitted, fill)
	}
}

func TestAdmit_AQuotaBindsOnlyItsGroup(t *testing.T) {
	t.Parallel()
	for resource, grow := range map[model.Resource]grower{
		model.ResourcePeers: growPeers, model.ResourceElections: growElections, model.ResourceSilences: growSilences,
		model.ResourceNames: growNames, model.ResourceMemory: growPeers,
	} {
		r, d := emptyService()
		r.Quotas = model.Quotas{{Group: "a", Resource: resource}: 1}
		assert.Equal(t, 1, grow.fill(t, r, d, "a"), resource)
		assert.ErrorContains(t, grow(r, d, "a", "x"), "for the group a: its quota max_"+string(resource))
		assert.NoError(t, errors.Join(grow(r, d, "b", "x"), grow(r, d, "b", "y")), resource)
	}
}

func TestBeginSilence_ReplacesAnEndedOneOutsideTheAudit(t *testing.T) {
	t.Parallel()
	r, d := emptyService()
	grower(growSilences).fill(t, r, d, "noisy")
	d.Open(start.Add(time.Hour))
	notify.EndSilences(d)
	require.NoError(t, audit.Record(d, &model.Author{}, func() error { return growSilences(r, d, "quiet", "a") }))
	assert.Equal(t, 999, d.Usage.Of(model.ResourceSilences, "noisy"))
	assert.Len(t, d.Audited[0].Changes, 1)
}

func TestTrim_BusyGroupsEraseOnlyTheirOwnHistory(t *testing.T) {
	t.Parallel()
	const most = 200
	for resource, history := range map[model.Resource]struct {
		add  func(d *state.Draft, group string)
		trim func(d *state.Draft, most int)
	}{
		model.ResourceEvents: {
			func(d *state.Draft, group string) { d.Emit(model.EventPeerJoined, model.EventData{Group: group}) },
			notify.ForgetEvents,
		},
		model.ResourceAudit: {
			func(d *state.Draft, group string) { d.PutAudit(&state.AuditRecord{Group: group}) }, audit.ForgetOldest,
		},
		model.ResourceRuns: {
			func(d *state.Draft, group string) { d.EndRun(&state.Run{Group: group, Token: d.Number}) },
			func(d *state.Draft, most int) {
				limit := quota.Limit{Resource: model.ResourceRuns, Most: most}
				for cut := range quota.Trim(d, d.Runs.ByAge(), limit) {
					d.ForgetRuns(cut)
				}
			},
		},
	} {
		for _, busyGroups := range []int{1, 20} {
			_, d := emptyService()
			stored := map[string][]byte{}
			for i := range 1000 {
				d.Open(start)
				history.add(d, strconv.Itoa(i%busyGroups))
				if i < 3 { // these share their ledger entries with a busy group
					history.add(d, "quiet")
					history.add(d, "")
				}
				history.trim(d, most)
				maps.Copy(stored, d.Close())
			}
			maps.DeleteFunc(stored, func(_ string, value []byte) bool { return value == nil })
			loaded := state.New()
			require.NoError(t, loaded.Load(stored))
			amounts := maps.Collect(loaded.Usage.Ranked(resource))
			assert.Equal(t, maps.Collect(d.Usage.Ranked(resource)), amounts, resource)
			assert.Equal(t, []int{3, 3}, []int{amounts["quiet"], amounts[""]}, "%s beside %d", resource, busyGroups)
			assert.InDelta(t, most, loaded.Usage.Total(resource), 1, resource)
		}
	}
}

func TestTrim_KeepsABurstAmongManySmallGroups(t *testing.T) {
	t.Parallel()
	_, d := emptyService()
	for i := range 1050 {
		d.Open(start)
		d.Emit(model.EventPeerJoined, model.EventData{Group: strconv.Itoa(min(i, 1000))})
		notify.ForgetEvents(d, 1000)
		d.Close()
	}
	assert.Equal(t, 50, d.Usage.Of(model.ResourceEvents, "1000"))
}

func TestDeclare_CountsAWorkloadsSizeAgainstTheMemoryQuota(t *testing.T) {
	t.Parallel()
	for names, want := range map[string]error{"s-{1..100}": nil, "s-{1..1000}": model.ErrLimit} {
		r, d := emptyService()
		r.Quotas = model.Quotas{{Group: "a", Resource: model.ResourceMemory}: 1 << 20}
		d.Open(start)
		assert.ErrorIs(t, r.Placement().Declare(d, &model.Workload{Group: "a", Subscriptions: []string{names}}), want)
	}
}
