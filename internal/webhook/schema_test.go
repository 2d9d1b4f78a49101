package webhook

import (
	"bytes"
	"encoding/json"
	"flag"
	"maps"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/santhosh-tekuri/jsonschema/v6"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/model"
)

var update = flag.Bool("update", false, "write the golden files anew")

func compileSchema(t *testing.T) *jsonschema.Schema {
	t.Helper()
	doc, err := jsonschema.UnmarshalJSON(strings.NewReader(EventSchema()))
	require.NoError(t, err)
	c := jsonschema.NewCompiler()
	c.AssertFormat()
	require.NoError(t, c.AddResource("event.json", doc))
	schema, err := c.Compile("event.json")
	require.NoError(t, err)
	return schema
}

// exampleEvents has one full event of every type.
func exampleEvents() []model.Event {
	at := time.Date(2026, 12, 1, 12, 0, 0, 250_000_000, time.UTC)
	peer := model.EventData{Group: "orders", InstanceID: "worker-7", Epoch: 3, Incarnation: "pod-5f2c"}
	with := func(base model.EventData, change func(*model.EventData)) model.EventData {
		change(&base)
		return base
	}
	leaving := with(peer, func(d *model.EventData) {
		d.Status, d.PreviousStatus, d.Intent = model.StatusDraining, model.StatusHealthy,
			model.IntentPreemption
		d.Deadline, d.LastSeen, d.InFlightCount = new(at.Add(30*time.Second)), new(at.Add(-2*time.Second)),
			new(int64(4))
		d.Subscriptions, d.Metadata = []string{"orders.eu", "orders.us"}, json.RawMessage(`{"node":"n-12"}`)
	})
	orphan := with(leaving, func(d *model.EventData) {
		d.Status, d.PreviousStatus, d.Incarnation, d.Metadata, d.InFlightCount = "", "", "", nil, nil
		d.Cause, d.Uncovered = model.StatusDraining, []string{"orders.us"}
		d.CoveredBy, d.OrphanIDs = map[string][]string{"orders.eu": {"worker-2"}}, []string{"orp_1", "orp_2"}
	})
	assigned := with(peer, func(d *model.EventData) {
		d.Incarnation = ""
		d.AssignmentID, d.SourceInstanceID, d.Priority, d.Subscriptions = "asg_1", "worker-1", new(int64(5)),
			[]string{"orders.us"}
	})
	mass := model.EventData{
		Group: "orders", Epoch: 3, StaleCount: 6, PeerCount: 10, DelayedUntil: new(at.Add(15 * time.Second)),
	}
	status := func(now, before model.Status) model.EventData {
		return with(peer, func(d *model.EventData) {
			d.Status, d.PreviousStatus, d.LastSeen = now, before, new(at)
		})
	}
	about := func(reason string) model.EventData {
		return model.EventData{Group: "orders", Epoch: 3, Subscriptions: []string{"orders.eu"}, Reason: reason}
	}
	heldUp := model.EventData{Group: "orders", Epoch: 3, InstanceID: "worker-7", Subscriptions: []string{"orders.eu"}}
	data := map[model.EventType]model.EventData{
		model.EventPeerJoined:     status(model.StatusHealthy, ""),
		model.EventPeerDraining:   leaving,
		model.EventPeerTerminated: status(model.StatusTerminated, model.StatusDraining),
		model.EventPeerStale:      status(model.StatusStale, model.StatusHealthy),
		model.EventPeerRecovered:  status(model.StatusHealthy, model.StatusStale),
		model.EventPeerRejoined:   status(model.StatusHealthy, model.StatusTerminated),
		model.EventPeerRemoved: with(peer, func(d *model.EventData) {
			d.Incarnation, d.PreviousStatus, d.Reason = "", model.StatusStale, "retention"
		}),
		model.EventPeerIDConflict: with(peer, func(d *model.EventData) {
			d.Incarnations = []string{"pod-5f2c", "pod-9a01"}
		}),
		model.EventPeerStuck: with(peer, func(d *model.EventData) {
			d.Status, d.InFlightCount, d.Progress, d.ProgressAt = model.StatusHealthy, new(int64(3)),
				new(int64(120934)), new(at.Add(-5*time.Minute))
		}),
		model.EventPeerStuckEnded: with(peer, func(d *model.EventData) {
			d.Status, d.InFlightCount, d.Progress = model.StatusHealthy, new(int64(3)),
				new(int64(120935))
		}),
		model.EventPeerFlapping: with(peer, func(d *model.EventData) {
			d.Status, d.Swings = model.StatusHealthy, 3
		}),
		model.EventPeerFlappingEnded: with(peer,
			func(d *model.EventData) { d.Status = model.StatusHealthy }),
		model.EventPeerDrainRequested: with(peer, func(d *model.EventData) {
			d.Status, d.Reason = model.StatusHealthy, "node pool is replaced"
		}),
		model.EventPeerDrainRequestEnded: with(peer, func(d *model.EventData) {
			d.Status, d.Reason = model.StatusHealthy, string(model.DirectiveExpired)
		}),

		model.EventOrphanDetected: orphan,
		model.EventOrphanEscalated: with(orphan,
			func(d *model.EventData) { d.Cause = model.StatusTerminated }),
		model.EventOrphanClaimed: with(orphan, func(d *model.EventData) {
			d.Subscriptions, d.Claimant, d.ClaimID, d.FencingToken = []string{"orders.us"}, "worker-3", "clm_1", 42
		}),
		model.EventOrphanResolved: with(orphan, func(d *model.EventData) {
			d.Claimant, d.Resolution, d.Uncovered = "worker-3", model.ResolvedTakenOver, nil
		}),

		model.EventSubscriptionConflict: {
			Group: "orders", Epoch: 3, Subscription: "orders.eu", Peers: []string{"worker-2", "worker-7"},
		},
		model.EventSubscriptionConflictResolved: {
			Group: "orders", Epoch: 3, Subscription: "orders.eu", Peers: []string{"worker-2"},
		},

		model.EventSubscriptionUnserved: about("no_worker"),
		model.EventSubscriptionServed:   about("served"),
		model.EventSubscriptionPaused:   about("the table is being migrated"),
		model.EventSubscriptionResumed:  about("operator"),
		model.EventSubscriptionStalled: {
			Group: "orders", Epoch: 3, InstanceID: "worker-7", Subscription: "orders.eu", BehindSeconds: 312.5,
			Position: new(int64(1042)), ProgressAt: new(at.Add(-5 * time.Minute)),
		},
		model.EventSubscriptionStallEnded: {
			Group: "orders", Epoch: 3, InstanceID: "worker-7", Subscription: "orders.eu",
		},

		model.EventSubscriptionOrphaned:      heldUp,
		model.EventSubscriptionOrphanedEnded: heldUp,
		model.EventSubscriptionOverdue:       heldUp,
		model.EventSubscriptionOverdueEnded:  heldUp,
		model.EventSubscriptionStuck:         heldUp,
		model.EventSubscriptionStuckEnded:    heldUp,

		model.EventSubscriptionUnderstaffed: {
			Group: "orders", Epoch: 3, Peers: []string{"worker-1"},
			Reason: "min_workers is 3, and the group has 2 at work",
		},
		model.EventSubscriptionUnderstaffedEnded: {Group: "orders", Epoch: 3, Peers: []string{"worker-1"}},

		model.EventRolloutFailing: {
			Group: "orders", Epoch: 3, Subscriptions: []string{"orders.eu"}, Version: "v2",
		},
		model.EventRolloutJudged:       {Group: "orders", Epoch: 3, Version: "v2", Verdict: model.VerdictComplete},
		model.EventRolloutFailingEnded: {Group: "orders", Epoch: 3, Version: "v2", Reason: "ended"},

		model.EventSubscriptionRewound: {Group: "orders", Epoch: 3, Subscriptions: []string{"orders.eu"}},
		model.EventSubscriptionRewoundEnded: {
			Group: "orders", Epoch: 3, Subscriptions: []string{"orders.eu"}, Reason: "accepted",
		},
		model.EventSubscriptionUnsaved: {
			Group: "orders", Epoch: 3, Subscriptions: []string{"orders.eu"}, Reason: "its quota max_checkpoints is 2",
		},
		model.EventSubscriptionUnsavedEnded: {
			Group: "orders", Epoch: 3, Subscriptions: []string{"orders.eu"}, Reason: "saved",
		},

		model.EventRunFailed: with(peer, func(d *model.EventData) {
			d.Subscriptions = []string{"orders.eu"}
			d.Version = "v2"
			d.End = model.RunFailed
			d.Detail = "the table orders does not exist"
		}),

		model.EventAssignmentCreated:      assigned,
		model.EventAssignmentDelivered:    assigned,
		model.EventAssignmentAcknowledged: assigned,
		model.EventAssignmentExpired:      assigned,
		model.EventGroupMassStaleness:     mass,
		model.EventGroupMassStalenessEnded: with(mass, func(d *model.EventData) {
			d.DelayedUntil = nil
		}),
		model.EventLeaderChanged:       {Epoch: 4, Identity: "replica-b", PreviousIdentity: "replica-a"},
		model.EventStoreFilling:        {Epoch: 90, Reason: "It uses 71% of its 2048 MiB."},
		model.EventStoreFillingEnded:   {Epoch: 90},
		model.EventBusUnavailable:      {Epoch: 90, Reason: "RabbitMQ blocks publishers: low on memory"},
		model.EventBusUnavailableEnded: {Epoch: 90},
		model.EventStoreRolledBack:     {Epoch: 90, LostSince: mass.DelayedUntil, LastKept: 41, LastLost: 57},
		model.EventDetectionSuspended: {
			Epoch: 90, Reason: "No replica has stayed the leader for a whole heartbeat timeout.",
		},
		model.EventDetectionSuspendedEnded: {Epoch: 90},
		model.EventWebhookBroken: {
			Epoch: 3, WebhookID: "wh_06f1q9",
			Reason: "The slack webhook wh_06f1q9 was disabled, because the receiver answered 410 Gone.",
		},
		model.EventWebhookBrokenEnded: {Epoch: 3, WebhookID: "wh_06f1q9"},
		model.EventWebhookDisabled: {
			Epoch: 3, WebhookID: "wh_06f1q9", URL: "https://hooks.example.com/coordsvc",
			Reason: "the receiver answered 410 Gone",
		},
		model.EventWebhookTest: {Epoch: 3, WebhookID: "wh_06f1q9", URL: "https://hooks.example.com/coordsvc"},
	}
	var events []model.Event
	for _, typ := range slices.Sorted(maps.Keys(data)) {
		events = append(events, model.Event{
			ID: "evt_" + strings.ReplaceAll(string(typ), ".", "_"), Type: typ, Timestamp: at, Data: data[typ],
		})
	}
	return events
}

func TestEventSchema_EveryEventHasASchemaAndAGolden(t *testing.T) {
	t.Parallel()
	schema := compileSchema(t)
	seen := map[model.EventType]bool{}
	for _, e := range exampleEvents() {
		seen[e.Type] = true
		body, err := json.MarshalIndent(&e, "", "  ")
		require.NoError(t, err)
		golden := filepath.Join("testdata", "events", string(e.Type)+".json")
		if *update {
			require.NoError(t, os.MkdirAll(filepath.Dir(golden), 0o755))
			require.NoError(t, os.WriteFile(golden, append(body, '\n'), 0o644))
		}
		want, err := os.ReadFile(golden)
		require.NoError(t, err, "run the test with -update")
		assert.Equal(t, string(want), string(body)+"\n")
		value, err := jsonschema.UnmarshalJSON(bytes.NewReader(want))
		require.NoError(t, err)
		require.NoError(t, schema.Validate(value), "%s", e.Type)
	}
	for _, typ := range append(model.EventTypes(), model.EventWebhookTest) {
		assert.True(t, seen[typ], "%s has an example", typ)
	}
}

func TestEventSchemaAcceptsTheSampleOfTheGuide(t *testing.T) {
	t.Parallel()
	guide, err := os.ReadFile("../../docs/integrate/webhooks.md")
	require.NoError(t, err)
	_, sample, _ := strings.Cut(string(guide), "```json")
	sample, _, _ = strings.Cut(sample, "```")
	value, err := jsonschema.UnmarshalJSON(strings.NewReader(sample))
	require.NoError(t, err)
	require.NoError(t, compileSchema(t).Validate(value))
}

func TestEventSchema_SchemaRefuses(t *testing.T) {
	t.Parallel()
	schema := compileSchema(t)
	const head = `{"id":"evt_1","timestamp":"2026-12-01T12:00:00Z",`
	for _, bad := range []string{
		`{}`,
		head + `"type":"orphan.detected"}`,
		head + `"type":"orphan.detected","data":{"epoch":1}}`,
		head +
			`"type":"orphan.detected","data":{"epoch":1,"group":"g","instance_id":"i","cause":"bored","subscriptions":["a"],"uncovered":["a"]}}`,
		head +
			`"type":"orphan.detected","data":{"epoch":1,"group":"g","instance_id":"i","cause":"stale","subscriptions":["a"],"uncovered":[]}}`,
		head + `"type":"peer.stale","data":{"group":"g","instance_id":"i"}}`,
		head + `"type":"leader.changed","data":{"epoch":-1}}`,
		`{"id":"evt_1","timestamp":"yesterday","type":"leader.changed","data":{"epoch":1}}`,
	} {
		value, err := jsonschema.UnmarshalJSON(strings.NewReader(bad))
		require.NoError(t, err)
		require.Error(t, schema.Validate(value), bad)
	}
	future := head + `"type":"peer.promoted","data":{"epoch":1,"rank":2}}`
	value, err := jsonschema.UnmarshalJSON(strings.NewReader(future))
	require.NoError(t, err)
	require.NoError(t, schema.Validate(value), "types and keys may be added")
}

func TestEventSchema_SchemaNamesEveryKeyAndType(t *testing.T) {
	t.Parallel()
	var doc struct {
		Properties map[string]any
		Defs       map[string]struct {
			Description string
			Required    []string
			Properties  map[string]struct{ Description string }
		} `json:"$defs"`
	}
	require.NoError(t, json.Unmarshal([]byte(EventSchema()), &doc))
	assert.ElementsMatch(t, jsonKeys(reflect.TypeFor[model.Event]()), slices.Collect(maps.Keys(doc.Properties)))
	data := doc.Defs["data"]
	assert.ElementsMatch(t, jsonKeys(reflect.TypeFor[model.EventData]()),
		slices.Collect(maps.Keys(data.Properties)))
	for key, p := range data.Properties {
		assert.NotEmpty(t, p.Description, key)
	}
	types := append(model.EventTypes(), model.EventWebhookTest)
	assert.Len(t, doc.Defs, len(types)+1)
	for _, typ := range types {
		def, ok := doc.Defs[string(typ)]
		assert.True(t, ok, "%s is defined", typ)
		assert.Contains(t, def.Description, "\n\nWhat to do: ", typ)
		assert.Contains(t, def.Required, "epoch", typ)
	}
}

func jsonKeys(typ reflect.Type) []string {
	var keys []string
	for field := range typ.Fields() {
		name, _, _ := strings.Cut(field.Tag.Get("json"), ",")
		keys = append(keys, name)
	}
	return keys
}
