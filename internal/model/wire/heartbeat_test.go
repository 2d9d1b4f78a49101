package wire

import (
	"encoding/json"
	"encoding/json/jsontext"
	"errors"
	"maps"
	"reflect"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/model"
)

func TestDecodeHeartbeatNamesWhatIsWrongWithABody(t *testing.T) {
	t.Parallel()
	tests := map[string]struct {
		body    string
		pointer string
		detail  string
		broken  bool
	}{
		"an empty body":                {"", "", "is empty", true},
		"only white space":             {" \n\t", "", "is empty", true},
		"no object":                    {`[]`, "", "must be an object, not an array", false},
		"null":                         {`null`, "", "must be an object, not null", false},
		"truncated in an object":       {`{"instance_id":"a"`, "/instance_id", "unexpected EOF", true},
		"truncated in a string":        {`{"instance_id":"a`, "/instance_id", "unexpected EOF", true},
		"truncated in an array":        {`{"subscriptions":["a","b`, "/subscriptions/1", "unexpected EOF", true},
		"truncated after a comma":      {`{"subscriptions":["a",`, "/subscriptions/0", "unexpected EOF", true},
		"truncated in a literal":       {`{"is_leader":tru`, "/is_leader", "unexpected EOF", true},
		"truncated in a number":        {`{"load_factor":1.`, "/load_factor", "unexpected EOF", true},
		"trailing data":                {`{"instance_id":"a"} {}`, "", "data follows byte 19", true},
		"a comma too many":             {`{"instance_id":"a",}`, "/instance_id", "byte 18", true},
		"a comma too many in an array": {`{"subscriptions":["a",]}`, "/subscriptions/0", "byte 21", true},
		"a missing colon":              {`{"instance_id" "a"}`, "/instance_id", "expecting ':'", true},
		"a key that duplicate key": {
			`{"instance_id":"a","instance_id":"b"}`, "/instance_id", "duplicate key", false,
		},
		"an escaped key that does": {
			`{"instance_id":"a","instance\u005fid":"b"}`, "/instance_id", "duplicate key", false,
		},
		"an unknown key that does": {`{"x":1,"x":2}`, "/x", "duplicate key", false},
		"a label that does":        {`{"labels":{"a/b":"1","a/b":"2"}}`, "/labels/a~1b", "duplicate key", false},
		"NaN": {
			`{"load_factor":NaN}`, "/load_factor", "NaN", true,
		},
		"Infinity":                  {`{"load_factor":-Infinity}`, "/load_factor", "Infinity", true},
		"a number beyond 64 bits":   {`{"load_factor":1e999}`, "/load_factor", "finite", false},
		"a leading zero":            {`{"in_flight_count":01}`, "/in_flight_count", "byte 20", true},
		"a fraction for an integer": {`{"in_flight_count":1.5}`, "/in_flight_count", "must be an integer", false},
		"an integer beyond 64 bits": {
			`{"in_flight_count":9223372036854775808}`, "/in_flight_count", "64 bits", false,
		},
		"a string for an integer": {
			`{"in_flight_count":"1"}`, "/in_flight_count", "must be an integer, not a string", false,
		},
		"a number for a string": {`{"crash_cause":1}`, "/crash_cause", "must be a string, not a number", false},
		"a boolean for an array": {
			`{"subscriptions":true}`, "/subscriptions", "must be an array of strings, not a boolean", false,
		},
		"a string for an array": {
			`{"subscriptions":"a,b"}`, "/subscriptions", "must be an array of strings, not a string", false,
		},
		"an object in an array": {
			`{"subscriptions":["a",{"b":[]}]}`, "/subscriptions/1", "must be a string, not an object", false,
		},
		"null in an array": {
			`{"subscriptions":[null]}`, "/subscriptions/0", "must be a string, not null", false,
		},
		"an array for an object": {`{"labels":["a"]}`, "/labels", "must be an object, not an array", false},
		"an array for a label": {
			`{"labels":{"a~b":[]}}`, "/labels/a~0b", "must be a string, not an array", false,
		},
		"a string for a boolean": {
			`{"is_leader":"true"}`, "/is_leader", "must be true or false, not a string", false,
		},
		"a number for a timestamp": {
			`{"timestamp":1785153600}`, "/timestamp", "must be a string, not a number", false,
		},
		"bytes that are not UTF-8":  {"{\"instance_id\":\"a\xff\"}", "/instance_id", "invalid UTF-8", true},
		"a key that is not UTF-8":   {"{\"a\xff\":1}", "", "invalid UTF-8", true},
		"half of a surrogate pair":  {`{"instance_id":"\ud83d"}`, "/instance_id", "surrogate", true},
		"the wrong half":            {`{"instance_id":"\ud83d\ud83d"}`, "/instance_id", "surrogate", true},
		"an unknown escape":         {`{"instance_id":"\x"}`, "/instance_id", "invalid escape", true},
		"a raw newline in a string": {"{\"instance_id\":\"a\nb\"}", "/instance_id", "in string", true},
		"brackets 100,000 deep": {
			`{"labels":` + strings.Repeat("[", 100_000), "/labels", "nests deeper than 32", true,
		},
		"an unknown key 100,000 deep": {`{"x":` + strings.Repeat(`{"a":[`, 50_000), "/x", "nests deeper than 32", true},
		"one level too deep": {
			`{"x":` + strings.Repeat("[", 32) + strings.Repeat("]", 32) + "}", "/x", "nests deeper than 32", true,
		},
		"a mess in an unknown key": {`{"x":[1,{"a":]}`, "/x/1/a", "byte 13", true},
		"mismatched brackets":      {`{"x":[1}`, "/x/0", "byte 7", true},
	}
	for name, tt := range tests {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var hb model.Heartbeat
			err := DecodeHeartbeat([]byte(tt.body), &hb)
			var broken *Error
			if errors.As(err, &broken) && broken.Malformed {
				assert.True(t, tt.broken, "broken: %v", err)
				assert.Equal(t, tt.pointer, broken.Fields[0].Pointer)
				assert.Contains(t, broken.Fields[0].Detail, tt.detail)
				return
			}
			var wrong *Error
			require.ErrorAs(t, err, &wrong)
			assert.False(t, tt.broken, "not broken: %v", err)
			require.Len(t, wrong.Fields, 1)
			assert.Equal(t, tt.pointer, wrong.Fields[0].Pointer)
			assert.Contains(t, wrong.Fields[0].Detail, tt.detail)
		})
	}
}

func TestDecodeHeartbeatListsAllWrongTypesTogetherUpToALimit(t *testing.T) {
	t.Parallel()
	var hb model.Heartbeat
	err := DecodeHeartbeat([]byte(`{"instance_id":[],"is_leader":"x","subscriptions":["a",{}],"load_factor":[]}`), &hb)
	var wrong *Error
	require.ErrorAs(t, err, &wrong)
	pointers := make([]string, 0, len(wrong.Fields))
	for _, f := range wrong.Fields {
		pointers = append(pointers, f.Pointer)
	}
	assert.Equal(t, []string{"/instance_id", "/is_leader", "/subscriptions/1", "/load_factor"}, pointers)

	err = DecodeHeartbeat([]byte(`{`+strings.Repeat(`"a":1,`, 5000)+`"a":1}`), &hb)
	require.ErrorAs(t, err, &wrong)
	assert.Len(t, wrong.Fields, model.MaxFieldErrors)
}

func TestDecodeHeartbeatReadsWhatIsRight(t *testing.T) {
	t.Parallel()
	var hb model.Heartbeat
	body := `{ "instance_id" : "w\u00f6rker\/1 \ud83d\ude00\n" , "group":null,"timestamp":"2026-07-27T14:00:00.5+02:00",
		"subscriptions":["b","a","b","名前"],"in_flight_count":0,"is_leader":true,"load_factor":-0.5e1,
		"incarnation":"i","progress":12,"labels":{"zone":"eu","":"x"},"INSTANCE_ID":7,"future":{"a":1,"a":[{},[],[1,2.5e-3,"x",null,true,false]]}}`
	require.NoError(t, DecodeHeartbeat([]byte(body), &hb))
	assert.Equal(t, "wörker/1 😀\n", hb.InstanceID)
	assert.Equal(t, "default", hb.Group)
	assert.Equal(t, "2026-07-27T12:00:00.5Z", hb.Timestamp.UTC().Format("2006-01-02T15:04:05.9Z"))
	assert.Equal(t, []string{"b", "a", "名前"}, hb.Subscriptions)
	assert.True(t, hb.HasSubscriptions)
	assert.True(t, hb.HasInFlight)
	assert.True(t, hb.IsLeader)
	assert.InDelta(t, -5, hb.LoadFactor, 0)
	assert.Equal(t, "i", hb.Incarnation)
	assert.True(t, hb.HasProgress)
	assert.EqualValues(t, 12, hb.Progress)
	assert.Equal(t, map[string]string{"zone": "eu", "": "x"}, hb.Labels)
}

func TestDecodeHeartbeatTellsPresentFromAbsent(t *testing.T) {
	t.Parallel()
	tests := map[string]struct {
		body                    string
		subscriptions, inFlight bool
	}{
		"both":    {`{"subscriptions":[],"in_flight_count":0}`, true, true},
		"neither": {`{}`, false, false},
		"null":    {`{"subscriptions":null,"in_flight_count":null}`, false, false},
	}
	for name, tt := range tests {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var hb model.Heartbeat
			require.NoError(t, DecodeHeartbeat([]byte(tt.body), &hb))
			assert.Equal(t, tt.subscriptions, hb.HasSubscriptions)
			assert.Equal(t, tt.inFlight, hb.HasInFlight)
		})
	}
}

func TestDecodeHeartbeatFindsRepetitionsAmongManyKeys(t *testing.T) {
	t.Parallel()
	var b strings.Builder
	b.WriteString(`{"labels":{`)
	for i := range 2000 {
		b.WriteString(`"k` + strconv.Itoa(i) + `":"v",`)
	}
	body := b.String()
	var hb model.Heartbeat
	require.NoError(t, DecodeHeartbeat([]byte(body+`"last":"v"},"labels2":1}`), &hb))
	err := DecodeHeartbeat([]byte(body+`"k7":"v"},"labels2":1,"labels2":2}`), &hb)
	var wrong *Error
	require.ErrorAs(t, err, &wrong)
	require.Len(t, wrong.Fields, 2)
	assert.Equal(t, "/labels/k7", wrong.Fields[0].Pointer)
	assert.Equal(t, "/labels2", wrong.Fields[1].Pointer)
}

func TestDecodeHeartbeatKeepsNothingOfTheBuffer(t *testing.T) {
	t.Parallel()
	data := []byte(`{"instance_id":"worker","incarnation":"first","labels":{"zone":"eu"},"subscriptions":["a","b"],"group":"orders"}`)
	var hb model.Heartbeat
	require.NoError(t, DecodeHeartbeat(data, &hb))
	before, err := json.Marshal(hb)
	require.NoError(t, err)
	for i := range data {
		data[i] = '#'
	}
	after, err := json.Marshal(hb)
	require.NoError(t, err)
	assert.JSONEq(t, string(before), string(after))

	data = []byte(`{"instance_id":"w","intent":"graceful","metadata":{"a": [1], "a": "\u0041"}}`)
	var s struct {
		Metadata *jsontext.Value `json:"metadata"`
	}
	require.NoError(t, Unmarshal(data, &s))
	for i := range data {
		data[i] = '#'
	}
	assert.Contains(t, string(*s.Metadata), `"a":[1],"a":"\u0041"`)
	assert.NotContains(t, string(*s.Metadata), " ")
}

// FuzzDecodeHeartbeat compares with encoding/json: what ours takes is JSON, and what is JSON ours takes, but
// for what it refuses on purpose. Both read the same from it.
func FuzzDecodeHeartbeat(f *testing.F) {
	for _, seed := range []string{
		`{}`,
		`{"instance_id":"a","subscriptions":["x","y"],"in_flight_count":3,"load_factor":0.5,"is_leader":true,"labels":{"a":"b"}}`,
		`{"x":[[{"y":[1,-2.5e+7,null]}]],"group":"\u00e9\ud83d\ude00"}`, `{"instance_id":"a",}`, `[1,2]`, `{"a":01}`,
		"{\"\xff\":1}", `{"timestamp":"x"}`, `{"in_flight_count":3.0,"pending":["a"]}`,
		`{"instance_id":true}`, `{"labels":{"a":null}}`,
	} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		var hb model.Heartbeat
		err := DecodeHeartbeat(data, &hb)
		var broken *Error
		malformed := errors.As(err, &broken) && broken.Malformed
		if !malformed && !json.Valid(data) {
			t.Fatalf("took what is not JSON: %q (%v)", data, err)
		}
		if malformed && json.Valid(data) && !refusedOnPurpose(broken.Fields[0].Detail) {
			t.Fatalf("refused JSON %q: %v", data, err)
		}
		if err != nil {
			return
		}
		var theirs struct {
			InstanceID    *string            `json:"instance_id"`
			Subscriptions *[]string          `json:"subscriptions"`
			InFlightCount *float64           `json:"in_flight_count"`
			LoadFactor    *float64           `json:"load_factor"`
			Labels        map[string]*string `json:"labels"`
		}
		var keys map[string]json.RawMessage
		if err := json.Unmarshal(data, &keys); err != nil {
			t.Fatalf("not an object: %q: %v", data, err)
		}
		exact, err := json.Marshal(map[string]json.RawMessage{
			"instance_id": orNullJSON(keys["instance_id"]), "subscriptions": orNullJSON(keys["subscriptions"]),
			"in_flight_count": orNullJSON(keys["in_flight_count"]), "load_factor": orNullJSON(keys["load_factor"]),
			"labels": orNullJSON(keys["labels"]),
		})
		if err != nil {
			t.Fatal(err)
		}
		// encoding/json does not know the forms of quirks.go, so it gets them rewritten.
		if err := json.Unmarshal(normaliseValue(exact, reflect.TypeOf(theirs), false), &theirs); err != nil {
			t.Fatalf("accepted a wrong type: %q: %v", data, err)
		}
		maps.DeleteFunc(theirs.Labels, func(_ string, value *string) bool { return value == nil })
		assert.Equal(t, Value(theirs.InstanceID), hb.InstanceID)
		assert.Equal(t, theirs.InFlightCount != nil, hb.HasInFlight)
		assert.InDelta(t, Value(theirs.InFlightCount), float64(hb.InFlightCount), 0)
		assert.InDelta(t, Value(theirs.LoadFactor), hb.LoadFactor, 0)
		assert.Equal(t, theirs.Subscriptions != nil, hb.HasSubscriptions)
		assert.Equal(t, model.RemoveDuplicates(Value(theirs.Subscriptions)), hb.Subscriptions)
		assert.Len(t, hb.Labels, len(theirs.Labels))
	})
}

func orNullJSON(raw json.RawMessage) json.RawMessage {
	if raw == nil {
		return json.RawMessage("null")
	}
	return raw
}

// refusedOnPurpose are the things that encoding/json lets pass.
func refusedOnPurpose(detail string) bool {
	for _, why := range []string{"nests deeper", "invalid UTF-8", "surrogate"} {
		if strings.Contains(detail, why) {
			return true
		}
	}
	return false
}
