package wire

import (
	"bytes"
	"cmp"
	"encoding/json/jsontext"
	"encoding/json/v2"
	"errors"
	"maps"
	"reflect"
	"slices"
	"strings"
	"sync"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/model/spelling"
)

//nolint:gochecknoglobals // constant, like customUnmarshalers
var onlyKnownKeys = json.JoinOptions(customUnmarshalers, json.RejectUnknownMembers(true))

// UnmarshalWithTypos is like Unmarshal, but for a worker's message. It tolerates the encoder quirks in quirks.go, and
// returns a warning for each ignored key that looks like a typo, even together with an error. A regular message costs
// no more than with Unmarshal.
func UnmarshalWithTypos(data []byte, into any) (typos []string, _ error) {
	if err := checkLengths(data); err != nil {
		return nil, err
	}
	withinDepth := isShallowObject(data) || jsontext.Value(data).Kind() == '{' && checkSyntax(data) == nil
	if withinDepth && json.Unmarshal(data, into, onlyKnownKeys) == nil {
		return nil, nil
	}
	typos = findTypos(lenientDecoder(data), reflect.TypeOf(into))
	err := Unmarshal(data, into)
	if wrong, is := errors.AsType[*Error](err); is && !wrong.Malformed && withinDepth {
		err = Unmarshal(normaliseValue(data, reflect.TypeOf(into), false), into)
	}
	return typos, err
}

// findTypos reads one value, and returns warnings about its mistyped keys. It checks only the first element of a list
// or a map, because the same code wrote them all. It leaves syntax errors to Unmarshal.
func findTypos(dec *jsontext.Decoder, into reflect.Type) (typos []string) {
	given := dec.PeekKind()
	switch kind := into.Kind(); {
	case kind == reflect.Pointer:
		return findTypos(dec, into.Elem())
	case kind == reflect.Struct && given == '{':
		return typosInObject(dec, structKeysOf(into))
	case kind == reflect.Map && given == '{', kind == reflect.Slice && given == '[':
		all, _ := dec.ReadValue()
		if into.Elem().Kind() != reflect.Struct {
			return nil
		}
		first := lenientDecoder(all)
		_, _ = first.ReadToken()
		if given == '{' {
			_, _ = first.ReadToken() // the first key
		}
		return findTypos(first, into.Elem())
	}
	_ = dec.SkipValue()
	return nil
}

func lenientDecoder(data []byte) *jsontext.Decoder {
	return jsontext.NewDecoder(bytes.NewBuffer(data), jsontext.AllowDuplicateNames(true))
}

// maxCompared bounds the work for an object with very many keys.
const maxCompared = 40

func typosInObject(dec *jsontext.Decoder, f *structKeys) (typos []string) {
	var given []string
	_, _ = dec.ReadToken()
	for i := 0; i < maxCompared && dec.PeekKind() == '"'; i++ {
		token, err := dec.ReadToken()
		if err != nil {
			return nil
		}
		key := token.String()
		if dec.PeekKind() != 'n' { // null counts as absent
			given = append(given, key)
		}
		typos = append(typos, findTypos(dec, cmp.Or(f.fields[key], reflect.TypeFor[any]()))...)
	}
	_, _ = dec.ReadToken()
	return append(typos, f.typosAmong(given)...)
}

const versionBesideLabels = `version was ignored, because it must be a label: send "labels": {"version": "v2"}.`

// structKeys describes the JSON keys of a struct type.
type structKeys struct {
	fields map[string]reflect.Type
	mu     sync.Mutex
	// cache has the warnings for each set of keys. A worker repeats its keys, and comparing them costs as much as ten
	// decodings.
	cache map[string][]string
}

var structKeysByType sync.Map //nolint:gochecknoglobals // a cache by reflect.Type

func structKeysOf(t reflect.Type) *structKeys {
	cached, _ := structKeysByType.Load(t)
	if f, found := cached.(*structKeys); found {
		return f
	}
	f := &structKeys{fields: map[string]reflect.Type{}, cache: map[string][]string{}}
	for field := range t.Fields() {
		if key, _, _ := strings.Cut(field.Tag.Get("json"), ","); key != "" {
			f.fields[key] = field.Type
		}
	}
	structKeysByType.Store(t, f)
	return f
}

func (f *structKeys) typosAmong(given []string) []string {
	const maxSets, longestSet = 256, 1024
	slices.Sort(given)
	set := strings.Join(given, "\x00")
	f.mu.Lock()
	defer f.mu.Unlock()
	typos, found := f.cache[set]
	if found {
		return typos
	}
	known := slices.Sorted(maps.Keys(f.fields))
	for _, key := range given {
		if key == model.VersionLabel && f.fields["labels"] != nil {
			typos = append(typos, versionBesideLabels)
			continue
		}
		if meant := spelling.IntendedKey(key, given, known); meant != "" && f.fields[key] == nil {
			typos = append(typos, spelling.IgnoredKey(key, meant))
		}
	}
	if len(f.cache) == maxSets {
		clear(f.cache)
	}
	if len(set) <= longestSet {
		f.cache[set] = typos
	}
	return typos
}
