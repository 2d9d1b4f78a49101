//go:build reference

package main

import (
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/cobra/doc"
	"github.com/spf13/pflag"

	"github.com/coordsvc/coordsvc/internal/app"
)

// buildTimeCommands write what is published beside the program. They know its commands and settings from the inside,
// but are no part of it: a service need not carry a Markdown renderer.
func buildTimeCommands(s *streams) []*cobra.Command {
	parent := &cobra.Command{Use: "reference", Short: "Write the reference from the code", Hidden: true}
	parent.AddCommand(manCommand(), settingsCommand(s),
		pageCommand(s, "events", eventsPage), pageCommand(s, "errors", errorsPage))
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
			prepare(root)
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

// prepare makes Markdown, which the man pages are made from, of the texts of c and of what is below it.
func prepare(c *cobra.Command) {
	c.Long = markdown(c.Long)
	escape := strings.NewReplacer("[", `\[`, "]", `\]`, "<", `\<`, "*", `\*`)
	c.LocalFlags().VisitAll(func(f *pflag.Flag) { f.Usage = escape.Replace(f.Usage) })
	for _, sub := range c.Commands() {
		prepare(sub)
	}
}

// markdown indents indented lines so far that they stay as they are.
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

func settingsCommand(s *streams) *cobra.Command {
	return &cobra.Command{
		Use: "configuration", Short: "Write the reference of the settings, as Markdown",
		RunE: func(*cobra.Command, []string) error {
			s.printf("%s", settingsReference())
			return nil
		},
	}
}

func settingsReference() string {
	var b strings.Builder
	b.WriteString(`<!-- Generated from cmd/coordsvc by make generate; change the settings there. -->

# Configuration

No setting is needed. Each is a flag of ` + "`coordsvc serve`" + `, an environment variable and a key of the YAML file that
` + "`--config`" + ` (` + "`" + envPrefix + "CONFIG`" + `) names; flags win over the environment, which wins over the file. An empty
variable counts as absent. An unknown or wrong setting stops the start with its name. ` + "`coordsvc config check`" + ` takes
the same settings and shows what is in force and why.

| form | is written | unit |
| --- | --- | --- |
`)
	for _, form := range forms() {
		fmt.Fprintf(&b, "| %s | %s | %s |\n", form[0], form[1], form[2])
	}
	writeSettings(&b)
	writeGroupSettings(&b)
	writeOtherVariables(&b)
	b.WriteString("\n`coordsvc serve` ignores the variables that are reserved for workers: `" + envPrefix +
		strings.Join(clientVariables(), "`, `"+envPrefix) + "`. Without a certificate it also ignores `" + envCAFile + "`.\n")
	return b.String()
}

func writeOtherVariables(b *strings.Builder) {
	const clients = "`heartbeat`, `shutdown`, `healthcheck`, `agent`"
	b.WriteString("\n## Other environment variables\n\n| variable | read by | meaning |\n| --- | --- | --- |\n")
	for _, v := range [][3]string{
		{envServer, clients, "The service's URL. The agent takes several, separated by commas."},
		{envToken, clients + ", `demo`", "The bearer token, unless `--token-file` is set."},
		{envCAFile, clients, "As `--tls-ca-file`."},
		{envWatchPreemption, "`agent`", "As `--watch-preemption`."},
		{envPreemptionEndpoint, "`agent`", "As `--preemption-endpoint`."},
		{envDrainOnRebalance, "`agent`", "As `--drain-on-rebalance`."},
		{envPrefix + "AGENT", "the agent's program", "The agent sets it to its own [URL](guides/agent.md)."},
		{"OTEL_…", "`serve`", "OpenTelemetry's variables for [traces](monitoring.md#traces)."},
	} {
		fmt.Fprintf(b, "| `%s` | %s | %s |\n", v[0], v[1], v[2])
	}
}

func writeSettings(b *strings.Builder) {
	defaults := app.Defaults()
	section := ""
	for _, s := range settings() {
		if s.section != section {
			section = s.section
			fmt.Fprintf(b,
				"\n## %s\n\n| flag | environment | key | form | default | meaning |\n| --- | --- | --- | --- | --- | --- |\n",
				section)
		}
		fmt.Fprintf(b, "| `--%s` | `%s` | `%s` | %s | %s | %s |\n",
			s.name, s.env(), s.key(), formName(s.kind), code(s.defaultText(&defaults)), cell(s.usage))
	}
}

func writeGroupSettings(b *strings.Builder) {
	b.WriteString(`
## Groups

Single groups have settings of their own, in the file alone: ` + "`groups: {NAME: {key: value}}`" + `. What is absent is as
for all groups.

| key | form | meaning |
| --- | --- | --- |
`)
	all := groupSettings()
	for _, key := range slices.Sorted(maps.Keys(all)) {
		fmt.Fprintf(b, "| `%s` | %s | %s |\n", key, formName(all[key].kind), cell(all[key].usage))
	}
}

// forms explain the kinds that do not speak for themselves.
func forms() [][3]string {
	return [][3]string{
		{"duration", "`500ms`, `15s`, `2h30m`", "each number has its own: `ns`, `us`, `ms`, `s`, `m`, `h`"},
		{"duration or off", "as a duration, or `off`", "as above"},
		{"size", "`65536`, `16KiB`, `1MiB`", "bytes unless `KiB`, `MiB` or `GiB` follows, multiples of 1024"},
		{"count", "`1000`, `1_000`", "what the meaning names"},
		{"switch", "`true` or `false`; the flag alone turns it on", ""},
		{"networks", "`10.0.0.0/8,fd00::/8`; in the file a list, too", ""},
	}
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

// cell is text in a Markdown table.
func cell(text string) string {
	return strings.NewReplacer("|", `\|`, "<", "&lt;", "\n", " ").Replace(text)
}
