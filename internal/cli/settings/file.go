package settings

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"

	"go.yaml.in/yaml/v4"
)

// rawValue is the text of a setting from a flag, a variable or the file, with its source for error messages.
type rawValue struct {
	text string
	// from is the source: "flag", "environment" or "FILE:LINE".
	from string
	// as is the setting's name in its source, such as --listen, COORDSVC_LISTEN or listen.
	as string
}

func (g rawValue) String() string {
	if g.from == fromFlag || g.from == fromEnvironment {
		return g.as
	}
	return g.from + ": " + g.as
}

const (
	fromFlag        = "flag"
	fromEnvironment = "environment"
	fromDefault     = "default"
)

// configFile is a parsed configuration file: the values by key, and the groups' values by group and key.
type configFile struct {
	values map[string]rawValue
	groups map[string]map[string]rawValue
}

// fileReader walks the YAML nodes of a configuration file, and collects errors with their line numbers.
type fileReader struct {
	path   string
	faults []string
}

func (r *fileReader) addError(node *yaml.Node, format string, args ...any) {
	r.faults = append(r.faults, fmt.Sprintf("%s:%d: ", r.path, node.Line)+fmt.Sprintf(format, args...))
}

// readConfigFile parses a configuration file, and returns the errors in its structure. The caller validates the keys
// and values.
func readConfigFile(path string) (configFile, []string) {
	file := configFile{values: map[string]rawValue{}, groups: map[string]map[string]rawValue{}}
	content, err := os.ReadFile(path)
	if err != nil {
		return file, []string{fmt.Sprintf("--config: %v", err)}
	}
	var document, more yaml.Node
	decoder := yaml.NewDecoder(bytes.NewReader(content))
	if err := decoder.Decode(&document); errors.Is(err, io.EOF) {
		return file, nil // an empty file sets nothing
	} else if err != nil {
		return file, []string{fmt.Sprintf("%s: %v", path, err)}
	}
	if err := decoder.Decode(&more); !errors.Is(err, io.EOF) {
		return file, []string{path + ": holds more than one document; keep one"}
	}
	r := &fileReader{path: path}
	r.each(document.Content[0], "the file", func(key, value *yaml.Node) {
		if key.Value == "groups" {
			r.groups(value, file.groups)
			return
		}
		r.value(file.values, key, value, key.Value)
	})
	return file, r.faults
}

func (r *fileReader) groups(node *yaml.Node, groups map[string]map[string]rawValue) {
	r.each(node, "groups", func(name, settings *yaml.Node) {
		group := map[string]rawValue{}
		groups[name.Value] = group
		r.each(settings, "groups."+name.Value, func(key, value *yaml.Node) {
			r.value(group, key, value, "groups."+name.Value+"."+key.Value)
		})
	})
}

// each visits the keys of a mapping, refusing repeated ones.
func (r *fileReader) each(node *yaml.Node, what string, visit func(key, value *yaml.Node)) {
	if node.Kind == yaml.AliasNode {
		node = node.Alias
	}
	if isNull(node) {
		return
	}
	if node.Kind != yaml.MappingNode {
		r.addError(node, "%s must be a mapping of keys to values, such as `listen: 127.0.0.1:8080`", what)
		return
	}
	seen := map[string]bool{}
	for i := 0; i+1 < len(node.Content); i += 2 {
		key := node.Content[i]
		if seen[key.Value] {
			r.addError(key, "%s appears twice; keep one", key.Value)
			continue
		}
		seen[key.Value] = true
		visit(key, node.Content[i+1])
	}
}

// value reads a scalar, or a list of scalars as their comma-separated text.
func (r *fileReader) value(into map[string]rawValue, key, node *yaml.Node, as string) {
	if node.Kind == yaml.AliasNode {
		node = node.Alias
	}
	g := rawValue{from: fmt.Sprintf("%s:%d", r.path, key.Line), as: as}
	switch {
	case isNull(node):
		r.addError(key, "%s has no value; set one or remove the key", as)
		return
	case node.Kind == yaml.ScalarNode:
		g.text = node.Value
	case node.Kind == yaml.SequenceNode:
		parts := make([]string, len(node.Content))
		for i, item := range node.Content {
			if item.Kind != yaml.ScalarNode {
				r.addError(item, "%s must be a list of plain values", as)
				return
			}
			parts[i] = item.Value
		}
		g.text = strings.Join(parts, ",")
	default:
		r.addError(node, "%s must be a value, not a mapping", as)
		return
	}
	into[key.Value] = g
}

func isNull(node *yaml.Node) bool { return node.Kind == yaml.ScalarNode && node.Tag == "!!null" }
