package rules

import (
	"bytes"
	"encoding/json"
	"maps"
	"os"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/bus"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/model/wire"
	"github.com/coordsvc/coordsvc/internal/monitor/presence"
	"github.com/coordsvc/coordsvc/internal/rules/peers"
	"github.com/coordsvc/coordsvc/internal/state"
)

// world runs the rules without a store. Each input makes one entry.
type world struct {
	t        testing.TB
	rules    *Rules
	presence *presence.Presence
	draft    state.Draft
	now      time.Time
	emitted  []model.Event // by the newest entry
	size     int           // of the newest entry, in bytes
	// entries also counts those that store nothing.
	entries int
}

func newWorld(t testing.TB, start time.Time, timeout time.Duration) *world {
	t.Helper()
	w := &world{t: t, rules: &Rules{Config: model.DefaultConfig()}, now: start}
	w.rules.AssignmentTTL, w.rules.DirectiveTTL = time.Minute, time.Minute
	w.presence = presence.New(func() time.Time { return w.now })
	w.rules.Default.HeartbeatTimeout = timeout
	w.draft = state.Draft{State: state.New(), Epoch: 1}
	w.presence.Tick(start)
	return w
}

// at advances the time, without a pause of the process.
func (w *world) at(now time.Time) {
	for w.now.Before(now) {
		w.now = w.now.Add(min(now.Sub(w.now), 400*time.Millisecond))
		w.presence.Tick(w.now)
	}
}

// reload lets a new leader load the stored records, after edit has changed them. edit may be nil.
func (w *world) reload(edit func(stored map[string][]byte)) {
	w.t.Helper()
	stored, number := maps.Collect(w.draft.Records()), w.draft.Number
	if edit != nil {
		edit(stored)
	}
	w.draft.State = state.New()
	require.NoError(w.t, w.draft.Load(stored))
	w.draft.Number = number
	require.NoError(w.t, w.entry(func(d *state.Draft) error { d.EnqueueAll(); return nil }))
}

// maxEntries ends a test's endless loop, whatever the machine's speed.
const maxEntries = 20_000

// entry applies a change, and then reconciles.
func (w *world) entry(change func(d *state.Draft) error) error {
	w.t.Helper()
	w.entries++
	if w.entries > maxEntries {
		w.t.Fatal("the test waits for something that never happens")
	}
	w.draft.Open(w.now)
	err := w.draft.Try(change)
	w.rules.Reconcile(&w.draft)
	silent := slices.Collect(w.presence.PopExpired())
	w.rules.Peers().DetectMassStaleness(&w.draft, model.DefaultGroup, silent)
	for _, name := range silent {
		w.rules.Peers().ExpirePeer(&w.draft, name, w.presence.LastSeen(name))
	}
	w.rules.Reconcile(&w.draft)
	checkInvariants(w.t, &w.draft.State)
	checkIncidents(w.t, &w.draft.State)
	w.emitted, w.size = nil, 0
	for key, value := range w.draft.Close() {
		w.size += len(key) + len(value)
	}
	if emitted := w.draft.Events.Get(state.SortableUint(w.draft.Number)); emitted != nil && len(w.draft.Emitted()) > 0 {
		for _, e := range emitted.Events {
			var event model.Event
			require.NoError(w.t, json.Unmarshal(e.JSON, &event))
			w.checkPayload(&e)
			w.emitted = append(w.emitted, event)
		}
	}
	for name, p := range w.draft.Peers.All() {
		if p.HasTimeout() {
			w.presence.Expect(name, w.rules.Timeout(&w.draft, p.Group))
		}
	}
	return err
}

func (w *world) tick() { _ = w.entry(func(*state.Draft) error { return nil }) }

func (w *world) beat(hb *model.Heartbeat) model.Outcome {
	w.t.Helper()
	name, timeout := state.Name(hb.Group, hb.InstanceID), w.rules.Timeout(&w.draft, hb.Group)
	lives, _ := w.presence.SenderClock(name, timeout)
	arrival := w.presence.Record(w.now, name, hb, timeout, false)
	if arrival.TooOld {
		return model.OutcomeIgnoredStale
	}
	var outcome model.Outcome
	require.NoError(w.t, w.entry(func(d *state.Draft) (err error) {
		outcome, err = w.rules.Heartbeat(d, hb, lives, arrival.Seen)
		return err
	}))
	return outcome
}

func (w *world) announce(n *model.Shutdown) model.Outcome {
	w.t.Helper()
	var outcome model.Outcome
	lives, clock := w.presence.SenderClock(state.Name(n.Group, n.InstanceID), w.rules.Timeout(&w.draft, n.Group))
	require.NoError(w.t, w.entry(func(d *state.Draft) (err error) {
		outcome, err = w.rules.Peers().ApplyShutdown(d, n, lives, clock)
		return err
	}))
	return outcome
}

func (w *world) peer(id string) *state.Peer {
	return w.draft.Peers.Get(state.Name(model.DefaultGroup, id))
}

// scenario is one recorded run of the original coordinator.
type scenario struct {
	Name    string  `json:"name"`
	Self    string  `json:"self"`
	Timeout float64 `json:"heartbeat_timeout_seconds"`
	T0      string  `json:"t0"`
	Steps   []struct {
		AtMS       int64           `json:"at_ms"`
		Op         string          `json:"op"`
		Message    json.RawMessage `json:"message"`
		InstanceID string          `json:"instance_id"`
		Removed    bool            `json:"removed"`
		TimedOut   []string        `json:"timed_out"`
		Callbacks  [][2]string     `json:"callbacks"`
		Expect     seedState       `json:"expect"`
	} `json:"steps"`
}

// seedState is all that the original coordinator shows of itself.
type seedState struct {
	Status        map[string]model.Status `json:"status"`
	Subscriptions map[string][]string     `json:"subscriptions"`
	Orphaned      map[string][]string     `json:"orphaned"`
	Healthy       int                     `json:"healthy_peer_count"`
	Draining      []string                `json:"draining"`
	TimeRemaining map[string]float64      `json:"time_remaining_seconds"`
}

// step feeds one input, and reports whether it removed a peer.
func (w *world) step(self, op, id string, message json.RawMessage) (removed bool) {
	w.t.Helper()
	switch op {
	case "heartbeat":
		hb, err := bus.DecodeHeartbeat(message)
		require.NoError(w.t, err)
		if hb.InstanceID != self {
			w.beat(&hb)
			return false
		}
	case "shutdown":
		n, err := bus.DecodeShutdown(message)
		require.NoError(w.t, err)
		if n.InstanceID != self {
			w.tick() // the deadlines that passed before this input
			before := w.emitted
			w.announce(&n)
			w.emitted = append(before, w.emitted...)
			return false
		}
	case "remove":
		_ = w.entry(func(d *state.Draft) error {
			removed = peers.Remove(d, state.Name(model.DefaultGroup, id), "removed")
			return nil
		})
		w.presence.Remove(state.Name(model.DefaultGroup, id))
		return removed
	}
	w.tick()
	return false
}

// seen reads the world the way the recorder read the original.
func (w *world) seen(ids []string) seedState {
	s := seedState{
		Status: map[string]model.Status{}, Subscriptions: map[string][]string{}, Orphaned: map[string][]string{},
		Draining: []string{}, TimeRemaining: map[string]float64{},
	}
	for _, id := range ids {
		p := w.peer(id)
		if p == nil {
			continue
		}
		s.Status[id], s.Subscriptions[id] = p.Status, p.Serves
		if p.Gone() && len(p.Serves) > 0 {
			s.Orphaned[id] = p.Serves
		}
		if p.Status == model.StatusHealthy {
			s.Healthy++
		}
		if p.Status == model.StatusDraining {
			s.Draining = append(s.Draining, id)
		}
		if p.Drain != nil {
			s.TimeRemaining[id] = max(0, p.Drain.Deadline.Sub(w.now).Seconds())
		}
	}
	return s
}

func (s seedState) equal(o seedState) bool {
	sameLists := func(a, b map[string][]string) bool { return maps.EqualFunc(a, b, slices.Equal[[]string]) }
	return maps.Equal(s.Status, o.Status) && sameLists(s.Subscriptions, o.Subscriptions) &&
		sameLists(s.Orphaned, o.Orphaned) &&
		s.Healthy == o.Healthy && slices.Equal(s.Draining, o.Draining) && maps.Equal(s.TimeRemaining, o.TimeRemaining)
}

// The test replays the Python original's recorded steps. Its peer_shutdown callback is the event peer.draining. Its
// timeout callbacks fire at every check, while peer.stale is emitted once.
func TestRules_MatchTheRecordedPythonBehaviour(t *testing.T) {
	t.Parallel()
	text, err := os.ReadFile("testdata/coordinator.jsonl")
	require.NoError(t, err)
	runs := 0
	for line := range bytes.Lines(text) {
		runs++
		var sc scenario
		require.NoError(t, json.Unmarshal(line, &sc))
		t.Run(sc.Name, func(t *testing.T) { sc.run(t) })
	}
	require.Equal(t, 300, runs)
}

func (sc *scenario) run(t *testing.T) {
	t.Helper()
	t0, err := wire.ParseTimestamp(sc.T0)
	require.NoError(t, err)
	w := newWorld(t, t0, time.Duration(sc.Timeout*float64(time.Second)))
	timedOut := map[string]bool{}
	ids := []string{sc.Self, "worker-0", "worker-1", "worker-2", "worker-3", "worker-4"}
	for i, step := range sc.Steps {
		w.at(t0.Add(time.Duration(step.AtMS) * time.Millisecond))
		removed := w.step(sc.Self, step.Op, step.InstanceID, step.Message)
		require.Equal(t, step.Removed, removed, "step %d", i)
		var draining, want []string
		for _, e := range w.emitted {
			switch e.Type {
			case model.EventPeerDraining:
				draining = append(draining, e.Data.InstanceID)
				delete(timedOut, e.Data.InstanceID)
			case model.EventPeerStale:
				require.False(t, timedOut[e.Data.InstanceID], "step %d: told twice", i)
				timedOut[e.Data.InstanceID] = true
			case model.EventPeerRecovered, model.EventPeerRejoined, model.EventPeerRemoved:
				delete(timedOut, e.Data.InstanceID)
			}
		}
		for _, call := range step.Callbacks {
			if call[0] == "peer_shutdown" {
				want = append(want, call[1])
			}
		}
		require.Equal(t, want, draining, "step %d, %s %s", i, step.Op, step.Message)
		if step.Op == "check" {
			require.Equal(t, slices.Sorted(slices.Values(step.TimedOut)), slices.Sorted(maps.Keys(timedOut)), "step %d",
				i)
		}
		if got := w.seen(ids); !got.equal(step.Expect) {
			t.Fatalf("step %d, %s %s:\n got %+v\nwant %+v", i, step.Op, step.Message, got, step.Expect)
		}
	}
}
