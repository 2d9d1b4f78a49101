package cli

import (
	"os/exec"
	"regexp"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/coordsvc/coordsvc/internal/cli/settings"
	"github.com/coordsvc/coordsvc/internal/model/ranges"
)

// Braces are legal in a name, but a user most often means a range by them.

var likeARange = regexp.MustCompile(`[{}]|\[\w+(-|\.\.)\w+\]`)

// warnOfLiterals warns of each pattern that looks like a range but is taken literally.
func (s *streams) warnOfLiterals(patterns ...string) {
	for _, pattern := range patterns {
		r, err := ranges.Parse(pattern)
		if name, _ := r.Member(0); err == nil && likeARange.MatchString(name) {
			s.warnf("%q gives the literal name %q; a range has two numbers, as in a-{0..15}", pattern, name)
		}
	}
}

// warnOfRanges is like warnOfLiterals, for a flag that does not expand ranges.
func (s *streams) warnOfRanges(flag string, names []string) {
	for _, name := range names {
		if likeARange.MatchString(name) {
			s.warnf("--%s: %q is one literal name; only the agent's --each takes a range", flag, name)
		}
	}
}

// checkNotSplit rejects a list in which a name was split at a comma between braces.
func checkNotSplit(flag string, names []string) error {
	unclosed := func(name string) int { return strings.Count(name, "{") - strings.Count(name, "}") }
	for i, name := range names {
		last := slices.IndexFunc(names[i:], func(later string) bool { return unclosed(later) < 0 })
		if unclosed(name) > 0 && last > 0 {
			return usageError("--%s: commas separate names, so %q is cut apart; write each name out, as in a-eu,a-us",
				flag, strings.Join(names[i:i+last+1], ","))
		}
	}
	return nil
}

// warnOfEmptyIndex warns of a command that will get an empty {index}.
func (s *streams) warnOfEmptyIndex(patterns, command []string) {
	if !slices.ContainsFunc(command, func(arg string) bool { return strings.Contains(arg, "{index}") }) {
		return
	}
	for _, pattern := range patterns {
		r, err := ranges.Parse(pattern)
		_, number := r.Member(0)
		if _, isOpen := ranges.Open(pattern); isOpen {
			s.warnf("--each: the names of %q have no number, so {index} is empty; use {subscription}", pattern)
		} else if err == nil && number == "" {
			s.warnf("--each: %q is not a range, so {index} is empty. Put a range in quotes, or your shell "+
				"expands it: 'bot-{0..3}'. For plain names, use {subscription}", pattern)
		}
	}
}

// checkProgram rejects a command whose program is really part of a range, which the shell has expanded after an
// unquoted --each.
func checkProgram(patterns, command []string) error {
	stem := func(name string) string { return strings.TrimRight(name, "0123456789") }
	if len(command) == 0 {
		return nil
	}
	if _, err := exec.LookPath(command[0]); err == nil {
		return nil
	}
	if slices.ContainsFunc(patterns, func(p string) bool { return p != command[0] && stem(p) == stem(command[0]) }) {
		return usageError("--each: %q would be the program. Put a range in quotes, or your shell expands it", command[0])
	}
	return nil
}

var joinedLabels = regexp.MustCompile(`=.*,\s*[\w./-]+=`)

func (s *streams) warnOfJoinedLabels(labels []string) {
	for _, label := range labels {
		if joinedLabels.MatchString(label) {
			s.warnf("%q is one label; repeat --label for several", label)
		}
	}
}

// warnOfIgnoredVariables warns of each environment variable that looks like an attempt to set a flag, but is not read
// by this command.
func (s *streams) warnOfIgnoredVariables(cmd *cobra.Command) {
	for _, v := range []struct{ variable, flag, instead string }{
		{"SERVERS", "server", envServer},
		{"URL", "server", envServer},
		{"TOKEN_FILE", "token-file", envToken},
		{"CA_FILE", "tls-ca-file", envCAFile},
		{"GROUP", "group", ""},
		{"INSTANCE_ID", "instance-id", ""},
		{"INCARNATION", "incarnation", ""},
		{"SUBSCRIPTIONS", "subscriptions", ""},
		{"SUBSCRIPTIONS", "subscription", ""},
		{"LABELS", "label", ""},
		{"DRAIN_TIMEOUT", "drain-timeout", ""},
	} {
		flag := cmd.Flags().Lookup(v.flag)
		unset := flag != nil && !flag.Changed && (v.instead == "" || s.getenv(v.instead) == "")
		hasArgument := v.flag == "group" && cmd.HasParent() && cmd.Parent().Name() == "workload"
		isClient := cmd.Flags().Lookup("server") != nil
		if unset && !hasArgument && isClient && s.getenv(settings.EnvPrefix+v.variable) != "" {
			s.warnf("%s%s is ignored; use --%s", settings.EnvPrefix, v.variable, v.flag)
		}
	}
}
