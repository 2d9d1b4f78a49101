//go:build e2e

package clients_test

import (
	"bufio"
	"context"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/test/program"
)

const root = "../../.."

// patience is for one command, the installation of a generator included.
const patience = 4 * time.Minute

// in runs a command in a directory and answers what it printed.
func in(t *testing.T, dir, name string, args ...string) string {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	cmd := exec.CommandContext(ctx, name, args...)
	cmd.Dir = dir
	cmd.WaitDelay = time.Second
	out, err := cmd.CombinedOutput()
	require.NoError(t, err, "%s %s\n%s", name, strings.Join(args, " "), out)
	return string(out)
}

// contract is the absolute path of openapi.yaml.
func contract(t *testing.T) string {
	t.Helper()
	path, err := filepath.Abs(filepath.Join(root, "openapi.yaml"))
	require.NoError(t, err)
	return path
}

// copyTo copies what a language's test needs into the temporary folder.
func copyTo(t *testing.T, dir, language string) {
	t.Helper()
	require.NoError(t, os.CopyFS(dir, os.DirFS(language)))
}

// blocks are the fenced blocks of a page in a language.
func blocks(t *testing.T, page, language string) (all [][]byte) {
	t.Helper()
	text, err := os.ReadFile(page)
	require.NoError(t, err)
	for _, m := range regexp.MustCompile("(?s)\n```"+language+"\n(.*?)```").FindAllSubmatch(text, -1) {
		all = append(all, m[1])
	}
	require.NotEmpty(t, all, "%s has no block of %s", page, language)
	return all
}

// serve starts the service with a short heartbeat timeout and answers its URL.
func serve(t *testing.T) string {
	t.Helper()
	coordsvc, err := program.Coordsvc()
	require.NoError(t, err)
	cmd := exec.Command(coordsvc, "serve", "--listen", "127.0.0.1:0", "--data-dir", t.TempDir(), "--log-format", "text", "--heartbeat-timeout", "4s") //nolint:noctx // ended by SIGTERM below, as in life
	stderr, err := cmd.StderrPipe()
	require.NoError(t, err)
	require.NoError(t, cmd.Start())
	lines := bufio.NewScanner(stderr)
	var reading sync.WaitGroup
	t.Cleanup(func() {
		require.NoError(t, cmd.Process.Signal(syscall.SIGTERM))
		reading.Wait()
		require.NoError(t, cmd.Wait())
	})
	address := regexp.MustCompile(`\blisten=(127\.0\.0\.1:\d+)\b`)
	for lines.Scan() {
		if m := address.FindStringSubmatch(lines.Text()); m != nil {
			reading.Go(func() { _, _ = io.Copy(io.Discard, stderr) }) // a full pipe would stop the service
			return "http://" + m[1]
		}
	}
	require.Fail(t, "serve ended without an address")
	return ""
}

func TestAGeneratedTypeScriptClientLivesAWholeLife(t *testing.T) {
	dir := t.TempDir()
	copyTo(t, dir, "typescript")
	in(t, dir, "npm", "ci", "--no-audit", "--no-fund", "--ignore-scripts")
	in(t, dir, "npx", "openapi-typescript", contract(t), "--default-non-nullable", "false", "--output", "coordsvc.d.ts")
	copyTo(t, dir, root+"/deploy/examples/typescript")
	in(t, dir, "npx", "tsc")
	require.Contains(t, in(t, dir, "node", "built/life.js", serve(t)), "a whole life")
	checkWorker(t, plain("node", filepath.Join(dir, "built", "handover.js")))
}

func TestAGeneratedPythonClientLivesAWholeLife(t *testing.T) {
	dir := t.TempDir()
	copyTo(t, dir, "python")
	in(t, dir, "/usr/bin/python3", "-m", "pip", "install", "--target", ".", "-r", "requirements.txt")
	in(t, dir, "java", "-jar", "openapi_generator_cli/openapi-generator.jar", "generate", "-g", "python",
		"--package-name", "coordsvc_client", "-i", contract(t), "-o", ".")
	require.Contains(t, in(t, dir, "/usr/bin/python3", "life.py", serve(t)), "a whole life")
	checkWorker(t, plain("/usr/bin/python3", filepath.Join(dir, "handover.py")))
}

func TestHandoverWithTheGoClient(t *testing.T) {
	worker := filepath.Join(t.TempDir(), "worker")
	in(t, ".", "go", "build", "-buildvcs=false", "-o", worker, "./testdata/goworker")
	t.Run("busy", func(t *testing.T) { checkHandover(t, plain("env", "FINISHING=200ms", worker)) })
	checkWorker(t, plain(worker))
}

func TestHandoverWithTheAgent(t *testing.T) {
	coordsvc, err := program.Coordsvc()
	require.NoError(t, err)
	checkWorker(t, func(server, id string) []string {
		return []string{
			coordsvc, "agent", "--server", server, "--instance-id", id, "--stop-on-lost", "--",
			"/usr/bin/python3", "testdata/agent_child.py", server, id,
		}
	})
}

func TestHandoverWithTheJavaGuide(t *testing.T) {
	dir := t.TempDir()
	copyTo(t, dir, "java")
	copyTo(t, dir, root+"/deploy/examples/java")
	const jackson = ":/usr/share/java/jackson-" // where scripts/install-test-deps puts it
	path := dir + jackson + "core.jar" + jackson + "databind.jar" + jackson + "annotations.jar"
	in(t, dir, "javac", "-cp", path, "Handover.java")
	checkWorker(t, plain("java", "-XX:TieredStopAtLevel=1", "-cp", path, "Handover"))
}
