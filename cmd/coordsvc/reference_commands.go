//go:build reference

package main

import (
	"cmp"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

type flagRow struct{ Name, Default, Usage string }

type commandSection struct {
	Path, Use, Text, Example string
	Flags                    []flagRow
	// HasSettings is true if the command also has the settings of serve.
	HasSettings bool
}

// commandsPage returns the data for docs/commands.md. Flags that many commands share are listed only once.
func commandsPage(root *cobra.Command) (any, error) {
	serve, _, err := root.Find([]string{"serve"})
	if err != nil {
		return nil, err
	}
	caller, _, err := root.Find([]string{"workload", "delete"})
	if err != nil {
		return nil, err
	}
	settings := flagRows(serve)
	calling := slices.DeleteFunc(flagRows(caller), func(f flagRow) bool { return strings.Contains(f.Name, "--group") })
	var sections []commandSection
	for _, c := range runnable(root) {
		s := commandSection{
			Path: strings.TrimPrefix(c.CommandPath(), root.Name()+" "), Use: c.UseLine(),
			Text: markdown(cmp.Or(c.Long, c.Short+".")), Example: strings.ReplaceAll("\n"+c.Example, "\n  ", "\n")[1:],
			Flags: flagRows(c),
		}
		s.Flags, s.HasSettings = without(s.Flags, settings)
		if s.HasSettings {
			s.Text, _, _ = strings.Cut(s.Text, "\n\n") // the settings page has the rest
		}
		s.Flags, _ = without(s.Flags, calling)
		s.Flags = slices.DeleteFunc(s.Flags, func(f flagRow) bool { // the page explains --output once
			return strings.Contains(f.Name, "--group") && strings.HasSuffix(f.Usage, "argument")
		})
		if others := slices.DeleteFunc(slices.Clone(s.Flags), isOutput); len(others) < len(s.Flags) {
			s.Flags = others
			s.Use += " [-o json]"
		}
		sections = append(sections, s)
	}
	return map[string]any{"Calling": calling, "Commands": sections}, nil
}

func isOutput(f flagRow) bool { return strings.Contains(f.Name, "--output") }

func runnable(parent *cobra.Command) (all []*cobra.Command) {
	for _, c := range parent.Commands() {
		if !c.IsAvailableCommand() {
			continue
		}
		onlyGroups := c.HasAvailableSubCommands() && len(flagRows(c)) == 0
		if !onlyGroups {
			all = append(all, c)
		}
		all = append(all, runnable(c)...)
	}
	return all
}

func flagRows(c *cobra.Command) (rows []flagRow) {
	c.NonInheritedFlags().VisitAll(func(f *pflag.Flag) {
		if f.Hidden || f.Name == "help" {
			return
		}
		value, usage := pflag.UnquoteUsage(f)
		name := strings.TrimSpace("--" + f.Name + " " + value)
		if f.Shorthand != "" {
			name = "-" + f.Shorthand + ", " + name
		}
		row := flagRow{Name: code(name), Usage: usage}
		if !slices.Contains([]string{"false", "0", "0s", "[]"}, f.DefValue) {
			row.Default = code(f.DefValue)
		}
		rows = append(rows, row)
	})
	return rows
}

// without removes the shared flags from rows, if rows has all of them.
func without(rows, shared []flagRow) (rest []flagRow, found bool) {
	rest = slices.DeleteFunc(slices.Clone(rows), func(f flagRow) bool { return slices.Contains(shared, f) })
	if len(rest)+len(shared) != len(rows) {
		return rows, false
	}
	return rest, true
}
