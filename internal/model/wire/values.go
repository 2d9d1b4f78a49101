package wire

import (
	"encoding/json/jsontext"
	"encoding/json/v2"
	"errors"
	"fmt"

	"github.com/coordsvc/coordsvc/internal/model"
)

var errDuplicate = errors.New("is a duplicate key; send it once")

// customUnmarshalers decodes the types for which the API contract differs from the JSON library's behaviour.
var customUnmarshalers = json.WithUnmarshalers(json.JoinUnmarshalers( //nolint:gochecknoglobals // constant; it caches lookups
	unmarshalerFor('0', "an integer", readInteger),
	unmarshalerFor('[', "an array of strings", readNames),
	unmarshalerFor('{', "an object", readStringMap),
	json.UnmarshalFromFunc(unmarshalRaw),
))

// unmarshalerFor returns an unmarshaler that reads JSON values of the given kind. null leaves the field unchanged.
func unmarshalerFor[T any](
	kind jsontext.Kind,
	name string,
	read func(*jsontext.Decoder) (T, error),
) *json.Unmarshalers {
	return json.UnmarshalFromFunc(func(dec *jsontext.Decoder, to *T) (err error) {
		if dec.PeekKind() == 'n' {
			return dec.SkipValue()
		}
		if err = Expect(dec, kind, name); err == nil {
			*to, err = read(dec)
		}
		return err
	})
}

// Expect returns an error unless the next JSON value has the given kind. name describes that kind in the error.
func Expect(dec *jsontext.Decoder, kind jsontext.Kind, name string) error {
	got := dec.PeekKind()
	if got == kind {
		return nil
	}
	_ = dec.SkipValue() // so that the error points at this value
	return &json.SemanticError{
		JSONPointer: dec.StackPointer(),
		Err:         fmt.Errorf("must be %s, not %s%s", name, kindName(got), typeHint(dec.StackPointer(), kind, got)),
	}
}

func readInteger(dec *jsontext.Decoder) (int64, error) {
	number, err := dec.ReadValue()
	if err != nil {
		return 0, err
	}
	return parseInteger(string(number))
}

func readString(dec *jsontext.Decoder) (string, error) {
	if err := Expect(dec, '"', "a string"); err != nil {
		return "", err
	}
	token, err := dec.ReadToken()
	return token.String(), err
}

// ForEachElement calls read for each element of the next array or object.
func ForEachElement(dec *jsontext.Decoder, read func() error) error {
	_, err := dec.ReadToken()
	for err == nil && dec.PeekKind() != ']' && dec.PeekKind() != '}' {
		err = read()
	}
	if err == nil {
		_, err = dec.ReadToken()
	}
	return err
}

// readNames reads an array of strings, without duplicates.
func readNames(dec *jsontext.Decoder) ([]string, error) {
	names := make([]string, 0, 4)
	err := ForEachElement(dec, func() error {
		name, err := readString(dec)
		names = append(names, name)
		return err
	})
	return model.RemoveDuplicates(names), err
}

func readStringMap(dec *jsontext.Decoder) (map[string]string, error) {
	values := map[string]string{}
	return values, ForEachElement(dec, func() error {
		key, err := readString(dec)
		if _, twice := values[key]; twice {
			return &json.SemanticError{JSONPointer: dec.StackPointer(), Err: errDuplicate}
		}
		if err == nil {
			values[key], err = readString(dec)
		}
		return err
	})
}

// unmarshalRaw copies a value without its white space. Only a member's config and a checkpoint's value may be something
// other than an object.
func unmarshalRaw(dec *jsontext.Decoder, to *jsontext.Value) error {
	if dec.PeekKind() == 'n' {
		return dec.SkipValue()
	}
	if key := dec.StackPointer().LastToken(); key != "config" && key != "value" {
		if err := Expect(dec, '{', "an object"); err != nil {
			return err
		}
	}
	value, err := dec.ReadValue()
	if err != nil {
		return err
	}
	*to = value.Clone()
	return to.Compact()
}
