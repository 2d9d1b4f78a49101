//go:build e2e && engines && compat

package e2e

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/test/breaks"
	"github.com/coordsvc/coordsvc/test/program"
)

// script is a paragraph of testdata/scripts.txt, which describes the form.
type script struct {
	title string
	lines []scriptLine
}

type scriptLine struct {
	kind, command string
	// results are what a script can read. A recording has them below the line, each after a tab.
	results []string
}

func readScripts(t *testing.T, file string) (all []script) {
	t.Helper()
	text, err := os.ReadFile(file)
	require.NoError(t, err)
	for paragraph := range strings.SplitSeq(strings.TrimSpace(string(text)), "\n\n") {
		var s script
		for line := range strings.SplitSeq(paragraph, "\n") {
			kind, rest, _ := strings.Cut(line, " ")
			switch {
			case kind == "#":
				s.title = rest
			case line[0] == '\t':
				last := &s.lines[len(s.lines)-1]
				last.results = append(last.results, line[1:])
			default:
				s.lines = append(s.lines, scriptLine{kind: kind, command: strings.TrimSpace(rest)})
			}
		}
		if len(s.lines) > 0 {
			all = append(all, s)
		}
	}
	return all
}

// terminal runs lines with one build as coordsvc, beside a service of that build.
type terminal struct {
	t           *testing.T
	dir, server string
	// lastRelease is the release that the build can be rolled back to.
	lastRelease program.Release
}

func newTerminal(t *testing.T, build string, lastRelease program.Release) terminal {
	t.Helper()
	s, err := tryServeWith(t, build, nil, t.TempDir())
	require.NoError(t, err)
	dir := t.TempDir()
	require.NoError(t, os.Symlink(build, filepath.Join(dir, "coordsvc")))
	return terminal{t, dir, eager(s).url, lastRelease}
}

func (term terminal) bash(ctx context.Context, line string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, "bash", "-o", "pipefail", "-c", line)
	cmd.Dir = term.dir
	cmd.Env = []string{
		"PATH=" + term.dir + ":" + os.Getenv("PATH"), "COORDSVC_SERVER=" + term.server,
		"LAST_RELEASE=" + term.lastRelease.Commit(),
	}
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
	return cmd
}

func (term terminal) run(l scriptLine) (results []string) {
	t := term.t
	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute) // a rollout takes half a minute to fail
	defer cancel()
	switch l.kind {
	case "start":
		cmd := term.bash(t.Context(), l.command)
		require.NoError(t, cmd.Start())
		t.Cleanup(func() { _ = cmd.Wait() }) // it reports the kill
		return nil
	case "await":
		return term.await(ctx, l.command)
	}
	cmd := term.bash(ctx, l.command)
	cmd.Stderr = t.Output()
	out, _ := cmd.Output() // the code is a result
	exit := fmt.Sprint("exit ", cmd.ProcessState.ExitCode())
	if len(l.results) > 0 && l.results[0] != exit {
		return []string{exit} // the output is of another kind then
	}
	return append([]string{exit}, resultsIn(t, l.kind, string(out))...)
}

// await repeats a command until it succeeds, which has no result. Giving up is a result.
func (term terminal) await(ctx context.Context, command string) []string {
	for began := time.Now(); ; time.Sleep(300 * time.Millisecond) {
		out, err := term.bash(ctx, command).CombinedOutput()
		switch {
		case err == nil:
			return nil
		case time.Since(began) > patience:
			return []string{fmt.Sprintf("no success: %q", out)}
		}
	}
}

var (
	headingLine = regexp.MustCompile(`(?m)^[A-Z][A-Z -]* {2}[A-Z -]+$`)
	heading     = regexp.MustCompile(`\S+( \S+)*`)
)

// resultsIn returns what must stay of an output. More keys, and more columns at a table's end, only add results.
func resultsIn(t *testing.T, kind, out string) (results []string) {
	t.Helper()
	switch kind {
	case "exit":
		return nil
	case "text":
		results = []string{fmt.Sprintf("%q", out)}
	case "table":
		for table, line := range headingLine.FindAllString(out, -1) {
			for column, name := range heading.FindAllString(line, -1) {
				results = append(results, fmt.Sprintf("table %d, column %d: %q", table+1, column+1, name))
			}
		}
	case "json":
		var document any
		assert.NoError(t, json.Unmarshal([]byte(out), &document), out)
		results = slices.Compact(slices.Sorted(slices.Values(keysIn("$", document))))
	}
	assert.NotEmpty(t, results, "no %s in %q", kind, out)
	return results
}

func keysIn(path string, value any) (keys []string) {
	switch value := value.(type) {
	case nil:
		return []string{path}
	case object:
		for key, member := range value {
			keys = append(keys, keysIn(path+"."+key, member)...)
		}
		return append(keys, path+" object")
	case []any:
		for _, element := range value {
			keys = append(keys, keysIn(path+"[]", element)...)
		}
		return append(keys, path+" array")
	}
	return []string{fmt.Sprintf("%s %T", path, value)}
}

// lost returns the recorded results that are no longer there. A key that was null may have any type.
func lost(recorded, current []string) []string {
	return slices.DeleteFunc(slices.Clone(recorded), func(r string) bool {
		return slices.ContainsFunc(current, func(c string) bool { return c == r || strings.HasPrefix(c, r+" ") })
	})
}

func recordScripts(t *testing.T) {
	t.Helper()
	build, file := program.BaselineCoordsvc(t), program.Baseline().Recorded(t, "scripts.txt")
	var text []string
	for _, s := range readScripts(t, "testdata/scripts.txt") {
		term := newTerminal(t, build, program.Baseline().Previous())
		text = append(text, "# "+s.title)
		for _, l := range s.lines {
			results := term.run(l)
			if l.kind == "await" {
				require.Empty(t, results, l.command)
			}
			text = append(text, strings.Join(append([]string{l.kind + " " + l.command}, results...), "\n\t"))
		}
		text = append(text, "")
	}
	require.NoError(t, os.WriteFile(file, []byte(strings.Join(text, "\n")), 0o600))
}

func TestCompatScriptsReadTheSame(t *testing.T) {
	t.Parallel()
	if *recordRelease {
		recordScripts(t)
	}
	for _, s := range readScripts(t, program.Baseline().Recorded(t, "scripts.txt")) {
		t.Run(s.title, func(t *testing.T) {
			t.Parallel()
			term := newTerminal(t, binary, program.Baseline())
			var found []string
			for _, l := range s.lines {
				got := term.run(l)
				if gone := lost(l.results, got); len(gone) > 0 || (l.kind == "await" && got != nil) {
					found = append(found, l.command)
					t.Logf("%s\nthe release gave: %s\nthis tree gives: %s", l.command,
						strings.Join(gone, "; "), strings.Join(lost(got, l.results), "; "))
				}
			}
			breaks.Check(t, found)
		})
	}
}

func TestCompatScriptsAcceptOnlyAdditions(t *testing.T) {
	t.Parallel()
	const table, document = "NAME  LAST SEEN\na     now\n", `{"items": [{"id": 1}]}`
	for _, c := range []struct {
		kind, released, current string
		breaks                  bool
	}{
		{"table", table, "a line\nNAME    LAST SEEN  AGE\n", false},
		{"table", table, "NAME  AGE  LAST SEEN\n", true},
		{"table", table, "NAME  LAST\n", true},
		{"json", document, `{"items": [{"id": 2, "age": 3}]}`, false},
		{"json", document, `{"items": [{"id": "1"}]}`, true},
		{"json", document, `[{"id": 1}]`, true},
		{"json", `{"id": null}`, `{"id": 1}`, false},
		{"json", `{"id": null}`, `{"ids": null}`, true},
		{"text", "token\n", "token\nKeep it safe.\n", true},
	} {
		found := lost(resultsIn(t, c.kind, c.released), resultsIn(t, c.kind, c.current))
		assert.Equal(t, c.breaks, len(found) > 0, c.current)
	}
}

// The next release records only the commands that have a line.
func TestCompatScriptsCallEveryCommand(t *testing.T) {
	t.Parallel()
	lines, err := os.ReadFile("testdata/scripts.txt")
	require.NoError(t, err)
	reference, err := os.ReadFile(program.Path(t, "docs/commands.md"))
	require.NoError(t, err)
	commands := regexp.MustCompile(`(?m)^### (.*)`).FindAllStringSubmatch(string(reference), -1)
	require.Greater(t, len(commands), 40)
	for _, found := range commands {
		name, kinds := found[1], "exit|text|table|json"
		if strings.Contains(operate(t, "", strings.Fields(name+" --help")...).out, "-o, --output") {
			kinds = "json"
		}
		line := regexp.MustCompile(`(?m)^(` + kinds + `) .*coordsvc ` + name + `\b`)
		assert.True(t, line.Match(lines), "testdata/scripts.txt has no line of the kind %s for %s", kinds, name)
	}
}
