package contract

import (
	"maps"
	"path"
	"slices"
	"strings"
)

// Schema is the part of a schema that the service needs while it runs. The generated types do the rest.
type Schema struct {
	Ref           string             `yaml:"$ref"`
	Properties    map[string]*Schema `yaml:"properties"`
	Items         *Schema            `yaml:"items"`
	Enum          []string           `yaml:"enum"`
	MaxProperties *int               `yaml:"maxProperties"`
}

// Keys returns the names of an object's properties, in order. The schema may be nil.
func (s *Schema) Keys() []string {
	if s == nil {
		return nil
	}
	return slices.Sorted(maps.Keys(s.Properties))
}

// Parameter is a parameter in a call's path, query or headers.
type Parameter struct {
	Ref    string  `yaml:"$ref"`
	Name   string  `yaml:"name"`
	In     string  `yaml:"in"`
	Schema *Schema `yaml:"schema"`
}

// Body is the body of a request or a response.
type Body struct {
	Ref     string `yaml:"$ref"`
	Content map[string]struct {
		Schema *Schema `yaml:"schema"`
	} `yaml:"content"`
}

// JSON returns the schema of a JSON body, or nil if there is none.
func (b *Body) JSON() *Schema {
	if b == nil {
		return nil
	}
	return b.Content["application/json"].Schema
}

// Query returns the call's query parameters.
func (c *Call) Query() []*Parameter {
	return slices.DeleteFunc(slices.Clone(c.Parameters), func(p *Parameter) bool { return p.In != "query" })
}

// ResponseKeys returns the keys of the call's successful responses.
func (c *Call) ResponseKeys() (keys []string) {
	for status, response := range c.Responses {
		if strings.HasPrefix(status, "2") {
			keys = append(keys, response.JSON().Keys()...)
		}
	}
	return keys
}

// components has the definitions that a $ref can name.
type components struct {
	Schemas       map[string]*Schema    `yaml:"schemas"`
	Parameters    map[string]*Parameter `yaml:"parameters"`
	RequestBodies map[string]*Body      `yaml:"requestBodies"`
	Responses     map[string]*Body      `yaml:"responses"`
}

// deref returns what a reference names, or else the value itself.
func deref[T any](value *T, ref string, among map[string]*T) *T {
	if found := among[path.Base(ref)]; found != nil {
		return found
	}
	return value
}

// resolveCall replaces each reference in a call by what it names.
func (all *components) resolveCall(call *Call) {
	for i, p := range call.Parameters {
		p = deref(p, p.Ref, all.Parameters)
		p.Schema = all.resolve(p.Schema)
		call.Parameters[i] = p
	}
	call.Request = all.resolveBody(call.Request, all.RequestBodies)
	for status, response := range call.Responses {
		call.Responses[status] = all.resolveBody(response, all.Responses)
	}
}

func (all *components) resolveBody(b *Body, among map[string]*Body) *Body {
	if b == nil {
		return nil
	}
	b = deref(b, b.Ref, among)
	for kind, content := range b.Content {
		content.Schema = all.resolve(content.Schema)
		b.Content[kind] = content
	}
	return b
}

// resolve replaces the references in a schema. The contract has no schema that contains itself.
func (all *components) resolve(s *Schema) *Schema {
	if s == nil {
		return nil
	}
	s = deref(s, s.Ref, all.Schemas)
	s.Items = all.resolve(s.Items)
	for key, property := range s.Properties {
		s.Properties[key] = all.resolve(property)
	}
	return s
}
