package table

import (
	"bytes"
	"errors"
	"reflect"
	"slices"
	"strings"

	jsonv1 "encoding/json"
	jsonv2 "encoding/json/v2"
)

// A newer version may have stored JSON fields that this version does not know, and they must survive a downgrade. So a
// table keeps them beside the record, and adds them to each write as long as the JSON object that had them still
// exists.

// Unknown has the fields of one JSON value that its Go type lacks.
type Unknown struct {
	// fields has the object's own unknown fields, and within has those of its nested values.
	fields map[string]any
	within map[string]*Unknown
	// elements has the unknown fields inside an array's elements.
	elements []unknownElement
}

// unknownElement identifies an element by its known fields, because the rules insert and delete elements.
type unknownElement struct {
	known any
	rest  *Unknown
}

// Unmarshal decodes a value over a new record. It also returns the value's unknown fields, or nil.
func Unmarshal(value []byte, newRecord func() any) (r any, _ *Unknown, _ error) {
	r = newRecord()
	err := jsonv2.Unmarshal(value, r, jsonv1.DefaultOptionsV1(), jsonv2.RejectUnknownMembers(true),
		jsonv1.ReportErrorsWithLegacySemantics(false))
	if !errors.Is(err, jsonv2.ErrUnknownName) {
		return r, nil, err
	}
	r = newRecord()
	if err := jsonv1.Unmarshal(value, r); err != nil {
		return r, nil, err
	}
	return r, unknownIn(parse(value), parse(marshal(r))), nil
}

// parse decodes JSON that is known to be valid, and keeps its numbers exact.
func parse(text []byte) (value any) {
	decoder := jsonv1.NewDecoder(bytes.NewReader(text))
	decoder.UseNumber()
	_ = decoder.Decode(&value)
	return value
}

// unknownIn returns the fields that are in stored but not in known, or nil if there are none.
func unknownIn(stored, known any) *Unknown {
	u := &Unknown{fields: map[string]any{}, within: map[string]*Unknown{}}
	switch stored := stored.(type) {
	case map[string]any:
		object, _ := known.(map[string]any)
		for name, value := range stored {
			if _, has := object[name]; !has {
				u.fields[name] = value
			} else if rest := unknownIn(value, object[name]); rest != nil {
				u.within[name] = rest
			}
		}
	case []any:
		array, _ := known.([]any)
		for i := range min(len(stored), len(array)) {
			if rest := unknownIn(stored[i], array[i]); rest != nil {
				u.elements = append(u.elements, unknownElement{array[i], rest})
			}
		}
	}
	return u.nilIfEmpty()
}

func (u *Unknown) nilIfEmpty() *Unknown {
	if len(u.fields)+len(u.within)+len(u.elements) == 0 {
		return nil
	}
	return u
}

// Without removes the field at a path such as "runs.position", which leads through objects and arrays. It changes u,
// which may be nil, and returns nil if no field is left.
func (u *Unknown) Without(path string) *Unknown {
	if u == nil {
		return nil
	}
	name, below, isNested := strings.Cut(path, ".")
	if !isNested {
		delete(u.fields, name)
	} else if u.within[name].Without(below) == nil {
		delete(u.within, name)
	}
	u.elements = slices.DeleteFunc(u.elements, func(e unknownElement) bool { return e.rest.Without(path) == nil })
	return u.nilIfEmpty()
}

// addTo adds the fields to a parsed value in place.
func (u *Unknown) addTo(value any) {
	switch value := value.(type) {
	case map[string]any:
		for name, rest := range u.within {
			rest.addTo(value[name])
		}
		for name, field := range u.fields {
			if _, has := value[name]; !has {
				value[name] = field
			}
		}
	case []any:
		for _, element := range u.elements {
			for _, candidate := range value {
				if reflect.DeepEqual(candidate, element.known) {
					element.rest.addTo(candidate)
					break
				}
			}
		}
	}
}

func unknownOf(t *Rows, name string) *Unknown {
	u, _ := t.unknown.Get(name)
	return As[*Unknown](u)
}

// WithUnknown returns what to encode for a record: the record itself, unless it has unknown fields.
func WithUnknown(t *Rows, name string, r any) any {
	u := unknownOf(t, name)
	if u == nil {
		return r
	}
	whole := parse(marshal(r))
	u.addTo(whole)
	return whole
}

// pruneUnknown drops a newer release's preserved JSON fields once their parent object is gone from the record. r is
// nil for a deletion.
func pruneUnknown(t *Rows, e *Entry, name string, r any) {
	old := unknownOf(t, name)
	if old == nil {
		return
	}
	var rest *Unknown
	if r != nil {
		rest = unknownIn(WithUnknown(t, name, r), parse(marshal(r)))
	}
	SetUnknown(t, name, rest)
	e.OnRollback(func() { SetUnknown(t, name, old) })
}

// SetUnknown keeps the unknown fields of a record. u may be nil.
func SetUnknown(t *Rows, name string, u *Unknown) {
	if u == nil {
		t.unknown.Delete(name)
	} else {
		t.unknown.Set(name, u)
	}
}
