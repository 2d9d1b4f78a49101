//go:build clients

package clients_test

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/test/program"
)

// The examples come from the clients' pages. Only the line that stands for the work is
// replaced: it runs piece.sh, and fails with workError if that does.
const (
	watchHeading = "Only report what runs"
	jobHeading   = "Report a job"
	stepHeading  = "Write a step"
	workError    = "disk full, password=hunter2"
)

// examples has the commands of one client's examples.
type examples struct {
	watch, job []string
	// step ignores its cancellation. The agent has none, because its steps are those of the Go package.
	step []string
	// errorType is how the client names the type of the work's error.
	errorType string
	// defersSignals is true if a job notices a signal only after its blocking call.
	defersSignals bool
}

var examplesOf = map[string]func(t *testing.T) examples{
	"Go": goExamples, "Python": pythonExamples, "TypeScript": typeScriptExamples, "Java": javaExamples,
	"agent": agentExamples,
}

// exampleUnder returns the first block under a heading, with the given work.
func exampleUnder(t *testing.T, page, heading, work string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(root, page))
	require.NoError(t, err)
	block := regexp.MustCompile("(?s)\n## " + heading + "\n.*?\n```\\w+\n(.*?)```").FindSubmatch(text)
	require.NotNil(t, block, "%s has no example under %q", page, heading)
	line := regexp.MustCompile(`\S+\("working on.*`)
	require.Regexp(t, line, string(block[1]))
	return line.ReplaceAllLiteralString(string(block[1]), strings.ReplaceAll(work, "ERROR", `"`+workError+`"`))
}

func writeFile(t *testing.T, dir, name, text string) (path string) {
	t.Helper()
	path = filepath.Join(dir, name)
	require.NoError(t, os.WriteFile(path, []byte(text), 0o600))
	return path
}

func goExamples(t *testing.T) examples {
	t.Helper()
	const page = "docs/workers/go.md"
	const work = `if exec.Command("sh", "piece.sh").Run() != nil { return errors.New(ERROR) }`
	dir := t.TempDir()
	source := strings.NewReplacer("func main()", "func placed()", `"os"`, `"os"; "os/exec"; "errors"`).
		Replace(exampleUnder(t, page, stepHeading, `exec.Command("sh", "piece.sh").Run()`)) +
		exampleUnder(t, page, watchHeading, work) + exampleUnder(t, page, jobHeading, work) +
		`func main() {
			all := map[string]func() error{"watch": watch, "job": backUp, "step": func() error { placed(); return nil }}
			if err := all[os.Args[1]](); err != nil { log.Fatal(err) }
		}`
	binary := filepath.Join(dir, "worker")
	in(t, root, "go", "build", "-ldflags=-s", "-o", binary, writeFile(t, dir, "main.go", source))
	return examples{watch: []string{binary, "watch"}, job: []string{binary, "job"}, step: []string{binary, "step"}}
}

func pythonExamples(t *testing.T) examples {
	t.Helper()
	const work = `if subprocess.call(["sh", "piece.sh"]): raise OSError(ERROR)`
	command := func(heading string) []string {
		source := "import subprocess\n" + exampleUnder(t, "clients/python/README.md", heading, work)
		return []string{"env", "PYTHONPATH=" + program.Path(t, "clients/python/src"), program.Python(t), "-c", source}
	}
	return examples{
		watch: command(watchHeading), job: command(jobHeading), step: command(stepHeading), errorType: "OSError: ",
	}
}

func typeScriptExamples(t *testing.T) examples {
	t.Helper()
	const (
		awaiting = `if (await new Promise((end) => exec("sh piece.sh", end))) throw new RangeError(ERROR);`
		blocking = `if (spawnSync("sh", ["piece.sh"]).status) throw new RangeError(ERROR);`
		imports  = `import { exec, spawnSync } from "node:child_process";`
	)
	dir := nodeProject(t)
	command := func(name, heading, work string) []string {
		source := imports + exampleUnder(t, "clients/typescript/README.md", heading, work)
		return []string{"node", writeFile(t, dir, name, source)}
	}
	return examples{
		watch: command("watch.mjs", watchHeading, awaiting), job: command("job.mjs", jobHeading, blocking),
		step: command("step.mjs", stepHeading, awaiting), errorType: "RangeError: ", defersSignals: true,
	}
}

func javaExamples(t *testing.T) examples {
	t.Helper()
	const page = "clients/java/README.md"
	const work = `if (new ProcessBuilder("sh", "piece.sh").start().waitFor() != 0) throw new Exception(ERROR);`
	const ignoring = `try { new ProcessBuilder("sh", "piece.sh").start().onExit().join(); } catch (Exception e) {}`
	dir, classes := t.TempDir(), javaPackage.path(t, "programs.jar")
	in(t, dir, program.Need(t, "javac"), "-J-XX:TieredStopAtLevel=1", "-cp", classes,
		writeFile(t, dir, "Reports.java", exampleUnder(t, page, watchHeading, work)),
		writeFile(t, dir, "Feeds.java", exampleUnder(t, page, stepHeading, ignoring)),
		writeFile(t, dir, "Backup.java", exampleUnder(t, page, jobHeading, work)))
	command := func(class string) []string { return program.Java("-cp", dir+":"+classes, class) }
	return examples{
		watch: command("Reports"), job: command("Backup"), step: command("Feeds"), errorType: "java.lang.Exception: ",
	}
}

func agentExamples(t *testing.T) examples {
	t.Helper()
	const piece = `sh piece.sh || { echo '` + workError + `' >&2; exit 1; }`
	command := func(flags, script string) []string {
		args := strings.Fields("agent --report-stderr " + flags + " -- sh -c")
		return append(append([]string{program.Current(t)}, args...), script)
	}
	return examples{
		watch: command("--group reports --subscriptions daily",
			`trap stop=yes TERM; while sleep 0.5; [ -z "$stop" ]; do `+piece+`; done`),
		job: command("--group jobs --subscriptions backup --next-run-within 25h", `trap : TERM; `+piece),
	}
}
