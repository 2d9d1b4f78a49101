//go:build reference

package main

import (
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/cobra/doc"
	"github.com/spf13/pflag"

	"github.com/coordsvc/coordsvc/internal/cli/settings"
	"github.com/coordsvc/coordsvc/internal/webhook"
)

// buildTimeCommands returns the commands that generate the man pages and the reference pages. They need the program's
// own commands and settings, but exist only with the build tag reference. Run them in the repository's root.
func buildTimeCommands() []*cobra.Command {
	parent := &cobra.Command{Use: "reference", Short: "Write the reference from the code", Hidden: true}
	parent.AddCommand(manCommand(), pageCommand("configuration", configurationPage),
		pageCommand("events", eventsPage), pageCommand("errors", errorsPage), &cobra.Command{
			Use: "event-schema", RunE: func(cmd *cobra.Command, _ []string) error {
				_, err := fmt.Fprintln(cmd.OutOrStdout(), webhook.EventSchema())
				return err
			},
		},
		pageCommand("api", apiPage), pageCommand("metrics", metricsPage), pageCommand("limits", limitsPage),
		pageCommand("commands", func() (any, error) { return commandsPage(parent.Root()) }))
	return []*cobra.Command{parent}
}

func manCommand() *cobra.Command {
	var epoch int64
	cmd := &cobra.Command{
		Use: "man DIRECTORY", Short: "Write a man page for each command", Args: cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := os.MkdirAll(args[0], 0o755); err != nil { //nolint:gosec // they are published
				return fmt.Errorf("make the directory of the man pages: %w", err)
			}
			root := cmd.Root()
			root.DisableAutoGenTag = true
			convertHelpToMarkdown(root)
			date := time.Unix(epoch, 0).UTC()
			header := &doc.GenManHeader{
				Section: "1", Date: &date, Source: "coordsvc " + buildInfo().Version, Manual: "coordsvc",
			}
			if err := doc.GenManTree(root, header, args[0]); err != nil {
				return fmt.Errorf("write man pages: %w", err)
			}
			return nil
		},
	}
	cmd.Flags().Int64Var(&epoch, "epoch", 0, "the pages' date, in seconds since 1970")
	return cmd
}

// convertHelpToMarkdown converts the help texts of c and its subcommands to Markdown, from which the man pages are
// generated.
func convertHelpToMarkdown(c *cobra.Command) {
	c.Long = markdown(c.Long)
	escape := strings.NewReplacer("[", `\[`, "]", `\]`, "<", `\<`, "*", `\*`)
	c.LocalFlags().VisitAll(func(f *pflag.Flag) { f.Usage = escape.Replace(f.Usage) })
	for _, sub := range c.Commands() {
		convertHelpToMarkdown(sub)
	}
}

// markdown turns the indented lines of a help text into Markdown code blocks.
func markdown(text string) string {
	var b strings.Builder
	verbatim := false
	for line := range strings.Lines(text) {
		indented := strings.HasPrefix(line, "  ")
		if indented != verbatim {
			b.WriteString("\n")
			verbatim = indented
		}
		if indented {
			b.WriteString("    ")
		}
		b.WriteString(line)
	}
	return b.String()
}

// settingRow is a setting as its reference page shows it.
type settingRow struct{ Name, Variable, Form, Default, Usage string }

type settingSection struct {
	Title string
	Rows  []settingRow
}

func configurationPage() (any, error) {
	var page struct {
		Sections []settingSection
		Groups   []settingRow
		Reserved []string
	}
	reference := settings.Describe()
	row := func(s settings.Description) settingRow {
		return settingRow{s.Name, s.Variable, formName(s.Form), code(s.Default), escapeCell(s.Usage)}
	}
	for _, s := range reference.Settings {
		if n := len(page.Sections); n == 0 || page.Sections[n-1].Title != s.Section {
			page.Sections = append(page.Sections, settingSection{Title: s.Section})
		}
		last := &page.Sections[len(page.Sections)-1]
		last.Rows = append(last.Rows, row(s))
	}
	for _, s := range reference.OfGroups {
		page.Groups = append(page.Groups, row(s))
	}
	page.Reserved = reference.Reserved
	return page, nil
}

func formName(kind string) string {
	if kind == "" {
		return "switch"
	}
	return strings.NewReplacer("<", "", ">", "", "|", " or ").Replace(kind)
}

func code(text string) string {
	if text == "" {
		return ""
	}
	return "`" + text + "`"
}

// escapeCell escapes text for a cell of a Markdown table.
func escapeCell(text string) string {
	return strings.NewReplacer("|", `\|`, "<", "&lt;", "\n", " ").Replace(text)
}
