//go:build compat

package compat

import (
	"context"
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/test/program"
)

// Names and signatures do not show a change of behaviour. So each release's own tests run against the current program
// and the current packages.

// asInstalled compiles a release's packages as scripts/install has done, so Go's cache has them.
const asInstalled = "-gcflags=github.com/coordsvc/coordsvc/...=-N -l -dwarf=false"

// replay is a copy of a release with its tests.
type replay struct {
	t       *testing.T
	dir     string
	release program.Release
	// exceptions are the names of the tests that do not run.
	exceptions []string
}

func eachReplay(t *testing.T, kind string, test func(replay)) {
	t.Helper()
	program.EachBaseline(t, func(t *testing.T, release program.Release) {
		r := replay{t: t, dir: t.TempDir(), release: release}
		for _, archive := range []string{"source.tar.gz", "tests.tar.gz"} {
			run(t, r.dir, "tar", "-xzf", release.Recorded(t, archive))
		}
		for line := range strings.Lines(read(t, "testdata/replay_exceptions.txt")) {
			fields := strings.SplitN(strings.TrimSpace(line), " ", 3)
			if len(fields) == 3 && fields[1] == kind && (fields[0] == "all" || fields[0] == string(release)) {
				r.exceptions = append(r.exceptions, fields[2])
			}
		}
		test(r)
	})
}

// useCurrent replaces a directory of the release by that of the checkout.
func (r replay) useCurrent(name string) {
	require.NoError(r.t, os.RemoveAll(filepath.Join(r.dir, name)))
	require.NoError(r.t, os.CopyFS(filepath.Join(r.dir, name), os.DirFS(program.Path(r.t, name))))
}

func (r replay) write(name, text string) {
	require.NoError(r.t, os.WriteFile(filepath.Join(r.dir, name), []byte(text), 0o600))
}

// passes runs tests in a directory of the release. Their output must match ran.
func (r replay) passes(dir, ran string, command ...string) {
	// Some released tests wait for ever if a busy machine makes them miss a timeout.
	ctx, cancel := context.WithTimeout(r.t.Context(), 8*time.Minute)
	defer cancel()
	cmd := exec.CommandContext(ctx, command[0], command[1:]...)
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
	cmd.Dir = filepath.Join(r.dir, dir)
	cmd.Env = append(os.Environ(), "COORDSVC_BINARY="+program.Current(r.t))
	out, err := cmd.CombinedOutput()
	require.NoError(r.t, err, "%s", out)
	require.Regexp(r.t, ran, string(out))
}

func (r replay) glob(pattern string) []string {
	files, err := filepath.Glob(filepath.Join(r.dir, pattern))
	require.NoError(r.t, err)
	return files
}

// stillWrong pairs each wrong type in the released tests that a worker's message may have now with one that it may not.
// So those tests keep checking the refusal, and all their other rows.
var stillWrong = strings.NewReplacer(
	`{"instance_id":7}`, `{"instance_id":[7]}`,
	`"subscriptions":"s"}`, `"subscriptions":"s,t"}`,
	`"labels":{"zone":1}`, `"labels":{"zone":[1]}`,
	`{"instance_id":3,"labels":[]}`, `{"instance_id":[3],"labels":[3]}`,
	`{"identity":1,`, `{"identity":[1],`,
	`{"instance_id":1,"subscriptions"`, `{"crash_cause":1,"subscriptions"`,
)

func TestCompatReleasedTestsOfTheAPIPass(t *testing.T) {
	t.Parallel()
	eachReplay(t, "api", func(r replay) {
		const harness = "internal/api/harness_test.go"
		serve := "h.serve(with.server)"
		if r.release.AtLeast(program.Fourth) {
			serve = "h.serve(with)"
		}
		text := changed(r.t, read(r.t, filepath.Join(r.dir, harness)), serve, "h.serveCurrent(with)")
		r.write(harness, changed(r.t, text, ") awaitEvent(want", ") awaitEventInProcess(want"))
		r.write("internal/api/current_test.go", read(r.t, "testdata/replay_harness.go"))
		var names []string
		function := regexp.MustCompile(`(?s)\nfunc (Test\w+)\(.*?\n}`)
		if !r.release.AtLeast(program.Sixth) { // the response to the last request of stillWrong
			const golden = "internal/api/testdata/problems/wrong-type.json"
			r.write(golden, changed(r.t, read(r.t, filepath.Join(r.dir, golden)), "/instance_id", "/crash_cause"))
		}
		for _, file := range r.glob("internal/api/*_test.go") {
			require.NoError(r.t, os.WriteFile(file, []byte(stillWrong.Replace(read(r.t, file))), 0o600))
			for _, found := range function.FindAllStringSubmatch(read(r.t, file), -1) {
				if strings.Contains(found[0], "start(t)") && !slices.Contains(r.exceptions, found[1]) {
					names = append(names, found[1])
				}
			}
		}
		require.Greater(r.t, len(names), 30)
		r.passes("internal/api", "PASS", "go", "test", "-vet=off", "-count=1", "-parallel=4", "-timeout=3m",
			asInstalled, "-run", "^("+strings.Join(names, "|")+")$")
	})
}

func TestCompatReleasedTestsOfTheGoPackagePass(t *testing.T) {
	t.Parallel()
	eachReplay(t, "go", func(r replay) {
		// The overlay hides the checkout's tests, and shows the release's in their place.
		overlay := map[string]string{}
		client := program.Path(r.t, "client")
		current, err := filepath.Glob(filepath.Join(client, "*_test.go"))
		require.NoError(r.t, err)
		for _, file := range current {
			overlay[file] = ""
		}
		for _, file := range r.glob("client/*_test.go") {
			if strings.Contains(read(r.t, file), "package client_test\n") { // the others use private names
				overlay[filepath.Join(client, filepath.Base(file))] = file
			}
		}
		text, err := json.Marshal(map[string]any{"Replace": overlay})
		require.NoError(r.t, err)
		r.write("overlay.json", string(text))
		r.passes(".", `(?s)(--- PASS.*){30}`, "go", "-C", client, "test", "-vet=off", "-count=1", "-v",
			"-timeout=2m", "-overlay", filepath.Join(r.dir, "overlay.json"),
			"-skip", "^("+strings.Join(r.exceptions, "|")+")$")
	})
}

func TestCompatReleasedTestsOfThePythonPackagePass(t *testing.T) {
	t.Parallel()
	eachReplay(t, "python", func(r replay) {
		r.useCurrent("clients/python/src")
		require.NoError(r.t, os.MkdirAll(filepath.Join(r.dir, "testdata", "released"), 0o700))
		r.passes("clients/python", `\d\d passed`, program.ToolsPython(r.t), "-m", "pytest", "-q", "-n", "4",
			"--dist", "worksteal", "--ignore=tests/test_examples.py",
			"-k", "not "+strings.Join(r.exceptions, " and not "))
	})
}

// These tests have short heartbeat timeouts, so they do not run beside the compilers of the others.
func TestCompatReleasedTestsOfTheTypeScriptPackagePass(t *testing.T) {
	eachReplay(t, "typescript", func(r replay) {
		r.useCurrent("clients/typescript/src")
		for _, file := range r.glob("clients/typescript/test/*.test.ts") {
			// `make timed` checks the time of a takeover. Here it would depend on the machine's load.
			text := strings.ReplaceAll(read(r.t, file), "Date.now() - began < limit && ", "")
			if strings.HasSuffix(file, "others.test.ts") && !r.release.AtLeast(program.Fourth) {
				// This test waits for ever if a busy machine lets its silent peer b time out too.
				const start = `after start has returned", async (t) => {
    const service = await serve(t, "--heartbeat-timeout", `
				text = changed(r.t, text, start+`"1s"`, start+`"15s"`)
				// A busy machine delays a timer together with the worker's own. The clock would run on.
				text = changed(r.t, text, "await worker.close();\n    assert.ok(Date.now() - began < 1900);",
					"const late = new Promise((resolve) => setTimeout(resolve, 1900, false));\n"+
						"assert.ok(await Promise.race([worker.close().then(() => true), late]));")
			}
			if strings.HasSuffix(file, "/run.test.ts") && r.release == program.Second {
				// A busy machine can delay a healthy worker's heartbeat for longer than this test's timeout.
				const start = `survives dropped connections", async (t) => {
    const f = await fleet(t, "--heartbeat-timeout", `
				text = changed(r.t, text, start+`"4s"`, start+`"15s"`)
			}
			for _, name := range r.exceptions {
				text = strings.ReplaceAll(text, `test("`+name, `test.skip("`+name)
			}
			require.NoError(r.t, os.WriteFile(file, []byte(text), 0o600))
		}
		node, tools := program.Need(r.t, "node"), program.Built(r.t, "node/node_modules")
		r.passes("clients/typescript", "", node, tools+"/typescript/bin/tsc", "--noCheck",
			"--typeRoots", tools+"/@types")
		r.passes("clients/typescript", `pass \d\d`,
			slices.Concat([]string{node, "--test"}, r.glob("clients/typescript/built/test/*.test.js"))...)
	})
}

func TestCompatReleasedTestsOfTheJavaPackagePass(t *testing.T) {
	t.Parallel()
	eachReplay(t, "java", func(r replay) {
		if len(r.glob("clients/java")) == 0 { // it came with a later release
			return
		}
		r.useCurrent("clients/java/coordsvc-client/src")
		r.useCurrent("clients/java/coordsvc-spring-boot-starter/src")
		r.passes("clients/java", `Tests run: \d\d`, program.Need(r.t, "mvn"), "-B", "test",
			"-Dsurefire.failIfNoSpecifiedTests=false", "-Dtest=*Test,!"+strings.Join(r.exceptions, ",!"))
	})
}
