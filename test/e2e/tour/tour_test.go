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

	"github.com/coordsvc/coordsvc/test/program"
)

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
func serve(t *testing.T, coordsvc string, more ...string) string {
	t.Helper()
	cmd := exec.Command(coordsvc, "serve", "--listen", "127.0.0.1:0", "--data-dir", t.TempDir(), "--log-format", "text") //nolint:noctx // ended by SIGTERM below, as in life
	cmd.Args = append(append(cmd.Args, "--heartbeat-timeout=1h"), more...)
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
