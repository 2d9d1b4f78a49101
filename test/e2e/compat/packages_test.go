//go:build compat

package compat

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/test/breaks"
	"github.com/coordsvc/coordsvc/test/program"
)

// plant is a change to a package that breaks programs, and what the check must then report.
type plant struct{ file, old, replacement, report string }

// checkPackage compares the current package with the released one, and then a copy with planted changes.
func checkPackage(t *testing.T, differences func(dir string) string, current string, plants []plant) {
	t.Helper()
	breaks.Check(t, lines(differences(current)))
	broken := t.TempDir()
	require.NoError(t, os.CopyFS(broken, os.DirFS(current)))
	for _, p := range plants {
		file := filepath.Join(broken, p.file)
		require.NoError(t, os.WriteFile(file, []byte(changed(t, read(t, file), p.old, p.replacement)), 0o600))
	}
	found := differences(broken)
	for _, p := range plants {
		assert.Contains(t, found, p.report)
	}
}

func TestCompatPythonAPI(t *testing.T) {
	t.Parallel()
	python, released := program.ToolsPython(t), program.BaselineSource(t, "clients/python/src")
	differences := func(dir string) string { return run(t, ".", python, "testdata/python_breaks.py", released, dir) }
	checkPackage(t, differences, program.Path(t, "clients/python/src"), []plant{
		{"coordsvc/__init__.py", "Unreachable", "Error", "coordsvc.Unreachable"},
		{"coordsvc/_share.py", "def progress(", "def advance(", "Share.progress"},
		{"coordsvc/_share.py", "self.index", "self.number", "Share.index can be read"},
		{"coordsvc/_share.py", "def token(", "def epoch(", "Share.token can be read"},
		{"coordsvc/_worker.py", "@serves.setter", "@serves.deleter", "Worker.serves has a setter"},
		{"coordsvc/_elector.py", "ttl: float = 15.0", "ttl: float = 5.0", "Elector.__init__(ttl)"},
		{"coordsvc/_worker.py", "serves:", "names:", "Worker.__init__(serves)"},
		{"coordsvc/webhooks.py", "def verify(", "async def verify(", "verify"},
		{"coordsvc/eventsource.py", "def run_projections(", "def project(", "run_projections"},
	})
}

func TestCompatTypeScriptAPI(t *testing.T) {
	t.Parallel()
	// The generator has TypeScript 5. The package's own compiler, TypeScript 7, has no stable API for scripts.
	node, tools := program.Need(t, "node"), program.Built(t, "generators/typescript/node_modules")
	released := program.TypeScriptPackage(t, program.BaselineSource(t, "clients/typescript"))
	current := program.TypeScriptPackage(t, program.Path(t, "clients/typescript"))
	differences := func(dir string) string {
		return run(t, ".", node, "testdata/typescript-breaks.cjs", tools, released+"/built/src", dir)
	}
	checkPackage(t, differences, current+"/built/src", []plant{
		{"index.d.ts", ", Unreachable", "", "Unreachable was removed"},
		{"share.d.ts", "progress(", "advance(", "Share.progress was removed"},
		{
			"share.d.ts", ", index?: number | undefined, config?: unknown, checkpoint?: unknown", "",
			"Share(2) was removed",
		},
		{"worker.d.ts", "failed?:", "crashed?:", "Worker.close(0).failed was removed"},
		{"worker.d.ts", "set serves(", "replace(", "the setter of Worker.serves was removed"},
		{
			"errors.d.ts", "Lost extends CoordsvcError", "Lost extends Error",
			"Lost extends CoordsvcError was removed",
		},
		{"elector.d.ts", "ttl?:", "lease?:", "ElectorOptions.ttl was removed"},
		{"options.d.ts", "capacity?:", "capacity:", "RunOptions has an incompatible type"},
		{"verify.d.ts", "secret: string", "secret: number", "verify has an incompatible type"},
		{"worker.d.ts", "drain(", "drain(force: boolean, ", "Worker has an incompatible type"},
	})
}

// javaJars builds the two jars of a version of clients/java, and returns their paths as japicmp takes them.
func javaJars(t *testing.T, source string, plants ...plant) string {
	t.Helper()
	dir := t.TempDir()
	modules := []string{"coordsvc-client", "coordsvc-spring-boot-starter"}
	for _, name := range []string{modules[0] + "/src", modules[1] + "/src", ".mvn"} {
		require.NoError(t, os.CopyFS(filepath.Join(dir, name), os.DirFS(filepath.Join(source, name))))
	}
	write := func(name, text string) {
		require.NoError(t, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600))
	}
	write("pom.xml", changed(t, read(t, source+"/pom.xml"), "<module>tests</module>", ""))
	for _, module := range modules {
		write(module+"/pom.xml", read(t, filepath.Join(source, module, "pom.xml")))
	}
	for _, p := range plants {
		write(p.file, changed(t, read(t, filepath.Join(dir, p.file)), p.old, p.replacement))
	}
	run(t, dir, program.Need(t, "mvn"), "-B", "-q", "package")
	jars, err := filepath.Glob(dir + "/*/target/*[0-9].jar")
	require.NoError(t, err)
	require.Len(t, jars, len(modules))
	return strings.Join(jars, ";")
}

func TestCompatJavaAPI(t *testing.T) {
	t.Parallel()
	plants := []plant{
		{
			"coordsvc-client/src/main/java/io/github/coordsvc/client/Elector.java",
			"public boolean isLeader(", "boolean isLeader(", "isLeader",
		},
		{
			"coordsvc-spring-boot-starter/src/main/java/io/github/coordsvc/spring/WorkerLifecycle.java",
			"public final class", "final class", "WorkerLifecycle",
		},
	}
	source := program.Path(t, "clients/java")
	current, broken := javaJars(t, source), javaJars(t, source, plants...)
	released := javaJars(t, program.BaselineSource(t, "clients/java"))
	differences := func(jars string) string {
		japicmp := program.Java("-cp", program.Built(t, "japicmp")+"/*", "japicmp.JApiCmp", "--only-incompatible",
			"--ignore-missing-classes", "--old", released, "--new", jars)
		// japicmp marks a break of binaries with ! and one of sources with *.
		marked := regexp.MustCompile(`(?m)^\s*[-+*=]{3}[!*].*`)
		return strings.Join(marked.FindAllString(run(t, ".", japicmp[0], japicmp[1:]...), -1), "\n")
	}
	breaks.Check(t, lines(differences(current)))
	found := differences(broken)
	for _, p := range plants {
		assert.Contains(t, found, p.report)
	}
}

// After a rollback of the service, the workers keep their new package.
func TestCompatThePythonPackageWorksWithTheReleasedService(t *testing.T) {
	t.Parallel()
	program.Pytest(t, program.ToolsPython(t), "--ignore=tests/eventsource_py", "tests/test_released.py")
}
