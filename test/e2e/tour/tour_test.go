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

	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/test/program"
)

const root = "../../.."

// documented is the address in the README; the test serves on another, free one.
const documented = "127.0.0.1:8080"

// patience is how long a pasted script may take: only a broken product lets it run out.
const patience = 5 * time.Minute

// Conditions of the shell, for the group of the quick start and the tutorial.
const conditions = `
served() { bin/coordsvc workload show shop | awk '$2 == "served" { print $3 }'; }
owners() { [ $(served | wc -l) = 8 ] && [ $(served | sort -u | wc -l) = $1 ]; }
healthy() { [ $(bin/coordsvc peers --status healthy | grep -c ' healthy ') = $1 ]; }
`

// awaiting replaces each of a script's pauses, in order, by a wait for a condition.
func awaiting(t *testing.T, script string, each ...string) string {
	t.Helper()
	pause := regexp.MustCompile(`(?m)^sleep \d+`)
	require.Len(t, pause.FindAllString(script, -1), len(each))
	return conditions + pause.ReplaceAllStringFunc(script, func(string) string {
		condition := each[0]
		each = each[1:]
		return "until " + condition + "; do sleep 0.1; done 2>/dev/null"
	})
}

func TestTutorialWorksAsPasted(t *testing.T) {
	t.Parallel()
	coordsvc := program.Current(t)
	address := serve(t, coordsvc, "--heartbeat-timeout=15s") // a rollout is judged by later heartbeats
	script := blocks(t, "../../README.md", "sh")[1] + strings.Join(blocks(t, "../tutorial.md", "sh"), "")
	script = awaiting(t, script, "owners 2", "owners 1", "bin/coordsvc events | grep -q unserved",
		"healthy 3", "healthy 3",
		`[ -s "$db" ]`, `grep -q rejected "$said"`)
	script = strings.ReplaceAll(script, "bin/coordsvc", "'"+coordsvc+"'")
	out := paste(t, address, "said="+t.TempDir()+"/said; exec > >(tee $said) 2>&1\n"+script+"wait $first $second $b\n")
	quoted := []string{
		"subscription.unserved", "no_worker", "v1 is complete", "v2 is failing", "exit code 6", "failed", "rejected",
	}
	inOrder(t, out, quoted)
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
