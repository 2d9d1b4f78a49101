package wire

import (
	"bytes"
	"encoding/json/jsontext"
	"iter"
	"reflect"
	"slices"
	"strings"
)

// The stock JSON encoders of some languages write a value in another form than the contract asks for. A worker's
// message is accepted if that form can only mean one thing:
//
//	sent                                     read as            who does that
//	---------------------------------------  -----------------  -----------------------------------------------
//	[] for an object                         {}                 PHP
//	{"0": "a", "2": "b"} for a list          ["a", "b"]         PHP after array_filter
//	"a" for a list of names                  ["a"]              PowerShell, for a pipeline with one result
//	a number or boolean as an id or a label  its literal text   any language, for a process id or a commit hash
//	null as a label                          no label           any language, for a variable that is not set
//
// Only a message that would otherwise be rejected is rewritten, so no accepted message changes its meaning.

// idKeys are the keys whose value is a name. Other strings, such as a timestamp or an intent, have no numeric form.
const idKeys = "instance_id target_instance_id source_instance_id incarnation identity group subscription"

// normaliseValue rewrites well-formed JSON into the form that the Go type expects, by the table above. It leaves other
// mismatches for the decoder to report.
func normaliseValue(value jsontext.Value, into reflect.Type, isName bool) jsontext.Value {
	switch kind := into.Kind(); {
	case kind == reflect.Pointer:
		return normaliseValue(value, into.Elem(), isName)
	case kind == reflect.String && isName && isLiteral(value):
		return slices.Concat([]byte(`"`), value, []byte(`"`))
	case kind == reflect.Struct, kind == reflect.Map:
		return normaliseObject(value, into)
	case kind == reflect.Slice && into != reflect.TypeFor[jsontext.Value]():
		return coerceToArray(value, into.Elem())
	}
	return value
}

func isLiteral(value jsontext.Value) bool {
	kind := value.Kind()
	return kind == '0' || kind == 't' || kind == 'f'
}

func isEmptyList(value jsontext.Value) bool {
	return value.Kind() == '[' && len(bytes.TrimSpace(value[1:len(value)-1])) == 0
}

func normaliseObject(value jsontext.Value, into reflect.Type) jsontext.Value {
	if isEmptyList(value) {
		return jsontext.Value("{}")
	}
	if value.Kind() != '{' || len(value) == len("{}") {
		return value
	}
	rewritten := append(make(jsontext.Value, 0, len(value)), '{')
	for m := range membersOf(value) {
		switch {
		case into.Kind() == reflect.Struct:
			m.value = normaliseField(m, structKeysOf(into).fields[m.key])
		case into.Elem().Kind() == reflect.String && m.value.Kind() == 'n':
			continue
		default:
			m.value = normaliseValue(m.value, into.Elem(), true)
		}
		rewritten = append(rewritten, m.quotedKey...)
		rewritten = append(append(rewritten, ':'), m.value...)
		rewritten = append(rewritten, ',')
	}
	return closed(rewritten, '}')
}

// normaliseField normalises one member of an object. into is nil for an unknown key.
func normaliseField(m member, into reflect.Type) jsontext.Value {
	switch {
	case into == nil:
		return m.value
	case m.key == "metadata" && isEmptyList(m.value): // its Go type is raw JSON
		return jsontext.Value("{}")
	}
	return normaliseValue(m.value, into, slices.Contains(strings.Fields(idKeys), m.key))
}

// coerceToArray turns the other forms in which workers send a list into a JSON array: a single name, or an object with
// numeric keys.
func coerceToArray(value jsontext.Value, element reflect.Type) jsontext.Value {
	kind := value.Kind()
	if kind != '[' && kind != '{' {
		if element.Kind() == reflect.String && isOneName(value) {
			return slices.Concat([]byte("["), normaliseValue(value, element, true), []byte("]"))
		}
		return value
	}
	rewritten := append(make(jsontext.Value, 0, len(value)), '[')
	for item := range membersOf(value) {
		if kind == '{' && (!isIndex(item.key) || isLiteral(item.value)) {
			return value // {"3": true} and {"3": 1} may be sets of names
		}
		rewritten = append(rewritten, normaliseValue(item.value, element, true)...)
		rewritten = append(rewritten, ',')
	}
	if len(rewritten) == 1 { // JavaScript writes {} for any Set, so that is no empty list
		return value
	}
	return closed(rewritten, ']')
}

// isOneName is false for a string that may be a shell's list of names, or a variable that was not set.
func isOneName(value jsontext.Value) bool {
	return value.Kind() == '0' || value.Kind() == '"' && len(value) > len(`""`) && !bytes.ContainsAny(value, `,; \[`)
}

func isIndex(key string) bool { return key != "" && strings.Trim(key, "0123456789") == "" }

// member is a key and value of an object, or an element of an array, which has no key.
type member struct {
	key       string
	quotedKey jsontext.Value
	value     jsontext.Value
}

// membersOf yields the members of a well-formed object or array, which point into it. It keeps repeated keys, which the
// decoder then refuses.
func membersOf(value jsontext.Value) iter.Seq[member] {
	return func(yield func(member) bool) {
		dec := lenientDecoder(value)
		read := func() jsontext.Value {
			part, _ := dec.ReadValue()
			end := int(dec.InputOffset())
			return value[end-len(part) : end]
		}
		for _, err := dec.ReadToken(); err == nil && dec.PeekKind() != ']' && dec.PeekKind() != '}'; {
			var m member
			if value.Kind() == '{' {
				m.quotedKey = read()
				key, _ := jsontext.AppendUnquote(nil, m.quotedKey)
				m.key = string(key)
			}
			m.value = read()
			if len(m.value) == 0 || !yield(m) {
				return
			}
		}
	}
}

// closed ends a list of members that each have a comma after them.
func closed(members jsontext.Value, closing byte) jsontext.Value {
	return append(bytes.TrimSuffix(members, []byte(",")), closing)
}
