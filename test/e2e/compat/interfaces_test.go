//go:build compat

package compat

import (
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/test/breaks"
	"github.com/coordsvc/coordsvc/test/program"
)

func read(t *testing.T, file string) string {
	t.Helper()
	text, err := os.ReadFile(file)
	require.NoError(t, err)
	return string(text)
}

// versions returns the text of a file in the baseline, and in this tree.
func versions(t *testing.T, name string) (released, current string) {
	t.Helper()
	return read(t, program.BaselineSource(t, name)), read(t, program.Path(t, name))
}

// changed replaces every occurrence of a text, and fails if there is none.
func changed(t *testing.T, text, old, replacement string) string {
	t.Helper()
	require.Positive(t, strings.Count(text, old), "there is no %q to replace", old)
	return strings.ReplaceAll(text, old, replacement)
}

// run returns the output of a program that runs in a directory.
func run(t *testing.T, dir, name string, args ...string) string {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), name, args...)
	cmd.Dir = dir
	var stderr strings.Builder
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	require.NoError(t, err, "%s%s", out, &stderr)
	return string(out)
}

// lines returns the lines of a text that are not empty.
func lines(text string) []string {
	return strings.FieldsFunc(text, func(r rune) bool { return r == '\n' })
}

func TestCompatGoAPI(t *testing.T) {
	t.Parallel()
	// Only the generated client implements these interfaces.
	allowed := regexp.MustCompile(`(?m)^- Client(WithResponses)?Interface\.\w+: added\n`)
	apidiff := program.Built(t, "apidiff")
	var found []string
	for _, pkg := range []string{"", "/client", "/client/rest"} {
		pkg = "github.com/coordsvc/coordsvc" + pkg
		released := filepath.Join(t.TempDir(), "api")
		run(t, program.BaselineSource(t, "."), apidiff, "-w", released, pkg)
		for _, line := range lines(allowed.ReplaceAllString(run(t, ".", apidiff, "-incompatible", released, pkg), "")) {
			found = append(found, path.Base(pkg)+"."+strings.TrimPrefix(line, "- "))
		}
	}
	breaks.Check(t, found)
}

var (
	commandLine = regexp.MustCompile(`(?m)^ {2}([a-z-]+) +[A-Z]`)
	examples    = regexp.MustCompile(`(?s)Examples:\n.*?\n\n`)
	flagLine    = regexp.MustCompile(`(?m)^  (-\w,|   ) (--[a-z-]+(?: \S+)?).*?(\(default (?:"[^"]*"|\S+)\))?$`)
)

// helpOf returns "" if the command does not exist, even if its parent's help stands in for it.
func helpOf(t *testing.T, binary string, command []string) string {
	t.Helper()
	help, _ := exec.CommandContext(t.Context(), binary, slices.Concat(command, []string{"--help"})...).Output()
	if !regexp.MustCompile(`Usage:\n  ` + strings.Join(slices.Concat([]string{"coordsvc"}, command), " ") + `\s`).Match(help) {
		return ""
	}
	return string(help)
}

// commands lists a command and all that its help names below it.
func commands(t *testing.T, binary string, command ...string) [][]string {
	t.Helper()
	all := [][]string{command}
	_, usage, _ := strings.Cut(helpOf(t, binary, command), "Usage:")
	_, sections, _ := strings.Cut(usage, "\n\n")
	for _, m := range commandLine.FindAllStringSubmatch(examples.ReplaceAllString(sections, ""), -1) {
		all = append(all, commands(t, binary, slices.Concat(command, m[1:])...)...)
	}
	return all
}

// flags lists commands, and their flags with their types, short forms and defaults.
func flags(t *testing.T, binary string, commands [][]string) (all []string) {
	t.Helper()
	for _, command := range commands {
		name, help := strings.Join(command, " "), helpOf(t, binary, command)
		if help != "" {
			all = append(all, name)
		}
		for _, m := range flagLine.FindAllStringSubmatch(help, -1) {
			flag := strings.Replace(m[2], "stringArray", "string", 1) // both take the same text
			all = append(all, name+" "+flag+m[3])
			if m[1][0] == '-' {
				all = append(all, name+" "+m[1]+flag)
			}
		}
	}
	return all
}

// A released command must keep working even if the help no longer lists it.
func TestCompatCommandsAndFlags(t *testing.T) {
	t.Parallel()
	current := program.Current(t)
	promised := commands(t, program.BaselineCoordsvc(t))
	released := flags(t, program.BaselineCoordsvc(t), promised)
	require.Subset(t, released, []string{"token new", "shutdown --drain-timeout duration(default 30s)"})
	breaks.Check(t, breaks.Lost(released, flags(t, current, promised)))
}

// Other checks keep the two current files equal to what the program does.
func TestCompatSettingsAndMetricTypes(t *testing.T) {
	t.Parallel()
	var found []string
	for file, promised := range map[string]*regexp.Regexp{
		// All columns but the description: flag, variable, form, default.
		"docs/configuration.md":                regexp.MustCompile("(?m)^\\| `[-a-z].* \\| "),
		"internal/app/testdata/metrics.golden": regexp.MustCompile(`(?m)^# TYPE .*`),
	} {
		released, current := versions(t, file)
		rows := promised.FindAllString(released, -1)
		require.Greater(t, len(rows), 20)
		found = append(found, breaks.Lost(rows, promised.FindAllString(current, -1))...)
	}
	breaks.Check(t, found)
}

func TestCompatKeysOfTheSettingsFile(t *testing.T) {
	t.Parallel()
	keys := func(binary string) []string {
		return regexp.MustCompile(`(?m)^\w+:`).FindAllString(run(t, ".", binary, "config", "check"), -1)
	}
	current := program.Current(t)
	released := keys(program.BaselineCoordsvc(t))
	require.Greater(t, len(released), 40)
	breaks.Check(t, breaks.Lost(released, keys(current)))
}
