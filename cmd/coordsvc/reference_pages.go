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
func pageCommand(s *streams, name string, data func() (any, error)) *cobra.Command {
	return &cobra.Command{
		Use: name, Short: "Write docs/" + name + ".md",
		RunE: func(*cobra.Command, []string) error {
			page, err := template.New(name+".tmpl").Funcs(template.FuncMap{"codes": codes}).ParseFS(pages, "*/*")
			content, unreadable := data()
			if err = errors.Join(err, unreadable); err != nil {
				return fmt.Errorf("write the page %s: %w", name, err)
			}
			return page.Execute(s.out, content)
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

func eventsPage() (any, error) {
	var s schema
	err := json.Unmarshal([]byte(webhook.EventSchema()), &s)
	return &s, err
}

// Optional are the keys that are not required.
func (s *schema) Optional() []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(s.Properties)), func(key string) bool {
		return slices.Contains(s.Required, key)
	})
}

// Form names the values of a key, apart from null.
func (s *schema) Form() string {
	name := s.Type
	if alternatives, nullable := name.([]any); nullable {
		name = alternatives[0]
	}
	values := slices.DeleteFunc(slices.Clone(s.Enum), func(value string) bool { return value == "" })
	return cmp.Or(codes(values), s.Format, fmt.Sprint(name))
}
