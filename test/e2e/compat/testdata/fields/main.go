// Fields prints the path and the JSON type of every field of every stored record. It runs in a release's tree, too.
package main

import (
	"encoding"
	"encoding/json"
	"fmt"
	"reflect"
	"strings"

	"github.com/coordsvc/coordsvc/internal/state"
)

func main() { printTables(reflect.ValueOf(state.New())) }

func printTables(v reflect.Value) {
	if v.Kind() != reflect.Struct {
		return
	}
	if get, isTable := reflect.PointerTo(v.Type()).MethodByName("Get"); isTable && v.FieldByName("family").IsValid() {
		printFields(v.FieldByName("family").String(), get.Type.Out(0))
		return
	}
	for i := range v.NumField() {
		printTables(v.Field(i))
	}
}

func printFields(path string, t reflect.Type) {
	switch kind := t.Kind(); {
	case kind == reflect.Pointer:
		printFields(path, t.Elem())
	case t.Implements(reflect.TypeFor[encoding.TextMarshaler]()):
		fmt.Println(path, "string")
	case t == reflect.TypeFor[json.RawMessage]():
		fmt.Println(path, "any")
	case kind == reflect.Slice || kind == reflect.Array:
		printFields(path+"[]", t.Elem())
	case kind == reflect.Map:
		printFields(path+"{}", t.Elem())
	case kind == reflect.Struct:
		printMembers(path, t)
	default:
		fmt.Println(path, strings.TrimRight(kind.String(), "0123456789"))
	}
}

func printMembers(path string, t reflect.Type) {
	for field := range t.Fields() {
		name, _, _ := strings.Cut(field.Tag.Get("json"), ",")
		switch {
		case name == "-":
		case name != "":
			printFields(path+"."+name, field.Type)
		case field.Anonymous:
			printFields(path, field.Type)
		case field.IsExported():
			printFields(path+"."+field.Name, field.Type)
		}
	}
}
