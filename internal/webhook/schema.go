package webhook

import (
	"cmp"
	_ "embed" // the schema is part of the contract
	"encoding/json"
	"strings"

	"github.com/coordsvc/coordsvc/internal/model"
)

// schemaOfKeys describes an event's envelope, and each key that any payload can have.
//
//go:embed schema/keys.json
var schemaOfKeys []byte

type schemaObject = map[string]any

// EventSchema is the JSON Schema (2020-12) of every event, with one definition per type under $defs. `make generate`
// publishes it as schema/event.schema.json.
func EventSchema() string {
	var schema schemaObject
	_ = json.Unmarshal(schemaOfKeys, &schema) // a test compiles the result
	definitions := objectAt(schema, "$defs")
	var types []model.EventType
	var conditions []schemaObject
	specs := model.EventSpecs()
	for i := range specs {
		name := string(specs[i].Type)
		types = append(types, specs[i].Type)
		definitions[name] = payloadSchema(&specs[i])
		conditions = append(conditions, schemaObject{
			"if":   schemaObject{"properties": schemaObject{"type": schemaObject{"const": name}}},
			"then": schemaObject{"properties": schemaObject{"data": schemaObject{"$ref": "#/$defs/" + name}}},
		})
	}
	objectAt(objectAt(schema, "properties"), "type")["examples"] = types
	schema["allOf"] = conditions
	text, _ := json.MarshalIndent(schema, "", "  ") // it has only decoded JSON and strings
	return string(text)
}

func objectAt(parent schemaObject, key string) schemaObject {
	child, _ := parent[key].(schemaObject)
	return child
}

func payloadSchema(spec *model.EventSpec) schemaObject {
	var required []string
	properties := schemaObject{}
	for key := range strings.FieldsSeq(spec.Keys) {
		if optional := strings.Trim(key, "()"); optional != key {
			properties[optional] = schemaObject{}
		} else {
			required = append(required, key)
		}
	}
	if spec.Reasons != "" {
		properties["reason"] = schemaObject{"examples": strings.Fields(spec.Reasons)}
	}
	if spec.NotEmpty != "" {
		properties[spec.NotEmpty] = schemaObject{"minItems": 1}
	}
	payload := schemaObject{
		"description": spec.Meaning + "\n\nWhat to do: " + cmp.Or(spec.Action, "Nothing."),
		"allOf":       []schemaObject{{"$ref": "#/$defs/data"}}, "required": required,
	}
	if len(properties) > 0 {
		payload["properties"] = properties
	}
	return payload
}
