package wire

import (
	"maps"
	"reflect"
	"slices"
	"strings"

	"github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"

	"github.com/coordsvc/coordsvc/internal/model/spelling"
)

//nolint:gochecknoglobals // constant, like valueRules
var onlyKnownKeys = json.JoinOptions(valueRules, json.RejectUnknownMembers(true))

// UnmarshalWithTypos is Unmarshal for a worker's message. It also returns a warning for each ignored key that very
// likely means a known one, even together with an error. A message without unknown keys costs no more.
func UnmarshalWithTypos(data []byte, into any) (typos []string, _ error) {
	withinDepth := isShallowObject(data) || jsontext.Value(data).Kind() == '{' && checkSyntax(data) == nil
	if withinDepth && json.Unmarshal(data, into, onlyKnownKeys) == nil {
		return nil, nil
	}
	return typosIn(data, reflect.TypeOf(into)), Unmarshal(data, into)
}

// mostCompared bounds the work for an object with very many unknown keys.
const mostCompared = 20

// typosIn checks only the first element of a list or a map, because one piece of code has written them all.
func typosIn(data []byte, form reflect.Type) []string {
	switch kind := form.Kind(); {
	case kind == reflect.Pointer:
		return typosIn(data, form.Elem())
	case kind == reflect.Struct:
		return typosInObject(membersOf(data), fieldsOf(form))
	case kind == reflect.Map && form.Elem().Kind() == reflect.Struct:
		if members := membersOf(data); len(members) > 0 {
			return typosIn(members[slices.Min(slices.Collect(maps.Keys(members)))], form.Elem())
		}
	case kind == reflect.Slice && form.Elem().Kind() == reflect.Struct:
		var list []jsontext.Value
		if json.Unmarshal(data, &list) == nil && len(list) > 0 {
			return typosIn(list[0], form.Elem())
		}
	}
	return nil
}

func typosInObject(members map[string]jsontext.Value, fields map[string]reflect.Type) (typos []string) {
	given := slices.Sorted(maps.Keys(members))
	known := slices.Sorted(maps.Keys(fields))
	compared := 0
	for _, key := range given {
		if form, isKnown := fields[key]; isKnown {
			typos = append(typos, typosIn(members[key], form)...)
		} else if compared < mostCompared {
			compared++
			if meant := spelling.MeantKey(key, given, known); meant != "" {
				typos = append(typos, spelling.IgnoredKey(key, meant))
			}
		}
	}
	return typos
}

// membersOf leaves out nulls, which count as absent. It returns nil if data is no object.
func membersOf(data []byte) (members map[string]jsontext.Value) {
	if json.Unmarshal(data, &members, jsontext.AllowDuplicateNames(true)) != nil {
		return nil
	}
	maps.DeleteFunc(members, func(_ string, value jsontext.Value) bool { return value.Kind() == 'n' })
	return members
}

func fieldsOf(form reflect.Type) map[string]reflect.Type {
	fields := make(map[string]reflect.Type, form.NumField())
	for field := range form.Fields() {
		if key, _, _ := strings.Cut(field.Tag.Get("json"), ","); key != "" {
			fields[key] = field.Type
		}
	}
	return fields
}
