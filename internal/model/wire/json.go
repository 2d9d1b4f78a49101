package wire

import (
	"bytes"
	"cmp"
	"encoding/json/jsontext"
	"encoding/json/v2"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strconv"
	"strings"

	"github.com/coordsvc/coordsvc/internal/model"
)

// MaxDepth is how deeply a message may nest, its own object counted.
const MaxDepth = 32

// Error lists the fields with a wrong type, or has the place where a text is not JSON.
type Error struct {
	model.InvalidError

	Malformed bool
}

// Unwrap makes it a *model.InvalidError for callers that need not know more.
func (e *Error) Unwrap() error { return &e.InvalidError }

// Malformed returns the error for a body that is not valid JSON.
func Malformed(pointer, detail string) error {
	return &Error{model.InvalidError{Fields: []model.FieldError{{Pointer: pointer, Detail: detail}}}, true}
}

// Unmarshal decodes one JSON object into a struct. Keys must match exactly, unknown ones are ignored, and null means
// that a field is absent. The result does not point into data. The error is an *Error.
func Unmarshal(data []byte, into any) error {
	if isShallowObject(data) && json.Unmarshal(data, into, customUnmarshalers) == nil {
		return nil
	}
	if err := checkSyntax(data); err != nil {
		return err
	}
	kind := jsontext.Value(data).Kind()
	wrong := model.FieldErrors{{Detail: "must be an object, not " + kindName(kind) + typeHint("", '{', kind)}}
	if kind == '{' {
		wrong = unmarshalFields(data, into)
	}
	if len(wrong) == 0 {
		return nil
	}
	return &Error{InvalidError: model.InvalidError{Fields: wrong}}
}

// isShallowObject cheaply reports whether data is an object that cannot exceed MaxDepth. It may return false for an
// object that is only wide.
func isShallowObject(data []byte) bool {
	return jsontext.Value(data).Kind() == '{' &&
		bytes.Count(data, []byte("{"))+bytes.Count(data, []byte("[")) <= MaxDepth
}

func checkSyntax(data []byte) error {
	dec := jsontext.NewDecoder(bytes.NewBuffer(data), jsontext.AllowDuplicateNames(true))
	for {
		_, err := dec.ReadToken()
		if syntax, is := errors.AsType[*jsontext.SyntacticError](err); is {
			detail := fmt.Sprintf("invalid JSON at byte %d: %v%s", syntax.ByteOffset, syntax.Err,
				syntaxHint(data, syntax.ByteOffset))
			if rest := string(data[syntax.ByteOffset:]); strings.HasPrefix(rest, "NaN") ||
				strings.HasPrefix(rest, "Inf") {
				detail = "JSON has no NaN or Infinity; send a finite number" // Python writes them
			}
			return Malformed(string(max(syntax.JSONPointer, dec.StackPointer())), detail)
		}
		switch depth := dec.StackDepth(); {
		case err != nil:
			return Malformed("", "the body is empty; send a JSON object")
		case depth > MaxDepth:
			field, _, _ := strings.Cut(string(dec.StackPointer())[1:], "/")
			return Malformed("/"+field, fmt.Sprintf("the body nests deeper than %d levels", MaxDepth))
		case depth > 0:
		case len(bytes.TrimLeft(data[dec.InputOffset():], " \t\r\n")) > 0:
			return Malformed("", fmt.Sprintf("data follows byte %d; send one JSON object", dec.InputOffset()))
		default:
			return nil
		}
	}
}

// unmarshalFields decodes a well-formed object one field at a time, because the library stops at its first error.
// Keys may repeat inside values that the service does not interpret, such as metadata.
func unmarshalFields(data []byte, into any) (wrong model.FieldErrors) {
	rules := json.JoinOptions(customUnmarshalers, jsontext.AllowDuplicateNames(true))
	dec := jsontext.NewDecoder(bytes.NewBuffer(data), rules)
	_, _ = dec.ReadToken() // checkSyntax has read all of this
	for seen := map[string]bool{}; dec.PeekKind() == '"'; {
		key, _ := dec.ReadValue()
		field := slices.Concat([]byte("{"), key, []byte(":"))
		at := string(dec.StackPointer())
		value, _ := dec.ReadValue()
		if seen[at] {
			wrong.Add(at, errDuplicate.Error())
		} else if err := json.Unmarshal(slices.Concat(field, value, []byte("}")), into, rules); err != nil {
			wrong.Add(describe(at, err))
		}
		seen[at] = true
	}
	return wrong
}

// describe rewords an error of the JSON library, so that it names JSON types instead of Go types.
func describe(field string, err error) (pointer, detail string) {
	e, is := errors.AsType[*json.SemanticError](err)
	switch {
	case !is:
		return field, err.Error()
	case errors.Is(e.Err, strconv.ErrRange):
		return string(e.JSONPointer), "must be a finite number that 64 bits can hold"
	case e.Err != nil:
		return string(e.JSONPointer), e.Err.Error()
	}
	kinds := map[reflect.Kind]jsontext.Kind{
		reflect.String: '"', reflect.Bool: 't', reflect.Float64: '0', reflect.Slice: '[',
	}
	want := cmp.Or(kinds[e.GoType.Kind()], '{')
	name := kindName(want)
	if want == 't' {
		name = "true or false"
	}
	return string(e.JSONPointer), "must be " + name + ", not " + kindName(e.JSONKind) +
		typeHint(e.JSONPointer, want, e.JSONKind)
}

func kindName(k jsontext.Kind) string {
	return map[byte]string{
		'"': "a string", '0': "a number", 't': "a boolean", 'f': "a boolean", 'n': "null",
		'{': "an object", '[': "an array",
	}[byte(k)]
}
