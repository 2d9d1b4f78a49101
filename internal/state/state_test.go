package state

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/model"
)

func TestLoad_RestoresStoredRecords(t *testing.T) {
	t.Parallel()
	stored := map[string][]byte{}
	d := Draft{State: New(), Epoch: 7}
	many := make([]string, 1000)
	for i := range many {
		many[i] = fmt.Sprintf("a subscription with a name %d", i)
	}
	for _, subs := range [][]string{{"one"}, many} {
		d.Open(time.Unix(1_700_000_000, 0))
		d.Emit(model.EventPeerJoined, model.EventData{
			Group: "orders", InstanceID: "w1", Subscriptions: subs,
		})
		d.Emit(model.EventPeerStale, model.EventData{Group: "orders", InstanceID: "w2"})
		maps.Copy(stored, d.Close())
	}
	loaded := New()
	require.NoError(t, loaded.Load(maps.Clone(stored)))
	assert.Equal(t, 4, loaded.Usage.Total(model.ResourceEvents))
	for name, emitted := range d.Events.All() {
		assert.Equal(t, emitted, loaded.Events.Get(name))
	}
	assert.Less(t, len(stored["event/"+SortableUint(2)]), 10_000, "large records are compressed")
	require.ErrorContains(t, loaded.Load(map[string][]byte{"later/x": []byte("{}")}), "newer than this one")
	require.ErrorContains(t, loaded.Load(map[string][]byte{"event/1": []byte("{")}), "event/1")
}

func TestClose_EmptyEntryUsesNoNumber(t *testing.T) {
	t.Parallel()
	d := Draft{State: New()}
	d.Number = 5
	d.Open(time.Time{})
	assert.Empty(t, d.Close())
	assert.EqualValues(t, 5, d.Number)
}

func TestOrphans_MergesCurrentAndPastNewestFirst(t *testing.T) {
	t.Parallel()
	d := Draft{State: New()}
	episode := func(resolved bool) *Episode {
		a := &Episode{}
		for range 2 {
			o := Orphan{ID: d.ID("orp"), State: model.OrphanOpen}
			if resolved {
				o.State = model.OrphanResolved
			}
			a.Orphans = append(a.Orphans, o)
		}
		return a
	}
	for number := range 12 { // ids of one and of two digits
		d.Open(time.Time{})
		if number%2 == 0 {
			d.PutPast(&PastEpisode{ID: "past", Episode: *episode(true)})
		} else {
			d.PutPeer(&Peer{Group: "g", ID: strconv.Itoa(number), Episode: episode(number%4 == 1)})
		}
		d.Close()
	}
	ids := func(from string, states ...model.OrphanState) (ids []string) {
		for _, o := range d.Orphans("", func(o OrphanRef) bool { return slices.Contains(states, o.State) }).From(from) {
			ids = append(ids, o.ID)
			found, is := d.Orphan(o.ID)
			assert.True(t, is)
			assert.Equal(t, o, found)
		}
		return ids
	}
	assert.Equal(t, []string{"orp_12_1", "orp_12_2", "orp_8_1", "orp_8_2", "orp_4_1", "orp_4_2"},
		ids("", model.OrphanOpen))
	all := ids("", model.OrphanOpen, model.OrphanResolved)
	assert.Len(t, all, 24)
	assert.Equal(t, []string{"orp_12_1", "orp_12_2", "orp_11_1"}, all[:3])
	assert.Equal(t, []string{"orp_1_1", "orp_1_2"}, ids(SortKey("orp_1_1"), model.OrphanResolved))
	for _, unknown := range []string{"", "orp_13_1", "orp_1_3", "orp_1", "orp_x_y", "orp_-1_1"} {
		_, is := d.Orphan(unknown)
		assert.False(t, is, unknown)
	}
}

func TestDirtyOrphans_YieldsEachPeerOnce(t *testing.T) {
	t.Parallel()
	d := Draft{State: New()}
	d.Open(time.Time{})
	p := Peer{Group: "g", ID: "a", Status: model.StatusStale, Episode: new(Episode)}
	for i := range 10 {
		on := strconv.Itoa(i)
		p.Episode.Orphans = append(p.Episode.Orphans, Orphan{ID: "orp_1_" + on, Subscription: on})
	}
	d.PutPeer(&p)
	assert.Equal(t, []string{p.Name()}, slices.Sorted(maps.Keys(maps.Collect(d.DirtyOrphans()))))
}

func TestTry_UndoesARefusedChange(t *testing.T) {
	t.Parallel()
	d := Draft{State: New()}
	d.Open(time.Time{})
	kept := &Assignment{ID: "a", State: model.AssignmentPending}
	d.PutAssignment(kept)
	writes, bytes, effects := maps.Clone(d.entry.Writes()), d.entry.Bytes(), d.sideEffects
	require.Error(t, d.Try(func(d *Draft) error {
		d.Emit(model.EventAssignmentCreated, model.EventData{})
		d.PutAssignment(&Assignment{ID: "a", Group: "changed", State: model.AssignmentPending})
		d.PutAssignment(&Assignment{ID: "b", State: model.AssignmentPending})
		d.Silenced++
		return errors.New("refused")
	}))
	assert.Equal(t, []*Assignment{kept}, slices.Collect(maps.Values(maps.Collect(d.Assignments.All()))))
	assert.Equal(t, writes, d.entry.Writes())
	assert.Equal(t, bytes, d.entry.Bytes())
	assert.Equal(t, effects, d.sideEffects)
}
