package cli

import (
	"encoding/json"
	"errors"
	"strings"

	"github.com/spf13/cobra"
)

// outputFormat is the value of -o.
type outputFormat struct{ json bool }

// String implements pflag.Value.
func (o *outputFormat) String() string {
	if o.json {
		return "json"
	}
	return "text"
}

// Type implements pflag.Value.
func (o *outputFormat) Type() string { return "format" }

// Set implements pflag.Value.
func (o *outputFormat) Set(text string) error {
	text = strings.ToLower(strings.TrimSpace(text))
	if text != "json" && text != "text" {
		return errors.New("give text or json")
	}
	o.json = text == "json"
	return nil
}

func (o *outputFormat) register(cmd *cobra.Command) {
	cmd.Flags().VarP(o, "output", "o", "text or json")
}

// registerWithOutput registers the flags of a command that prints text or JSON.
func (f *clientFlags) registerWithOutput(cmd *cobra.Command) {
	f.register(cmd)
	f.output.register(cmd)
}

// printf prints text for people, unless --quiet or -o json is set.
func (f *clientFlags) printf(format string, args ...any) {
	if !f.quiet && !f.output.json {
		f.streams.printf(format, args...)
	}
}

// printJSON prints a value if -o json is set.
func (f *clientFlags) printJSON(value any) error {
	if !f.output.json || f.quiet {
		return nil
	}
	return f.streams.printJSON(value)
}

func (s *streams) printJSON(value any) error {
	out := json.NewEncoder(s.out)
	out.SetIndent("", "  ")
	out.SetEscapeHTML(false)
	return out.Encode(value)
}

func textOr(text *string, otherwise string) string {
	if text == nil {
		return otherwise
	}
	return *text
}

// nonBlank returns nil for a flag that is unset or blank.
func nonBlank(text string) *string {
	text = strings.TrimSpace(text)
	if text != "" {
		return &text
	}
	return nil
}
