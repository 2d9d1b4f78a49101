package model

import (
	"errors"
	"reflect"
	"slices"
	"strings"
	"testing"
)

func TestDecodeHeartbeatRefuses(t *testing.T) {
	nest := func(open, inner, end string, levels int) string {
		return strings.Repeat(open, levels) + inner + strings.Repeat(end, levels)
	}
	tests := []struct{ name, in, pointer, detail string }{
		{"nothing", ``, "", "ends where a value"},
		{"white space", " \n", "", "ends where a value"},
		{"an array", `[]`, "", "must be a JSON object"},
		{"a string", `"x"`, "", "must be a JSON object"},
		{"null", `null`, "", "must be a JSON object"},
		{"a byte order mark", "\ufeff" + beat(""), "", "byte 0"},
		{"truncated", beat("")[:30], "", "ends where a colon"},
		{"truncated in a string", beat("")[:40], "/timestamp", "ends where the end of a string"},
		{"truncated behind a key", `{"instance_id"`, "", "ends where a colon"},
		{"trailing data", beat("") + " {}", "", "one JSON object"},
		{"a trailing NUL", beat("") + "\x00", "", "one JSON object"},
		{"a trailing comma", beat(","), "", "quoted key"},
		{"a missing comma", beat(` "is_leader":true`), "/timestamp", "a comma"},
		{"a bare key", `{instance_id:"w"}`, "", "quoted key"},
		{"single quotes", `{'instance_id':'w'}`, "", "quoted key"},
		{"a comment", beat(`/* */`), "/timestamp", "a comma"},
		{"a known key twice", beat(`,"is_leader":true,"is_leader":true`), "/is_leader", "twice"},
		{"a required key twice, once escaped", beat(`,"instance\u005fid":"v"`), "/instance_id", "twice"},
		{"an unknown key twice", beat(`,"x/y":1,"x/y":2`), "/x~1y", "twice"},
		{"NaN", beat(`,"load_factor":NaN`), "/load_factor", "NaN"},
		{"Infinity", beat(`,"load_factor":Infinity`), "/load_factor", "Infinity"},
		{"-Infinity", beat(`,"load_factor":-Infinity`), "/load_factor", "Infinity"},
		{"NaN in an unknown key", beat(`,"x":[NaN]`), "/x", "NaN"},
		{"a factor beyond a double", beat(`,"load_factor":1e999`), "/load_factor", "range of a double"},
		{"a number beyond a double in an unknown key", beat(`,"x":-1e999`), "/x", "range of a double"},
		{"a leading zero", beat(`,"in_flight_count":01`), "/in_flight_count", "a comma"},
		{"a leading plus", beat(`,"in_flight_count":+1`), "/in_flight_count", "a value"},
		{"a bare minus", beat(`,"in_flight_count":-`), "/in_flight_count", "a digit"},
		{"a bare point", beat(`,"load_factor":1.`), "/load_factor", "a digit"},
		{"an empty exponent", beat(`,"load_factor":1e`), "/load_factor", "a digit"},
		{"hexadecimal", beat(`,"in_flight_count":0x10`), "/in_flight_count", "a comma"},
		{
			"an id that is a number", `{"instance_id":7,"timestamp":"2026-07-27T12:00:00Z"}`, "/instance_id",
			"must be a string, not a number",
		},
		{
			"an id that is null", `{"instance_id":null,"timestamp":"2026-07-27T12:00:00Z"}`, "/instance_id",
			"is required",
		},
		{
			"a time that is a number", `{"instance_id":"w","timestamp":1785153600}`, "/timestamp",
			"must be a timestamp string",
		},
		{"a time without a zone", `{"instance_id":"w","timestamp":"2026-07-27T12:00:00"}`, "/timestamp", "no offset"},
		{
			"a count that is a string", beat(`,"in_flight_count":"3"`), "/in_flight_count",
			"must be an integer, not a string",
		},
		{"a count with a fraction", beat(`,"in_flight_count":3.5`), "/in_flight_count", "must be an integer"},
		{"a count of 2⁶³", beat(`,"in_flight_count":9223372036854775808`), "/in_flight_count", "64 bits"},
		{"a leader that is a number", beat(`,"is_leader":1`), "/is_leader", "must be true or false, not a number"},
		{"a leader in capitals", beat(`,"is_leader":True`), "/is_leader", "a value"},
		{"a factor that is a string", beat(`,"load_factor":"0.5"`), "/load_factor", "must be a number, not a string"},
		{
			"subscriptions that are a string", beat(`,"subscriptions":"a"`), "/subscriptions",
			"must be an array of strings, not a string",
		},
		{
			"a subscription that is a number", beat(`,"subscriptions":["a",1]`), "/subscriptions/1",
			"must be a string, not a number",
		},
		{
			"a subscription that is null", beat(`,"subscriptions":[null]`), "/subscriptions/0",
			"must be a string, not null",
		},
		{"labels that are an array", beat(`,"labels":["a"]`), "/labels", "must be an object of strings, not an array"},
		{
			"a label that is an object", beat(`,"labels":{"a/b~c":{}}`), "/labels/a~1b~0c",
			"must be a string, not an object",
		},
		{"a label twice", beat(`,"labels":{"a":"1","a":"2"}`), "/labels/a", "twice"},
		{"an empty group", beat(`,"group":""`), "/group", "is empty"},
		{
			"an incarnation that is a boolean", beat(`,"incarnation":true`), "/incarnation",
			"must be a string, not a boolean",
		},
		{"bytes that are not UTF-8", beat(`,"incarnation":"` + "\xff" + `"`), "", "not UTF-8 from byte 69"},
		{"a lone high surrogate", beat(`,"incarnation":"\ud83d"`), "/incarnation", "surrogate"},
		{"a lone low surrogate", beat(`,"incarnation":"\ude00"`), "/incarnation", "surrogate"},
		{"two high surrogates", beat(`,"incarnation":"\ud83d\ud83d"`), "/incarnation", "surrogate"},
		{"a lone surrogate in an unknown key", beat(`,"x":{"y":"\ud83d"}`), "/x", "surrogate"},
		{"an unknown escape", beat(`,"incarnation":"\x41"`), "/incarnation", "escape"},
		{"a short escape", beat(`,"incarnation":"\u12g4"`), "/incarnation", "hexadecimal"},
		{"a raw line feed", beat(`,"incarnation":"a` + "\n" + `"`), "/incarnation", "control character"},
		{"mismatched brackets", beat(`,"x":[{"a":1]`), "/x", `a comma or '}'`},
		{"depth 33", beat(`,"x":` + nest("[", "", "]", MaxDepth)), "/x", "deeper than 32"},
		{"depth 33 in objects", beat(`,"x":` + nest(`{"a":`, "1", "}", MaxDepth)), "/x", "deeper than 32"},
		{"a hundred thousand brackets", beat(`,"x":` + strings.Repeat("[", 100_000)), "/x", "deeper than 32"},
		{"a hundred thousand brackets alone", strings.Repeat("[", 100_000), "", "deeper than 32"},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			h, err := DecodeHeartbeat([]byte(tt.in))
			var invalid *InvalidError
			if !errors.As(err, &invalid) {
				t.Fatalf("error %v, want an InvalidError", err)
			}
			if !reflect.DeepEqual(h, Heartbeat{}) {
				t.Errorf("a refused heartbeat reads as %+v", h)
			}
			field := invalid.Fields[0]
			if len(invalid.Fields) != 1 || field.Pointer != tt.pointer || !strings.Contains(field.Detail, tt.detail) {
				t.Errorf("error %+v, want %s: …%s…", invalid.Fields, tt.pointer, tt.detail)
			}
		})
	}
}

func TestDecodeAcceptsTheDepthLimit(t *testing.T) {
	for _, inner := range []string{
		strings.Repeat("[", MaxDepth-1) + strings.Repeat("]", MaxDepth-1),
		strings.Repeat(`{"a":[`, (MaxDepth-1)/2) + strings.Repeat(`]}`, (MaxDepth-1)/2),
		`[` + strings.Repeat(`[{}],`, 1000) + `{"a":[]}]`,
	} {
		if _, err := DecodeHeartbeat([]byte(beat(`,"x":` + inner))); err != nil {
			t.Errorf("%.40s…: %v", inner, err)
		}
	}
}

func TestDecodeNamesAllWrongFields(t *testing.T) {
	_, err := DecodeShutdown([]byte(`{"intent":"spot","initiated_at":"yesterday","subscriptions":[1,"a",{}],"in_flight_count":"7","metadata":[]}`))
	var invalid *InvalidError
	if !errors.As(err, &invalid) {
		t.Fatalf("error %v, want an InvalidError", err)
	}
	var pointers []string
	for _, f := range invalid.Fields {
		pointers = append(pointers, f.Pointer)
	}
	want := []string{
		"/intent", "/initiated_at", "/subscriptions/0", "/subscriptions/2", "/in_flight_count", "/metadata",
		"/instance_id", "/expected_completion_at",
	}
	if !slices.Equal(pointers, want) {
		t.Errorf("pointers %v, want %v", pointers, want)
	}
}

func TestDecodeBoundsItsErrors(t *testing.T) {
	_, err := DecodeHeartbeat([]byte(beat(`,"subscriptions":[` + strings.Repeat("1,", 10_000) + `1]`)))
	var invalid *InvalidError
	if !errors.As(err, &invalid) || len(invalid.Fields) != maxFieldErrors {
		t.Errorf("error %.200v, want %d fields", err, maxFieldErrors)
	}
}
