package cli

import (
	"bytes"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/app"
	"github.com/coordsvc/coordsvc/internal/cli/settings"
)

// execute runs one command line and answers its exit code and what it wrote.
func execute(t *testing.T, environ []string, args ...string) (code int, stdout, stderr string) {
	t.Helper()
	var out, errOut bytes.Buffer
	build := app.Build{Version: "v1", Revision: "abc", GoVersion: runtime.Version()}
	root := rootCommand(&streams{out: &out, err: &errOut, environ: environ}, build)
	root.SetArgs(args)
	if err := root.ExecuteContext(t.Context()); err != nil {
		return exitCode(err), out.String(), err.Error()
	}
	return exitOK, out.String(), errOut.String()
}

func TestConfigCheckShowsWhatIsInForceAndItIsAConfiguration(t *testing.T) {
	file := writeFile(t,
		"webhook_proxy: http://u:hunter2@proxy:3128\ngroups:\n  my orders:\n    shared_subscriptions: true\n    heartbeat_timeout: 2s\n")
	code, out, errOut := execute(t, []string{"COORDSVC_DATA_DIR=/data"}, "config", "check", "--config", file,
		"--identity", "a: b # c")
	require.Equal(t, exitOK, code, errOut)
	for _, want := range []string{
		`identity: "a: b # c"`, "# flag --identity", "data_dir: /data", "# environment COORDSVC_DATA_DIR",
		"http://u:xxxxx@proxy:3128", file + ":1", "listen: 127.0.0.1:8080", "# default", `"my orders":`, file + ":5",
	} {
		assert.Contains(t, out, want)
	}
	assert.NotContains(t, out, "hunter2")

	again := writeFile(t, out)
	code, second, errOut := execute(t, nil, "config", "check", "--config", again)
	require.Equal(t, exitOK, code, errOut)
	strip := func(text string) (lines []string) {
		for line := range strings.Lines(text) {
			value, _, _ := strings.Cut(line, "  # ")
			lines = append(lines, strings.TrimRight(value, " \n"))
		}
		return lines
	}
	assert.Equal(t, strip(out), strip(second))
}

func TestServeHelpListsEverySettingWithItsDefault(t *testing.T) {
	code, out, _ := execute(t, nil, "serve", "--help")
	require.Equal(t, exitOK, code)
	for _, s := range settings.Describe().Settings {
		assert.Contains(t, out, "--"+s.Name)
		assert.Contains(t, out, s.Usage)
	}
	for _, want := range []string{
		"(default 15s)", "(default 1MiB)", "(default 24h)", "(default 127.0.0.1:8080)", "COORDSVC_DATA_DIR",
		"--config <file>", "\nLimits\n",
	} {
		assert.Contains(t, out, want)
	}
}

func TestVersionTellsTheBuild(t *testing.T) {
	code, out, _ := execute(t, nil, "version")
	require.Equal(t, exitOK, code)
	assert.Regexp(t, `^coordsvc v1\nrevision abc\ngo1\.\S+ \w+/\w+\n$`, out)
	code, out, _ = execute(t, nil, "version", "--json")
	require.Equal(t, exitOK, code)
	assert.Contains(t, out, `"go_version":"go1.`)
}

func writeFile(t *testing.T, text string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "coordsvc.yaml")
	require.NoError(t, os.WriteFile(path, []byte(text), 0o600))
	return path
}
