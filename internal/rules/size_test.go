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
			w.rules.ExpirePeer(&w.draft, name, w.now)
			if w.draft.Full() {
				break
			}
		}
		size := 0
		for key, value := range w.draft.Close() {
			size += len(key) + len(value)
		}
		require.Less(t, size, state.MostBytes)
		require.Positive(t, size)
	}
}

// noise is text that no compression makes shorter.
func noise(rnd *rand.Rand, bytes int) string {
	text := make([]byte, bytes)
	for i := range text {
		text[i] = byte('!' + rnd.IntN('~'-'!'))
	}
	return string(text)
}

// A peer with all that it may have is started anew while it drains: old and new subscriptions, labels, an episode that
// is over and all events are one command, behind as many others as an entry takes.
func TestHalfFull_TheLargestCommandFitsBehindTheOthersOfItsEntry(t *testing.T) {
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
	assert.Less(t, w.size, state.MostBytes)
}
