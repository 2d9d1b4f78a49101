package client

import (
	"encoding"
	"encoding/json"
	"fmt"
	"reflect"
)

// checkComesBack returns an error for a part of a step's checkpoint that the next step would misread. The value must
// have been encoded before, so that it has no cycle. untyped is true below an interface, where JSON cannot restore a
// type.
func checkComesBack(v reflect.Value, field string, untyped bool) error {
	if !v.IsValid() || !untyped && decodesItself(v.Type()) {
		return nil
	}
	switch v.Kind() { //nolint:exhaustive // the other kinds are plain
	case reflect.Interface, reflect.Pointer:
		return checkComesBack(v.Elem(), field, untyped || v.Kind() == reflect.Interface)
	case reflect.Slice, reflect.Array:
		for i := range v.Len() {
			if err := checkComesBack(v.Index(i), fmt.Sprintf("%s[%d]", field, i), untyped); err != nil {
				return err
			}
		}
	case reflect.Map:
		if untyped && v.Type().Key().Kind() != reflect.String {
			return untypedError(v, field)
		}
		for key, item := range v.Seq2() {
			if err := checkComesBack(item, fmt.Sprintf("%s[%v]", field, key), untyped); err != nil {
				return err
			}
		}
	case reflect.Struct:
		if untyped {
			return untypedError(v, field)
		}
		return checkFieldsComeBack(v, field)
	}
	return nil
}

func checkFieldsComeBack(v reflect.Value, field string) error {
	anyExported := v.NumField() == 0
	for f, value := range v.Fields() {
		if !f.IsExported() && !f.Anonymous {
			continue
		}
		anyExported = true
		if f.Tag.Get("json") == "-" || !f.IsExported() {
			continue
		}
		if err := checkComesBack(value, field+"."+f.Name, false); err != nil {
			return err
		}
	}
	if !anyExported {
		return fmt.Errorf("client: %s would come back empty, because %s has no exported field; export its fields",
			field, v.Type())
	}
	return nil
}

func decodesItself(t reflect.Type) bool {
	return reflect.PointerTo(t).Implements(reflect.TypeFor[json.Unmarshaler]()) ||
		reflect.PointerTo(t).Implements(reflect.TypeFor[encoding.TextUnmarshaler]())
}

func untypedError(v reflect.Value, field string) error {
	return fmt.Errorf("client: %s is a %s in a value of the type any, and would not come back as one; "+
		"give the checkpoint a struct type with such a field", field, v.Type())
}
