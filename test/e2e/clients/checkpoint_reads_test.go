//go:build clients

package clients

import (
	"encoding/json"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"text/template"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"go.yaml.in/yaml/v4"

	"github.com/coordsvc/coordsvc/test/program"
)

// stepProgram is a row of testdata/checkpoint_reads/steps.yaml, which describes the fields.
type stepProgram struct {
	Name       string         `yaml:"name"`
	Handled    int            `yaml:"handled"`
	Changes    map[string]any `yaml:"changes"`
	Warns      bool           `yaml:"warns"`
	Python     string         `yaml:"python"`
	TypeScript string         `yaml:"typescript"`
	Java       string         `yaml:"java"`
}

const firstCheckpoint = `{"after": 0, "todo": ["a", "b", "c"], "done": []}`

// wanted returns what the program must print.
func (p stepProgram) wanted(t *testing.T) string {
	t.Helper()
	var checkpoint map[string]any
	require.NoError(t, json.Unmarshal([]byte(firstCheckpoint), &checkpoint))
	maps.Copy(checkpoint, p.Changes)
	maps.DeleteFunc(checkpoint, func(_ string, value any) bool { return value == nil })
	text, err := json.Marshal(map[string]any{"handled": p.Handled, "checkpoint": checkpoint})
	require.NoError(t, err)
	return string(text)
}

// stepLanguages have the file with all programs, and a function that builds that file with the package below root. The
// function returns the command that runs a program.
var stepLanguages = map[string]struct {
	file  string
	build func(t *testing.T, root, file string) []string
}{
	"Python": {"steps.py", func(t *testing.T, root, file string) []string {
		t.Helper()
		return []string{"PYTHONPATH=" + root + "/clients/python/src", program.ToolsPython(t), file}
	}},
	"TypeScript": {"steps.mjs", func(t *testing.T, root, file string) []string {
		t.Helper()
		return []string{"PACKAGE=" + program.TypeScriptPackage(t, root+"/clients/typescript"), "node", file}
	}},
	"Java": {"Steps.java", func(t *testing.T, root, file string) []string {
		t.Helper()
		program.Need(t, "javac")
		classes := t.TempDir()
		javac := exec.CommandContext(t.Context(), "env", "ROOT="+root, "sh", "-c", program.Javac+`"$0"`, file)
		javac.Dir = classes
		out, err := javac.CombinedOutput()
		require.NoError(t, err, "%s", out)
		return program.Java("-cp", classes, "io.github.coordsvc.client.Steps")
	}},
}

// writePrograms fills a language's template with the programs, and returns the file.
func writePrograms(t *testing.T, name string, programs []stepProgram) string {
	t.Helper()
	indent := func(code string) string { return "    " + strings.ReplaceAll(code, "\n", "\n    ") }
	source, err := template.New(name + ".tmpl").Funcs(template.FuncMap{"indent": indent}).
		ParseFiles("testdata/checkpoint_reads/" + name + ".tmpl")
	require.NoError(t, err)
	var text strings.Builder
	require.NoError(t, source.Execute(&text, programs))
	file := filepath.Join(t.TempDir(), name)
	require.NoError(t, os.WriteFile(file, []byte(text.String()), 0o600))
	return file
}

func runProgram(t *testing.T, command []string, index int) (printed, logged string) {
	t.Helper()
	args := slices.Concat(command, []string{strconv.Itoa(index), firstCheckpoint})
	cmd := exec.CommandContext(t.Context(), "env", args...)
	var stderr strings.Builder
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	require.NoError(t, err, "%s", &stderr)
	return string(out), stderr.String()
}

func TestEveryPackagesStepMayReadItsCheckpointMoreThanOnce(t *testing.T) {
	t.Parallel()
	table, err := os.ReadFile("testdata/checkpoint_reads/steps.yaml")
	require.NoError(t, err)
	var programs []stepProgram
	require.NoError(t, yaml.Unmarshal(table, &programs))
	require.NotEmpty(t, programs)
	for name, language := range stepLanguages {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			file := writePrograms(t, language.file, programs)
			command := language.build(t, program.Path(t, "."), file)
			for i, p := range programs {
				printed, logged := runProgram(t, command, i)
				assert.JSONEq(t, p.wanted(t), printed, p.Name)
				warnings := 0
				if p.Warns {
					warnings = 1
				}
				assert.Equal(t, warnings, strings.Count(logged, "read before you change"), "%s: %s", p.Name, logged)
			}
		})
	}
}
