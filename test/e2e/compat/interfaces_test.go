//go:build e2e

package compat

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/test/program"
)

// path returns the absolute path of a file of the repository.
func path(t *testing.T, name string) string {
	t.Helper()
	abs, err := filepath.Abs(filepath.Join("..", "..", "..", name))
	require.NoError(t, err)
	return abs
}

func read(t *testing.T, name string) string {
	t.Helper()
	text, err := os.ReadFile(path(t, name))
	require.NoError(t, err)
	return string(text)
}

// run returns the output of a program that runs in a directory of the repository.
func run(t *testing.T, dir, name string, args ...string) string {
	t.Helper()
	require.FileExists(t, name, "run make compat-deps")
	cmd := exec.CommandContext(t.Context(), name, args...)
	cmd.Dir = path(t, dir)
	var stderr strings.Builder
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	require.NoError(t, err, "%s%s", out, &stderr)
	return string(out)
}

func TestCompatHTTPContract(t *testing.T) {
	t.Parallel()
	breaks := func(contract string) string {
		return strings.TrimSpace(run(t, ".", path(t, "bin/oasdiff"), "breaking", "--format", "json", "--flatten-params",
			"--severity-levels", "test/e2e/compat/testdata/severity.txt", "testdata/released/openapi.yaml", contract))
	}
	assert.Equal(t, "[]", breaks("openapi.yaml"))

	broken := filepath.Join(t.TempDir(), "openapi.yaml")
	renamed := strings.ReplaceAll(read(t, "openapi.yaml"), "load_factor", "load")
	require.NoError(t, os.WriteFile(broken, []byte(renamed), 0o600))
	assert.Contains(t, breaks(broken), "load_factor", "the check detects a renamed field")
}

func TestCompatGoAPI(t *testing.T) {
	t.Parallel()
	// Only the generated client implements these interfaces.
	allowed := regexp.MustCompile(`(?m)^- Client(WithResponses)?Interface\.\w+: added\n`)
	apidiff := path(t, "bin/apidiff")
	for _, pkg := range []string{"", "/client", "/client/rest"} {
		pkg = "github.com/coordsvc/coordsvc" + pkg
		released := filepath.Join(t.TempDir(), "api")
		run(t, "bin/released", apidiff, "-w", released, pkg)
		assert.Empty(t, allowed.ReplaceAllString(run(t, ".", apidiff, "-incompatible", released, pkg), ""), pkg)
	}
}

var (
	commandLine = regexp.MustCompile(`(?m)^ {2}([a-z]+) +[A-Z]`)
	flagLine    = regexp.MustCompile(`(?m)^  (-\w,|   ) (--[a-z-]+(?: \S+)?).*?(\(default [^)]*\))?$`)
)

// flags lists a command, its flags with their types, short forms and defaults, and the same for its subcommands.
func flags(t *testing.T, binary string, command ...string) []string {
	t.Helper()
	help, name := run(t, ".", binary, slices.Concat(command, []string{"--help"})...), strings.Join(command, " ")
	all := []string{name}
	for _, m := range flagLine.FindAllStringSubmatch(help, -1) {
		all = append(all, name+" "+m[2]+m[3])
		if m[1][0] == '-' {
			all = append(all, name+" "+m[1]+m[2])
		}
	}
	_, commands, _ := strings.Cut(help, "Available Commands:")
	for _, m := range commandLine.FindAllStringSubmatch(commands, -1) {
		all = append(all, flags(t, binary, slices.Concat(command, m[1:])...)...)
	}
	return all
}

func TestCompatCommandsAndFlags(t *testing.T) {
	t.Parallel()
	current, err := program.Coordsvc()
	require.NoError(t, err)
	released := flags(t, path(t, "bin/released/coordsvc"))
	require.Subset(t, released, []string{"token new", "shutdown --drain-timeout duration(default 30s)"})
	assert.Subset(t, flags(t, current), released)
}

// Other checks keep the two current files equal to what the program does.
func TestCompatSettingsAndMetricTypes(t *testing.T) {
	t.Parallel()
	current, err := program.Coordsvc()
	require.NoError(t, err)
	// The released page has a column of keys. The current program must still print each.
	key := regexp.MustCompile("(`COORDSVC_\\w+` \\| )`(\\w+)` \\| ")
	effective := run(t, ".", current, "config", "check")
	keys := key.FindAllStringSubmatch(read(t, "testdata/released/configuration.md"), -1)
	require.Greater(t, len(keys), 40)
	for _, m := range keys {
		assert.Regexp(t, "(?m)^"+m[2]+":", effective)
	}
	for current, promised := range map[string]*regexp.Regexp{
		// All columns but the description: flag, variable, form, default.
		"docs/configuration.md":                regexp.MustCompile("(?m)^\\| `[-a-z].* \\| "),
		"internal/app/testdata/metrics.golden": regexp.MustCompile(`(?m)^# TYPE .*`),
	} {
		text := key.ReplaceAllString(read(t, "testdata/released/"+filepath.Base(current)), "$1")
		released := promised.FindAllString(text, -1)
		require.Greater(t, len(released), 20)
		assert.Subset(t, promised.FindAllString(read(t, current), -1), released, current)
	}
}
