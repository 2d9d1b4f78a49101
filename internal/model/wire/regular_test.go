package wire

import (
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/model"
)

const usual = `{"instance_id": "a", "group": "g", "incarnation":"1","timestamp":"2026-07-27T12:00:00.5+02:00",` +
	`"subscriptions":["x", "y","x"],"pending":[],"labels":{"a":"1","b":"2"},"in_flight_count":10,"progress":3,` +
	`"messages":{"succeeded":5,"failed":1},"load_factor":0.75,"is_leader":true}` + "\n"

const placed = `{"instance_id":"a","can_serve":["p-{0..9}","q]"],"capacity":null,"cannot":{"q":"no"},"prepared":[],` +
	`"follows":12,"unanswered_seconds":1e-05,"replacement":false,"transient":false,"labels":{},` +
	`"next_run_within_seconds":60,` +
	`"work":{"p-1":{"position":-1,"behind_seconds":0.5,"in_flight":2,"reports":3,"load":null},"p-2":{"load":1},"p-3":{}}}`

const saving = `{"unproved":["a"],"flush":true,"checkpoints":[{"subscription":"a","fencing_token":4,"sequence":1,` +
	`"json":"{\"é\":\"\\\u003c\"}","step_age_seconds":0.5},{"json":null,"step":{"every_seconds":1,` +
	`"timeout_seconds":2,"due_in_seconds":-3,"succeeded":4,"success_age_seconds":5,"duration_seconds":6,"failed":7,` +
	`"errors":8,"error":"a","error_age_seconds":9,"extra_step":10,"stop_in_seconds":0,"cut_by":"b"}}],` +
	`"crash_cause":"c"}`

func agreesWithTheLenientDecoder(t *testing.T, data []byte) {
	t.Helper()
	var got, want model.Heartbeat
	if DecodeRegular(data, &got) {
		require.NoError(t, decodeAny(data, &want), "%s", data)
		require.Equal(t, want, got, "%s", data)
	}
}

func TestDecodeRegular_AgreesAfterEveryEditOfOneByte(t *testing.T) {
	t.Parallel()
	for _, body := range []string{usual, placed, saving} {
		require.True(t, DecodeRegular([]byte(body), new(model.Heartbeat)), body)
		for i := range len(body) {
			agreesWithTheLenientDecoder(t, []byte(body[:i]+body[i+1:]))
			for _, c := range []byte("\x00\n \"+,-.01:[\\]ae{}\xff") {
				agreesWithTheLenientDecoder(t, slices.Insert([]byte(body), i, c))
				agreesWithTheLenientDecoder(t, slices.Replace([]byte(body), i, i+1, c))
			}
		}
	}
}

func TestDecodeRegular_IsComparedOnEveryKey(t *testing.T) {
	t.Parallel()
	forms := []reflect.Type{
		reflect.TypeFor[Heartbeat](), reflect.TypeFor[Work](), reflect.TypeFor[Save](),
		reflect.TypeFor[model.StepReport](),
	}
	for _, form := range forms {
		for field := range form.Fields() {
			key, _, _ := strings.Cut(field.Tag.Get("json"), ",")
			require.Contains(t, usual+placed+saving, `"`+key+`":`)
		}
	}
}

func FuzzDecodeRegular(f *testing.F) {
	f.Add([]byte(usual))
	f.Add([]byte(placed))
	f.Add([]byte(saving))
	f.Add([]byte(`{"group":"a","group":"b","is_leader":false}`))
	for _, nulls := range []string{
		`{"subscriptions":["a",null],"labels":{"a":null},"work":{"a":null},"checkpoints":[null]}`,
		`{"instance_id":null,"group":null,"timestamp":null,"subscriptions":null}`,
		`{"subscriptions":[null]}`, `{"subscriptions":[],"timestamp":""}`, `{"subscriptions":[]}`, `null`,
		`{"in_flight_count":null}`, `{"in_flight_count":-9223372036854775808}`,
	} {
		f.Add([]byte(nulls))
	}
	f.Fuzz(agreesWithTheLenientDecoder)
}
