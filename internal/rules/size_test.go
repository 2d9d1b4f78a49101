package rules

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

func TestPutPeer_TheLargestPeersFitIntoTheirEntries(t *testing.T) {
	t.Parallel()
	w := newWorld(t, start, timeout)
	limits := model.DefaultLimits()
	subs := make([]string, limits.Subscriptions)
	for i := range subs {
		subs[i] = fmt.Sprintf("%0*d", limits.SubscriptionsBytes/limits.Subscriptions, i*7919)
	}
	for i := range 5 {
		w.beats(0, fmt.Sprint("w", i), 1, subs...)
	}
	w.at(start.Add(timeout + 1))
	for w.draft.Peers.Count(model.StatusStale) < 5 {
		w.draft.Open(w.now)
		for name := range w.presence.PopExpired() {
			w.rules.Peers().ExpirePeer(&w.draft, name, w.now)
			if w.draft.Full() {
				break
			}
		}
		size := 0
		for key, value := range w.draft.Close() {
			size += len(key) + len(value)
		}
		require.Less(t, size, state.MaxBytes)
		require.Positive(t, size)
	}
}

// noise returns text that cannot be compressed.
func noise(rnd *rand.Rand, bytes int) string {
	text := make([]byte, bytes)
	for i := range text {
		text[i] = byte('!' + rnd.IntN('~'-'!'))
	}
	return string(text)
}

// The largest command is the restart of a draining peer that is at every limit. It writes the old and the new
// subscriptions, the labels, the ended episode and all events, after a full share of other commands.
func TestHalfFull_LeavesRoomForTheLargestCommand(t *testing.T) {
	t.Parallel()
	rnd, limits := rand.New(rand.NewPCG(1, 0)), model.DefaultLimits()
	w := newWorld(t, start, timeout)
	largest := func(incarnation string) *model.Heartbeat {
		hb := &model.Heartbeat{
			Group: model.DefaultGroup, InstanceID: "a", Incarnation: incarnation, InFlightCount: 1,
			Labels: map[string]string{},
		}
		for range limits.Subscriptions {
			hb.Subscriptions = append(hb.Subscriptions, noise(rnd, limits.SubscriptionsBytes/limits.Subscriptions))
		}
		for range limits.Labels {
			hb.Labels[noise(rnd, limits.LabelKeyBytes)] = noise(rnd, limits.LabelValueBytes)
		}
		return hb
	}
	w.beat(largest("one"))
	metadata, err := json.Marshal(map[string]string{"": noise(rnd, limits.MetadataBytes*9/10)})
	require.NoError(t, err)
	w.announce(&model.Shutdown{
		Group: model.DefaultGroup, InstanceID: "a", Incarnation: "one", Intent: model.IntentGraceful,
		DrainTimeout: time.Second, HasDrainTimeout: true, Metadata: metadata,
	})
	w.at(start.Add(2 * time.Second))
	require.NoError(t, w.entry(func(d *state.Draft) error {
		for i := 0; !d.HalfFull(); i++ {
			_, err := w.rules.Heartbeat(d, &model.Heartbeat{
				Group: model.DefaultGroup, InstanceID: fmt.Sprint("b", i),
				Subscriptions: []string{noise(rnd, 200)},
			}, false, model.Seen{Newest: true})
			require.NoError(t, err)
		}
		outcome, err := w.rules.Heartbeat(d, largest("two"), false, model.Seen{Newest: true})
		require.Equal(t, model.OutcomeRejoined, outcome)
		return err
	}))
	assert.Less(t, w.size, state.MaxBytes)
}
