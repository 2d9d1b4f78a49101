//go:build e2e

package tour_test

import (
	"bufio"
	"bytes"
	"context"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/coordsvc/coordsvc/test/program"
)

const root = "../../.."

// documented is the address in the README; the test serves on another, free one.
const documented = "127.0.0.1:8080"

// patience is how long a pasted script may take: only a broken product lets it run out.
const patience = 5 * time.Minute

// Each piece of JSON that the text quotes must be in the output of the block above it.
func TestTutorialWorksAsPasted(t *testing.T) {
	t.Parallel()
	const mark = "end-of-block"
	address := serve(t, program.Current(t))
	script := strings.Join(blocks(t, "../tutorial.md", "sh"), "echo "+mark+"\n")
	out := paste(t, address, strings.ReplaceAll(script, documented, address))
	onlyProblem(t, out, "claim-held")
	outputs, quoted := strings.Split(out, mark), 0
	for i, step := range strings.Split(page(t, "../tutorial.md"), "```sh")[1:] {
		for _, m := range regexp.MustCompile("`(\"[^`]+)`").FindAllStringSubmatch(step, -1) {
			assert.Contains(t, outputs[i], m[1])
			quoted++
		}
	}
	assert.Greater(t, quoted, 10)
}

// paste runs a script as somebody at a terminal would.
func paste(t *testing.T, address, script string) string {
	t.Helper()
	program.Need(t, "curl")
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	shell := exec.CommandContext(ctx, "bash", "-s")
	shell.Env = append(os.Environ(), "COORDSVC_SERVER=http://"+address)
	shell.Stdin = strings.NewReader(script)
	// What it leaves in the background ends with it.
	shell.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	shell.Cancel = func() error { return syscall.Kill(-shell.Process.Pid, syscall.SIGKILL) }
	shell.WaitDelay = time.Second
	var out bytes.Buffer
	shell.Stdout, shell.Stderr = &out, &out
	if err := shell.Run(); err != nil {
		t.Fatalf("the script ended with %v:\n%s", err, out.String())
	}
	return out.String()
}

// inOrder demands that the output has all of these, one after the other.
func inOrder(t *testing.T, out string, wants []string) {
	t.Helper()
	rest := out
	for _, want := range wants {
		_, after, found := strings.Cut(rest, want)
		if !found {
			t.Fatalf("no %s in what is left of the output:\n%s\nall of it:\n%s", want, rest, out)
		}
		rest = after
	}
}

// onlyProblem demands that whatever was refused was refused as this.
func onlyProblem(t *testing.T, out, kind string) {
	t.Helper()
	for _, problem := range regexp.MustCompile(`urn:coordsvc:problem:[a-z-]+`).FindAllString(out, -1) {
		if problem != "urn:coordsvc:problem:"+kind {
			t.Errorf("met with %s:\n%s", problem, out)
		}
	}
}

// serve starts the program on a free port and returns its address, read from what it logs when it can be asked.
func serve(t *testing.T, coordsvc string) string {
	t.Helper()
	cmd := exec.Command(coordsvc, "serve", "--listen", "127.0.0.1:0", "--data-dir", t.TempDir(), "--log-format", "text") //nolint:noctx // ended by SIGTERM below, as in life
	stderr, err := cmd.StderrPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	lines := bufio.NewScanner(stderr)
	t.Cleanup(func() {
		if err := cmd.Process.Signal(syscall.SIGTERM); err != nil {
			t.Error(err)
		}
		for lines.Scan() { // until it has ended
		}
		if err := cmd.Wait(); err != nil {
			t.Errorf("serve ended with %v", err)
		}
	})
	address := regexp.MustCompile(`\blisten=(127\.0\.0\.1:\d+)\b`)
	for lines.Scan() {
		if m := address.FindStringSubmatch(lines.Text()); m != nil {
			return m[1]
		}
	}
	t.Fatalf("serve ended without an address: %v", lines.Err())
	return ""
}
