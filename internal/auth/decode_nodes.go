package auth

import (
	"fmt"

	"go.yaml.in/yaml/v4"
)

// pair is a key of a mapping with its value.
type pair struct{ key, value *yaml.Node }

// mapping returns the keys and values of a YAML mapping. It records an error for any other kind of node, and for
// repeated keys.
func (d *decoder) mapping(node *yaml.Node, right string) []pair {
	mapping := resolved(node)
	if mapping.Kind != yaml.MappingNode {
		d.addError(node, "%s", right)
		return nil
	}
	var pairs []pair
	seen := map[string]bool{}
	for i := 0; i+1 < len(mapping.Content); i += 2 {
		key := mapping.Content[i]
		value := resolved(mapping.Content[i+1])
		if seen[key.Value] {
			d.addError(key, "%s appears twice; keep one", quoted(key.Value))
			continue
		}
		seen[key.Value] = true
		pairs = append(pairs, pair{key, value})
	}
	return pairs
}

// resolved returns the target of a YAML alias, and any other node unchanged.
func resolved(node *yaml.Node) *yaml.Node {
	if node.Kind == yaml.AliasNode {
		return node.Alias
	}
	return node
}

// nameOf returns the name in an entry's node, formatted as a prefix for error messages, if it has one.
func nameOf(node *yaml.Node) string {
	for i := 0; i+1 < len(node.Content) && node.Kind == yaml.MappingNode; i += 2 {
		if node.Content[i].Value == "name" {
			return " (" + quoted(node.Content[i+1].Value) + ")"
		}
	}
	return ""
}

// text reads a scalar as a string, whatever its YAML type, because an id may consist of digits.
func (d *decoder) text(key string, node *yaml.Node) string {
	switch {
	case isNull(node):
		d.addError(node, "%s has no value; give it one", key)
	case node.Kind != yaml.ScalarNode || node.ShortTag() == "!!binary":
		d.addError(node, "%s must be a plain value", key)
	default:
		return node.Value
	}
	return ""
}

// texts reads a list. It refuses an empty one, which looks like "none", although a missing list means "all".
func (d *decoder) texts(key string, node *yaml.Node) []string {
	if node.Kind != yaml.SequenceNode || len(node.Content) == 0 {
		d.addError(node, "%s must be a list with at least one item; leave it out for all", key)
		return nil
	}
	items := make([]string, len(node.Content))
	for i, item := range node.Content {
		items[i] = d.text(key, resolved(item))
	}
	return items
}

func isNull(node *yaml.Node) bool { return node.Kind == yaml.ScalarNode && node.ShortTag() == "!!null" }

// readList reads a list whose entries must have different keys. noun names an entry in error messages.
func readList[E any](d *decoder, list pair, noun string, read func(*yaml.Node) (entry E, key string)) (all []E) {
	if isNull(list.value) {
		return nil
	}
	if list.value.Kind != yaml.SequenceNode {
		d.addError(list.value, "%s must be a list", list.key.Value)
		return nil
	}
	lines := map[string]int{}
	for i, node := range list.value.Content {
		d.subject = fmt.Sprintf("%s %d: ", noun, i+1)
		e, key := read(node)
		if line, twice := lines[key]; twice {
			d.addError(node, "%s is in line %d too; keep one", quoted(key), line)
		}
		lines[key] = node.Line
		all = append(all, e)
	}
	d.subject = ""
	return all
}

func (d *decoder) require(node *yaml.Node, fields map[string]*yaml.Node, keys ...string) {
	for _, key := range keys {
		if fields[key] == nil && resolved(node).Kind == yaml.MappingNode {
			d.addError(node, "%s is missing", key)
		}
	}
}

func (d *decoder) readBool(p pair) (is bool) {
	if isNull(p.value) || p.value.Decode(&is) != nil {
		d.addError(p.value, "%s must be true or false", p.key.Value)
	}
	return is
}
