package model

import (
	"cmp"
	"encoding/json"
	"maps"
	"slices"
	"strings"
)

// Title returns the name by which people know the changed object.
func (c *Change) Title() string { return cmp.Or(c.Label, c.Name) }

// Verb returns "created" or "deleted", or "" for an object that has only changed.
func (c *Change) Verb() string {
	switch {
	case c.Before == nil && c.After != nil:
		return "created"
	case c.Before != nil && c.After == nil:
		return "deleted"
	}
	return ""
}

// FieldChange says how one field of an object has changed. Text is such as "old → new", or "added a, b".
type FieldChange struct{ Field, Text string }

// Fields returns the changed fields, sorted by name. Of a list it names only the items that came or went, so that a
// search for any other item does not find the change.
func (c *Change) Fields() (all []FieldChange) {
	var before, after map[string]any
	decodeFields(c.Before, &before)
	decodeFields(c.After, &after)
	names := slices.Concat(slices.Collect(maps.Keys(before)), slices.Collect(maps.Keys(after)))
	for _, name := range slices.Compact(slices.Sorted(slices.Values(names))) {
		text := describeListChange(before[name], after[name])
		switch {
		case c.Before == nil:
			text = valueText(after[name])
		case c.After == nil:
			text = valueText(before[name])
		case text == "":
			text = valueText(before[name]) + " → " + valueText(after[name])
		}
		all = append(all, FieldChange{strings.ReplaceAll(name, "_", " "), text})
	}
	return all
}

func decodeFields(text json.RawMessage, into *map[string]any) {
	decoder := json.NewDecoder(strings.NewReader(string(text)))
	decoder.UseNumber()
	_ = decoder.Decode(into) // an object that does not exist has no fields
}

// describeListChange returns "" unless a list has changed in part.
func describeListChange(before, after any) string {
	was, _ := before.([]any)
	is, _ := after.([]any)
	if len(was) == 0 || len(is) == 0 { // an empty list often stands for all
		return ""
	}
	var parts []string
	add := func(verb string, list, other []any) {
		list = slices.DeleteFunc(slices.Clone(list), func(item any) bool { return slices.Contains(other, item) })
		if len(list) > 0 {
			parts = append(parts, verb+" "+valueText(list))
		}
	}
	add("added", is, was)
	add("removed", was, is)
	return strings.Join(parts, "; ")
}

func valueText(value any) string {
	switch v := value.(type) {
	case nil:
		return "none"
	case string:
		return cmp.Or(v, "none")
	case []any:
		items := make([]string, len(v))
		for i := range v {
			items[i] = valueText(v[i])
		}
		return cmp.Or(strings.Join(items, ", "), "none")
	}
	text, _ := json.Marshal(value) //nolint:errchkjson // it came from JSON
	return string(text)
}
