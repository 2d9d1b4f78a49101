package bus

import (
	"errors"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/model/wire"
)

func TestDecodeHeartbeatRefuses(t *testing.T) {
	tests := []struct{ name, in, pointer, detail string }{
		{"no object", `null`, "", "must be an object"},
		{"a byte order mark", "\ufeff" + heartbeatText(""), "", "byte 0"},
		{"a trailing NUL", heartbeatText("") + "\x00", "", "one JSON object"},
		{"NaN", heartbeatText(`,"load_factor":NaN`), "/load_factor", "NaN"},
		{"no id", `{"instance_id":null,"timestamp":"2026-07-27T12:00:00Z"}`, "/instance_id", "is required"},
		{"no time", `{"instance_id":"w"}`, "/timestamp", "is required"},
		{"a time without a zone", `{"instance_id":"w","timestamp":"2026-07-27T12:00:00"}`, "/timestamp", "no offset"},
		{"an empty group", heartbeatText(`,"group":""`), "/group", "is empty"},
		{"a hundred thousand brackets", strings.Repeat("[", 100_000), "/0", "deeper than 32"},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			h, err := DecodeHeartbeat([]byte(tt.in))
			var invalid *model.InvalidError
			if !errors.As(err, &invalid) {
				t.Fatalf("error %v, want an InvalidError", err)
			}
			if !reflect.DeepEqual(h, model.Heartbeat{}) {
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
		strings.Repeat("[", wire.MaxDepth-1) + strings.Repeat("]", wire.MaxDepth-1),
		strings.Repeat(`{"a":[`, (wire.MaxDepth-1)/2) + strings.Repeat(`]}`, (wire.MaxDepth-1)/2),
		`[` + strings.Repeat(`[{}],`, 1000) + `{"a":[]}]`,
	} {
		if _, err := DecodeHeartbeat([]byte(heartbeatText(`,"x":` + inner))); err != nil {
			t.Errorf("%.40s…: %v", inner, err)
		}
	}
}

func TestDecodeNamesAllWrongFields(t *testing.T) {
	_, err := DecodeShutdown([]byte(`{"intent":"spot","initiated_at":"yesterday"}`))
	var invalid *model.InvalidError
	if !errors.As(err, &invalid) {
		t.Fatalf("error %v, want an InvalidError", err)
	}
	var pointers []string
	for _, f := range invalid.Fields {
		pointers = append(pointers, f.Pointer)
	}
	want := []string{"/instance_id", "/expected_completion_at", "/intent", "/initiated_at"}
	if !slices.Equal(pointers, want) {
		t.Errorf("pointers %v, want %v", pointers, want)
	}
}
