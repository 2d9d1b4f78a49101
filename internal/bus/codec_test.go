package bus

import (
	"bytes"
	"encoding/json"
	"errors"
	"os"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/model"
)

type wireVector struct {
	Type       string          `json:"type"`
	Input      json.RawMessage `json:"input"`
	OK         bool            `json:"ok"`
	Error      string          `json:"error"`
	Normalized map[string]any  `json:"normalized"`
}

func readLines[T any](t *testing.T, path string) []T {
	t.Helper()
	file, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	var all []T
	for line := range bytes.Lines(file) {
		var one T
		if err := json.Unmarshal(line, &one); err != nil {
			t.Fatalf("%s line %d: %v", path, len(all)+1, err)
		}
		all = append(all, one)
	}
	return all
}

// recode decodes one message of the given type and encodes it again.
func recode(kind string, data []byte) ([]byte, error) {
	switch kind {
	case "heartbeat":
		h, err := DecodeHeartbeat(data)
		return EncodeHeartbeat(h), err
	case "shutdown":
		n, err := DecodeShutdown(data)
		return EncodeShutdown(n), err
	case "work_assignment":
		a, err := DecodeAssignment(data)
		return EncodeAssignment(a), err
	}
	return nil, errors.New("no such type: " + kind)
}

// TestWireVectors: what the original accepts is accepted and printed as the original prints it; what it refuses is
// refused with the field named.
func TestWireVectors(t *testing.T) {
	vectors := readLines[wireVector](t, "../model/testdata/wire.jsonl")
	if len(vectors) != 86 {
		t.Fatalf("%d vectors, want 86", len(vectors))
	}
	for i, v := range vectors {
		out, err := recode(v.Type, v.Input)
		if !v.OK {
			checkRefusal(t, i, v, err)
			continue
		}
		if err != nil {
			t.Errorf("vector %d: %s refused: %v", i, v.Input, err)
			continue
		}
		var got map[string]any
		if err := json.Unmarshal(out, &got); err != nil {
			t.Fatalf("vector %d: encoded %s: %v", i, out, err)
		}
		// The original prints the defaults of absent keys, which this service must not: only a present key
		// can end a drain. It ignores labels, which this service carries on.
		for key, missing := range map[string]any{"subscriptions": []any{}, "in_flight_count": 0.0} {
			if _, present := got[key]; !present && v.Normalized[key] != nil {
				got[key] = missing
			}
		}
		if labels, ok := got["labels"]; ok {
			if v.Type != "heartbeat" || !reflect.DeepEqual(labels, map[string]any{"version": "1.4.2"}) {
				t.Errorf("vector %d: labels are %v", i, labels)
			}
			delete(got, "labels")
		}
		if !reflect.DeepEqual(got, v.Normalized) {
			t.Errorf("vector %d: %s\n got %v\nwant %v", i, v.Input, got, v.Normalized)
		}
	}
}

func checkRefusal(t *testing.T, i int, v wireVector, err error) {
	t.Helper()
	var invalid *model.InvalidError
	if !errors.As(err, &invalid) || !errors.Is(err, model.ErrInvalid) || len(invalid.Fields) != 1 {
		t.Errorf("vector %d: %s: %v, want one wrong field", i, v.Input, err)
		return
	}
	field := invalid.Fields[0]
	if key, missing := strings.CutPrefix(v.Error, "KeyError: "); missing {
		if want := (model.FieldError{Pointer: "/" + strings.Trim(key, "'"), Detail: "is required"}); field != want {
			t.Errorf("vector %d: %+v, want %+v", i, field, want)
		}
		return
	}
	var input map[string]any
	if err := json.Unmarshal(v.Input, &input); err != nil {
		t.Fatal(err)
	}
	if _, present := input[strings.TrimPrefix(field.Pointer, "/")]; !present {
		t.Errorf("vector %d: %+v names a key that %s does not have", i, field, v.Input)
	}
}

func TestEncodeWritesTheOriginalForm(t *testing.T) {
	start := time.Date(2026, 7, 27, 12, 0, 0, 0, time.UTC)
	tests := []struct {
		name, got, want string
	}{
		{
			"a heartbeat",
			string(EncodeHeartbeat(model.Heartbeat{
				Group: model.DefaultGroup, InstanceID: "worker-1", Timestamp: start.Add(123456 * time.Microsecond),
				Subscriptions: []string{"a", "b"}, HasSubscriptions: true, InFlightCount: 5, HasInFlight: true,
				LoadFactor: 1,
			})),
			`{"instance_id":"worker-1","timestamp":"2026-07-27T12:00:00.123456+00:00","subscriptions":["a","b"],"in_flight_count":5,` +
				`"is_leader":false,"load_factor":1.0}`,
		},
		{
			"additive keys of a heartbeat",
			string(EncodeHeartbeat(model.Heartbeat{
				Group: "orders", InstanceID: "w", Timestamp: start, Incarnation: "pod-1", IsLeader: true,
				LoadFactor: 0.25, Labels: map[string]string{"version": "1.4.2", "a/b": "\"\\\n"}, HasProgress: true,
			})),
			`{"instance_id":"w","timestamp":"2026-07-27T12:00:00+00:00","is_leader":true,"load_factor":0.25,"group":"orders",` +
				`"incarnation":"pod-1","labels":{"a/b":"\"\\\n","version":"1.4.2"},"progress":0}`,
		},
		{
			"a shutdown notification",
			string(EncodeShutdown(model.Shutdown{
				Group: "orders", InstanceID: "w", Intent: model.IntentPreemption, InitiatedAt: start,
				ExpectedCompletionAt: start.Add(time.Second), HasSubscriptions: true, InFlightCount: 3,
				Metadata: []byte(`{"a":1}`), Incarnation: "pod-1",
			})),
			`{"instance_id":"w","intent":"preemption","initiated_at":"2026-07-27T12:00:00+00:00",` +
				`"expected_completion_at":"2026-07-27T12:00:01+00:00","subscriptions":[],"in_flight_count":3,"metadata":{"a":1},` +
				`"group":"orders","incarnation":"pod-1"}`,
		},
		{
			"a drain given as a timeout",
			string(EncodeShutdown(model.Shutdown{
				InstanceID: "w", Intent: model.IntentGraceful, InitiatedAt: start, DrainTimeout: 90 * time.Second,
				HasDrainTimeout: true,
			})),
			`{"instance_id":"w","intent":"graceful","initiated_at":"2026-07-27T12:00:00+00:00",` +
				`"expected_completion_at":"2026-07-27T12:01:30+00:00","in_flight_count":0,"metadata":{}}`,
		},
		{
			"an assignment",
			string(EncodeAssignment(model.Assignment{
				ID: "as-1", Group: "orders", TargetInstanceID: "w", Subscriptions: []string{"a"}, SourceInstanceID: "v",
				AssignedAt: start, Priority: -7,
			})),
			`{"target_instance_id":"w","subscriptions":["a"],"source_instance_id":"v","assigned_at":"2026-07-27T12:00:00+00:00",` +
				`"priority":-7,"id":"as-1","group":"orders"}`,
		},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			if tt.got != tt.want {
				t.Errorf("got  %s\nwant %s", tt.got, tt.want)
			}
		})
	}
}

func TestEncodedFloatsStayFloats(t *testing.T) {
	for f, want := range map[float64]string{
		0: "0.0", 1: "1.0", 0.75: "0.75", 0.0001: "0.0001", 0.00001: "0.00001", 1e15: "1000000000000000.0",
		1e21:    "1e+21",
		1.5e300: "1.5e+300",
	} {
		if got, err := pythonFloat(f); err != nil || string(got) != want {
			t.Errorf("%v is written as %s, want %s", f, got, want)
		}
	}
}

// heartbeatText builds a heartbeat text around the required keys.
func heartbeatText(rest string) string {
	return `{"instance_id":"w","timestamp":"2026-07-27T12:00:00Z"` + rest + `}`
}

func TestDecodeHeartbeatReadsEveryField(t *testing.T) {
	got, err := DecodeHeartbeat([]byte(heartbeatText(`, "subscriptions" : ["a","b","a","\u0062"],"in_flight_count":3,"is_leader":true,"load_factor":5e-1,
		"group":"orders","incarnation":"pod-1","labels":{"k/1":"v"},"progress":9007199254740991,"later":{"a":[1,{"b":null}]}`)))
	if err != nil {
		t.Fatal(err)
	}
	want := model.Heartbeat{
		Group: "orders", InstanceID: "w", Timestamp: time.Date(2026, 7, 27, 12, 0, 0, 0, time.UTC),
		Subscriptions: []string{"a", "b"}, HasSubscriptions: true, InFlightCount: 3, HasInFlight: true, IsLeader: true,
		LoadFactor: 0.5, Incarnation: "pod-1", Labels: map[string]string{"k/1": "v"}, Progress: 1<<53 - 1,
		HasProgress: true,
	}
	if !reflect.DeepEqual(got, want) {
		t.Errorf("got  %+v\nwant %+v", got, want)
	}
}

func TestDecodeTellsAbsentFromPresent(t *testing.T) {
	tests := []struct {
		rest                       string
		hasSubscriptions, inFlight bool
	}{
		{"", false, false},
		{
			`,"subscriptions":null,"in_flight_count":null,"is_leader":null,"load_factor":null,"group":null,"incarnation":null,"labels":null,"progress":null`,
			false, false,
		},
		{`,"subscriptions":[]`, true, false},
		{`,"in_flight_count":0`, false, true},
		{`,"in_flight_count":-0,"subscriptions":[]`, true, true},
	}
	for _, tt := range tests {
		h, err := DecodeHeartbeat([]byte(heartbeatText(tt.rest)))
		if err != nil {
			t.Fatalf("%s: %v", tt.rest, err)
		}
		if h.HasSubscriptions != tt.hasSubscriptions || h.HasInFlight != tt.inFlight {
			t.Errorf("%s: subscriptions present %t, count present %t", tt.rest, h.HasSubscriptions, h.HasInFlight)
		}
		if h.HasProgress {
			t.Errorf("%s: progress present", tt.rest)
		}
		if h.Group != model.DefaultGroup {
			t.Errorf("%s: group %q", tt.rest, h.Group)
		}
	}
}

func TestDecodeShutdownKeepsWhatCame(t *testing.T) {
	n, err := DecodeShutdown([]byte(`{"instance_id":"w","intent":"graceful","initiated_at":"2026-07-27T12:00:00Z",
		"expected_completion_at":"2026-07-27T11:00:00Z","metadata":{ "a b" : [ 1 , "x \" y\\" ], "n":123456789012345678901 }}`))
	if err != nil {
		t.Fatal(err)
	}
	if !n.ExpectedCompletionAt.Before(n.InitiatedAt) {
		t.Errorf("window is %s to %s, want it as it came", n.InitiatedAt, n.ExpectedCompletionAt)
	}
	if want := `{"a b":[1,"x \" y\\"],"n":123456789012345678901}`; string(n.Metadata) != want {
		t.Errorf("metadata %s, want %s", n.Metadata, want)
	}
	if n.HasSubscriptions || n.Subscriptions != nil {
		t.Errorf("subscriptions %v, present %t, want none", n.Subscriptions, n.HasSubscriptions)
	}
}

func TestDecodeStrings(t *testing.T) {
	for text, want := range map[string]string{
		`"\"\\\/\b\f\n\r\t"`: "\"\\/\b\f\n\r\t",
		`"\u00e9\u540D"`:     "é名",
		`"\ud83d\ude00!"`:    "😀!",
		`"\u0000"`:           "\x00",
		`"名前 <>&"`:           "名前 <>&",
		`""`:                 "",
	} {
		h, err := DecodeHeartbeat([]byte(heartbeatText(`,"incarnation":` + text)))
		if err != nil || h.Incarnation != want {
			t.Errorf("%s reads as %q, %v; want %q", text, h.Incarnation, err, want)
		}
	}
}

func fuzzSeeds(f *testing.F, kind string) {
	f.Helper()
	file, err := os.ReadFile("../model/testdata/wire.jsonl")
	if err != nil {
		f.Fatal(err)
	}
	for line := range bytes.Lines(file) {
		var v wireVector
		if err := json.Unmarshal(line, &v); err != nil {
			f.Fatal(err)
		}
		if v.Type == kind {
			f.Add([]byte(v.Input))
		}
	}
	for _, seed := range []string{
		`{"a":[[[{}]]],"a":1}`, `{"x":"\ud83d\ude00\u0000"}`, `{"x":-1.5E+3}`, `[`, `{"x":NaN}`, "{\"x\":\"\xff\"}",
	} {
		f.Add([]byte(seed))
	}
}

// fuzzMessage states what holds for every input: a refusal is an InvalidError; what is accepted is JSON for the
// standard library too, and survives encoding; its encoding is stable.
func fuzzMessage[M any](t *testing.T, data []byte, decode func([]byte) (M, error), encode func(M) []byte) {
	first, err := decode(data)
	if err != nil {
		var invalid *model.InvalidError
		if !errors.As(err, &invalid) || len(invalid.Fields) == 0 {
			t.Fatalf("refused with %T %v", err, err)
		}
		return
	}
	if !json.Valid(data) {
		t.Fatalf("accepted %q, which is not JSON", data)
	}
	text := encode(first)
	second, err := decode(text)
	if err != nil {
		t.Fatalf("%q is encoded as %q, which is refused: %v", data, text, err)
	}
	if again := encode(second); !bytes.Equal(again, text) {
		t.Fatalf("%q is encoded as %q, then as %q", data, text, again)
	}
	if a, b := normalised(first), normalised(second); !reflect.DeepEqual(a, b) {
		t.Fatalf("%q reads as %+v, its encoding as %+v", data, a, b)
	}
}

// normalised makes messages comparable. Equal instants can have different location pointers, and the warnings about
// mistyped keys are not encoded.
func normalised(m any) any {
	switch m := m.(type) {
	case model.Heartbeat:
		m.Timestamp = m.Timestamp.UTC()
		m.Typos = nil
		return m
	case model.Shutdown:
		m.HasInFlight = true // the original form always names a number
		m.Typos = nil
		m.InitiatedAt, m.ExpectedCompletionAt = m.InitiatedAt.UTC(), m.ExpectedCompletionAt.UTC()
		return m
	case model.Assignment:
		m.AssignedAt = m.AssignedAt.UTC()
		return m
	}
	return m
}

func FuzzDecodeHeartbeat(f *testing.F) {
	fuzzSeeds(f, "heartbeat")
	f.Add([]byte(`{"instance_id":"a","timestamp":"2026-07-27T12:00:00Z","labels":{}}`))
	f.Add([]byte(`{"instance_id":"a","timestamp":"2026-07-27T12:00:00Z","subscription":["s"]}`))
	f.Add([]byte(`{"instance_id":"a"}`))
	f.Add([]byte(`{"timestamp":"2026-07-27T12:00:00Z"}`))
	f.Fuzz(func(t *testing.T, data []byte) {
		fuzzMessage(t, data, DecodeHeartbeat, EncodeHeartbeat)
		got, err := DecodeHeartbeat(data)
		want, wantErr := decodeAnyHeartbeat(data)
		require.Equal(t, wantErr, err)
		require.Equal(t, want, got)
	})
}

func FuzzDecodeShutdown(f *testing.F) {
	fuzzSeeds(f, "shutdown")
	f.Fuzz(func(t *testing.T, data []byte) { fuzzMessage(t, data, DecodeShutdown, EncodeShutdown) })
}

func FuzzDecodeAssignment(f *testing.F) {
	fuzzSeeds(f, "work_assignment")
	f.Fuzz(func(t *testing.T, data []byte) { fuzzMessage(t, data, DecodeAssignment, EncodeAssignment) })
}
