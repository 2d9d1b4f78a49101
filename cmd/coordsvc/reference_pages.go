//go:build reference

package main

import (
	"cmp"
	"embed"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"text/template"

	"github.com/spf13/cobra"

	"github.com/coordsvc/coordsvc/internal/api"
	"github.com/coordsvc/coordsvc/internal/webhook"
)

//go:embed reference/*.tmpl
var pages embed.FS

// pageCommand writes a page of the documentation from its template.
func pageCommand(name string, data func() (any, error)) *cobra.Command {
	return &cobra.Command{
		Use: name, Short: "Write docs/" + name + ".md",
		RunE: func(cmd *cobra.Command, _ []string) error {
			page, err := template.New(name+".tmpl").Funcs(template.FuncMap{"codes": codes}).ParseFS(pages, "*/*")
			content, unreadable := data()
			if err = errors.Join(err, unreadable); err != nil {
				return fmt.Errorf("write the page %s: %w", name, err)
			}
			return page.Execute(cmd.OutOrStdout(), content)
		},
	}
}

func codes(names []string) string { return code(strings.Join(names, "`, `")) }

func errorsPage() (any, error) { return api.ProblemTypes(), nil }

// schema is the part of a JSON Schema that the page of events shows.
type schema struct {
	Description string             `json:"description"`
	Type        any                `json:"type"`
	Format      string             `json:"format"`
	Enum        []string           `json:"enum"`
	Examples    []string           `json:"examples"`
	Required    []string           `json:"required"`
	Properties  map[string]*schema `json:"properties"`
	Defs        map[string]*schema `json:"$defs"`
}

// eventFamily has the event types with one prefix, such as "peer.". Keys are the fields that all of them have.
type eventFamily struct {
	Name, Keys string
	Types      []eventType
}

type eventType struct{ Name, Description, Keys string }

func eventsPage() (any, error) {
	var s schema
	if err := json.Unmarshal([]byte(webhook.EventSchema()), &s); err != nil {
		return nil, fmt.Errorf("read the event schema: %w", err)
	}
	var order []string
	types := map[string][]string{}
	for _, name := range s.Properties["type"].Examples {
		family, _, _ := strings.Cut(name, ".")
		if types[family] == nil {
			order = append(order, family)
		}
		types[family] = append(types[family], name)
	}
	families := make([]eventFamily, 0, len(order))
	for _, name := range order {
		families = append(families, s.family(name, types[name]))
	}
	return map[string]any{"Families": families, "Keys": s.Defs["data"].Properties}, nil
}

func (s *schema) family(name string, types []string) eventFamily {
	shared := s.Defs[types[0]].keys()
	for _, t := range types {
		keys := s.Defs[t].keys()
		shared = slices.DeleteFunc(shared, func(key string) bool { return !slices.Contains(keys, key) })
	}
	family := eventFamily{Name: name, Keys: strings.Join(shared, ", ")}
	for _, t := range types {
		own := slices.DeleteFunc(s.Defs[t].keys(), func(key string) bool { return slices.Contains(shared, key) })
		description, action, _ := strings.Cut(s.Defs[t].Description, "\n\nWhat to do: ")
		if action != "Nothing." {
			description += " " + action
		}
		family.Types = append(family.Types, eventType{t, description, strings.Join(own, ", ")})
	}
	return family
}

// keys returns the required keys as Markdown, followed by the optional ones in parentheses.
func (s *schema) keys() []string {
	var keys []string
	for _, key := range s.Required {
		keys = append(keys, code(key))
	}
	for _, key := range slices.Sorted(maps.Keys(s.Properties)) {
		if !slices.Contains(s.Required, key) {
			keys = append(keys, "("+code(key)+")")
		}
	}
	return keys
}

// Form describes the values that a key can have, apart from null.
func (s *schema) Form() string {
	name := s.Type
	if alternatives, nullable := name.([]any); nullable {
		name = alternatives[0]
	}
	values := slices.DeleteFunc(slices.Clone(s.Enum), func(value string) bool { return value == "" })
	return cmp.Or(codes(values), s.Format, fmt.Sprint(name))
}
