package rules

import (
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

func TestForget_RemovesDepartedPeersEarlyWhileMemoryIsShort(t *testing.T) {
	t.Parallel()
	for _, memory := range []float64{1, 1.01} {
		for age, kept := range map[time.Duration]bool{minRetention: true, minRetention + 1: memory == 1} {
			c := newCrew(t)
			c.join("a", "s")
			c.finish("a")
			c.rules.Memory = func() model.MemoryUse { return model.MemoryUse{Fill: memory} }
			c.wait(age)
			assert.Equal(t, kept, c.peer("a") != nil, "%v after %v", memory, age)
		}
	}
}

func TestRoomToDeclare_RefusesOnlyMoreNamesWhileMemoryIsShort(t *testing.T) {
	t.Parallel()
	workload := func(names string) func(*Rules, *state.Draft) error {
		w := model.DefaultWorkload(model.DefaultGroup)
		w.Subscriptions = []string{names}
		return func(r *Rules, d *state.Draft) error { return r.Placement().Declare(d, &w) }
	}
	member := func(name, config string) func(*Rules, *state.Draft) error {
		e := model.MemberEdit{Put: []model.Member{{Subscription: name, Config: config}}}
		return func(r *Rules, d *state.Draft) error {
			_, err := r.Placement().EditMembers(d, model.DefaultGroup, e, new(model.MemberCounts))
			return err
		}
	}
	for name, tc := range map[string]struct {
		change func(*Rules, *state.Draft) error
		want   error
	}{
		"a larger workload":  {workload("s-{1..3}"), model.ErrLimit},
		"as many names":      {workload("t-{1..2}"), nil},
		"a smaller workload": {workload("s-1"), nil},
		"a new member":       {member("b", ""), model.ErrLimit},
		"a new config":       {member("a", "1"), nil},
	} {
		c := newCrew(t)
		apply := func(change func(*Rules, *state.Draft) error) error {
			return c.entry(func(d *state.Draft) error { return change(c.rules, d) })
		}
		require.NoError(t, apply(workload("s-{1..2}")))
		require.NoError(t, apply(member("a", "")))
		c.rules.Memory = func() model.MemoryUse { return model.MemoryUse{Fill: 1.01} }
		assert.ErrorIs(t, apply(tc.change), tc.want, name)
	}
}

func TestForget_RemovesTheLargestGroupsOrphansOnlyIfHalfTheReserveIsGone(t *testing.T) {
	t.Parallel()
	for fill, left := range map[float64]int{1.5: 5, 1.51: 3} {
		r, d := emptyService()
		d.Open(start)
		for i, group := range []string{"quiet", "noisy", "noisy", "noisy", "noisy", "noisy"} {
			hb := &model.Heartbeat{Group: group, InstanceID: strconv.Itoa(i), Subscriptions: []string{strconv.Itoa(i)}}
			_, err := r.Heartbeat(d, hb, false, model.Seen{Newest: true})
			require.NoError(t, err)
			r.Peers().ExpirePeer(d, state.Name(group, hb.InstanceID), start)
		}
		r.Memory = func() model.MemoryUse { return model.MemoryUse{Fill: fill - 0.006*float64(6-d.Peers.Len())} }
		r.Peers().ForgetDeparted(d)
		assert.Equal(t, []int{1, left}, []int{d.Peers.Orphaned("quiet"), d.Peers.Orphaned("noisy")}, fill)
	}
}

func TestAdmit_AReplacementTakesThePlaceOfACrashedWorker(t *testing.T) {
	t.Parallel()
	r, d := emptyService()
	r.Quotas = model.Quotas{{Group: "g", Resource: model.ResourcePeers}: 1}
	join := func(id string, runs ...string) error {
		d.Open(start)
		hb := &model.Heartbeat{Group: "g", InstanceID: id, CanServe: []string{"s"}, Subscriptions: runs}
		_, err := r.Heartbeat(d, hb, false, model.Seen{Newest: true})
		return err
	}
	require.NoError(t, join("old", "s"))
	require.ErrorIs(t, join("new"), model.ErrLimit)
	r.Peers().ExpirePeer(d, state.Name("g", "old"), start)
	require.Equal(t, 1, d.Peers.Orphaned("g"))

	r.Memory = func() model.MemoryUse { return model.MemoryUse{Fill: 2} }
	r.Peers().ForgetDeparted(d)
	require.Equal(t, 1, d.Peers.Len(), "it may only be late")
	require.NoError(t, join("new", "s"), "without memory")
	r.Peers().ExpirePeer(d, state.Name("g", "new"), start)
	r.Memory = nil
	require.NoError(t, join("next"), "at the quota")
	assert.Equal(t, 1, d.Peers.Len())
}

func TestForget_GivesAPeerWithSeveralHeartbeatsAMinuteToReturn(t *testing.T) {
	t.Parallel()
	for beyondHalf, kept := range map[time.Duration]bool{0: false, 1: true} {
		r, d := emptyService()
		d.Open(start)
		for _, id := range []string{"a", "kept for its alarm"} {
			hb := &model.Heartbeat{Group: "g", InstanceID: id, Subscriptions: []string{id}}
			_, err := r.Heartbeat(d, hb, false, model.Seen{Newest: true})
			require.NoError(t, err)
		}
		d.Open(start.Add(time.Minute))
		r.Peers().ExpirePeer(d, state.Name("g", "kept for its alarm"), start)
		d.Open(start.Add(time.Hour))
		r.Peers().ExpirePeer(d, state.Name("g", "a"), start.Add(r.Timeout(d, "g")/2+beyondHalf))
		r.Memory = func() model.MemoryUse { return model.MemoryUse{Fill: 2} }
		r.Peers().ForgetDeparted(d)
		assert.Equal(t, kept, d.Peers.LookUp("g", "a") != nil)
	}
}
