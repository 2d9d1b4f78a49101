package api

import (
	"bytes"
	"cmp"
	_ "embed"
	"fmt"
	"html/template"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"

	"github.com/getkin/kin-openapi/openapi3"
)

//go:embed docs.css
var docsCSS string

//go:embed docs.html.tmpl
var docsTemplate string

// servedSpec is the contract with the server's address that this service has.
func servedSpec(spec []byte, basePath string) []byte {
	if basePath == "" {
		return spec
	}
	return bytes.Replace(spec, []byte("servers:\n  - url: /\n"), []byte("servers:\n  - url: "+basePath+"\n"), 1)
}

// renderDocs turns the contract into one page of HTML that needs nothing from elsewhere.
func renderDocs(doc *openapi3.T) ([]byte, error) {
	page, err := template.New("docs").Funcs(template.FuncMap{
		"prose": prose, "pretty": pretty, "rules": docsRules, "type": docsType, "operations": docsOperations,
		"properties": docsProperties,
		"row":        func(name string, p openapi3.Parameter) openapi3.Parameter { p.Name = name; return p },
	}).Parse(docsTemplate)
	if err != nil {
		return nil, fmt.Errorf("parse the template: %w", err)
	}
	var out bytes.Buffer
	err = page.Execute(&out, doc)
	return out.Bytes(), err
}

type docsOperation struct {
	*openapi3.Operation

	Method, Path string
	Parameters   openapi3.Parameters
}

// docsOperations lists those of a tag, or all for "", by path and then in the order in which a record lives.
func docsOperations(paths map[string]*openapi3.PathItem, tag string) (out []docsOperation) {
	for _, route := range slices.Sorted(maps.Keys(paths)) {
		for _, method := range []string{"POST", "PUT", "GET", "PATCH", "DELETE"} {
			if op := paths[route].GetOperation(method); op != nil && (tag == "" || slices.Contains(op.Tags, tag)) {
				out = append(out, docsOperation{
					op, method, route,
					slices.Concat(paths[route].Parameters, op.Parameters),
				})
			}
		}
	}
	return out
}

// docsProperties lists the required ones first, as rows like those of parameters.
func docsProperties(s *openapi3.Schema) []openapi3.Parameter {
	byRequired := map[bool][]openapi3.Parameter{}
	for _, name := range slices.Sorted(maps.Keys(s.Properties)) {
		row := openapi3.Parameter{Name: name, Schema: s.Properties[name], Required: slices.Contains(s.Required, name)}
		if row.Schema.Ref == "" {
			row.Description = row.Schema.Value.Description
		}
		byRequired[row.Required] = append(byRequired[row.Required], row)
	}
	return slices.Concat(byRequired[true], byRequired[false])
}

type docsLink struct{ Text, Schema string }

// docsType names a type, and the schema to link to if it has one of its own.
func docsType(ref *openapi3.SchemaRef) docsLink {
	of := func(kind string, inner docsLink) docsLink { return docsLink{kind + " of " + inner.Text, inner.Schema} }
	switch s := ref.Value; {
	case ref.Ref != "":
		return docsLink{path.Base(ref.Ref), path.Base(ref.Ref)}
	case len(s.AllOf) == 1:
		return docsType(s.AllOf[0])
	case s.Type.Is("array"):
		return of("array", docsType(s.Items))
	case s.Type.Is("object") && s.AdditionalProperties.Schema != nil:
		return of("map", docsType(s.AdditionalProperties.Schema))
	case s.Format == "date-time":
		return docsLink{Text: "timestamp"}
	}
	return docsLink{Text: strings.Join(ref.Value.Type.Slice(), " or ")}
}

// docsRules says what a value must keep to.
func docsRules(s *openapi3.Schema) []string {
	var out []string
	add := func(format string, args ...any) { out = append(out, fmt.Sprintf(format, args...)) }
	if len(s.Enum) > 0 {
		values := each(s.Enum, func(v any) string { return fmt.Sprintf("`%v`", cmp.Or[any](v, "null")) })
		add("one of %s", strings.Join(values, ", "))
	}
	if s.Min != nil {
		add("at least %v", *s.Min)
	}
	if s.Max != nil {
		add("at most %v", *s.Max)
	}
	if s.MaxLength != nil {
		add("%d to %d bytes", s.MinLength, *s.MaxLength)
	}
	if s.MaxItems != nil {
		add("at most %d items", *s.MaxItems)
	}
	if s.MaxProps != nil {
		add("at most %d keys", *s.MaxProps)
	}
	if s.Default != nil {
		add("default `%v`", s.Default)
	}
	return out
}

// pretty prints an example; text stays as it is.
func pretty(example any) (string, error) {
	if text, ok := example.(string); ok {
		return text, nil
	}
	text, err := json.Marshal(example, json.Deterministic(true), jsontext.WithIndent("  "))
	return string(text), err
}

// prose is the little Markdown that the contract uses: paragraphs, `code` and **bold**.
func prose(text string) template.HTML {
	var out strings.Builder
	for _, paragraph := range strings.Split(strings.TrimSpace(text), "\n\n") {
		if paragraph == "" {
			continue
		}
		out.WriteString("<p>")
		out.WriteString(inline(paragraph))
		out.WriteString("</p>")
	}
	return template.HTML(out.String()) //nolint:gosec // everything but our own tags is escaped
}

func inline(text string) string {
	var out strings.Builder
	for i, part := range strings.Split(text, "`") {
		escaped := template.HTMLEscapeString(part)
		if i%2 == 1 {
			out.WriteString("<code>" + escaped + "</code>")
			continue
		}
		for j, run := range strings.Split(escaped, "**") {
			if j%2 == 1 {
				run = "<strong>" + run + "</strong>"
			}
			out.WriteString(run)
		}
	}
	return out.String()
}
