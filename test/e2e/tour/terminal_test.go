//go:build e2e || clients

package tour_test

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/test/program"
)

const (
	root = "../../.."
	// documented is the service's address in the manual.
	documented = "127.0.0.1:8080"
	// patience is how long a page may take: only a broken product lets it run out.
	patience = 5 * time.Minute
)

// terminal is one shell in an empty directory, with the program on its path. Its jobs end with the test.
type terminal struct {
	t     *testing.T
	dir   string
	keys  io.Writer
	codes *bufio.Scanner
	// addresses has a free one for each of the page's.
	addresses map[string]string
	commands  int
}

func openTerminal(t *testing.T) *terminal {
	t.Helper()
	dir, err := os.MkdirTemp("", "coordsvc-tour") //nolint:usetesting // a killed agent's program may still write there
	require.NoError(t, err)
	term := &terminal{t: t, dir: dir, addresses: map[string]string{}}
	require.NoError(t, os.Mkdir(dir+"/bin", 0o700))
	require.NoError(t, os.Symlink(program.Current(t), dir+"/bin/coordsvc"))
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	shell := exec.CommandContext(ctx, "bash", "-s")
	shell.Dir = dir
	// A page restores a store, so it must not get the settings of whoever runs the tests.
	shell.Env = slices.DeleteFunc(os.Environ(), func(v string) bool { return strings.HasPrefix(v, "COORDSVC_") })
	shell.Env = append(shell.Env, "PATH="+dir+"/bin:"+os.Getenv("PATH"), "TMPDIR="+dir, "BROWSER="+camera(t),
		"ROOT="+program.Path(t, "."), "PYTHONPATH="+program.Path(t, "clients/python/src"),
		"COORDSVC_LISTEN="+term.address(documented), "COORDSVC_SERVER=http://"+term.address(documented))
	shell.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	shell.Cancel = func() error { return syscall.Kill(-shell.Process.Pid, syscall.SIGKILL) }
	term.keys, err = shell.StdinPipe()
	require.NoError(t, err)
	codes, err := shell.StdoutPipe()
	require.NoError(t, err)
	term.codes = bufio.NewScanner(codes)
	require.NoError(t, shell.Start())
	t.Cleanup(func() {
		cancel()
		_ = shell.Wait() // it was killed
		if t.Failed() {
			t.Logf("the logs are in %s", dir)
			return
		}
		_ = os.RemoveAll(dir) // a temporary directory
	})
	term.must(`. "$ROOT/test/e2e/tour/testdata/stage.sh"; trap 'failed=yes' ERR`)
	return term
}

// camera returns the browser that takes the pictures, or "" if none are due.
func camera(t *testing.T) string {
	t.Helper()
	if !*update {
		return ""
	}
	browser := program.Find("chromium-headless-shell", "chromium", "google-chrome")
	require.NotEmpty(t, browser, "the pictures need Chromium")
	return browser
}

var portsTried atomic.Int64

// address takes ports below those that the kernel hands out, so that one stays free while its service restarts.
func (term *terminal) address(ofPage string) string {
	const first, count = 11_000, 8000
	for term.addresses[ofPage] == "" {
		port := first + (int64(os.Getpid())*100+portsTried.Add(1))%count
		address := fmt.Sprint("127.0.0.1:", port)
		// A listener, as a probe, could live on in another test's child between its fork and its exec.
		taken, err := new(net.Dialer).DialContext(term.t.Context(), "tcp", address)
		if err != nil {
			term.addresses[ofPage] = address
			break
		}
		require.NoError(term.t, taken.Close())
	}
	return term.addresses[ofPage]
}

var (
	localAddress = regexp.MustCompile(`127\.0\.0\.1:\d{4}\b`)
	// noise is the shell's notice of a killed job, and what an agent logs about slow answers on a busy machine.
	noise = regexp.MustCompile(`(?m)^.*(: line \d+: +\d+ Killed|level=WARN).*\n`)
)

// run returns what a script has printed, and whether all its commands have succeeded.
func (term *terminal) run(script string) (output string, ok bool) {
	term.t.Helper()
	term.commands++
	log := fmt.Sprint(term.commands, ".log")
	term.write("typed", localAddress.ReplaceAllStringFunc(script, term.address))
	_, _ = fmt.Fprintf(term.keys, "failed=; . ./typed >%s 2>&1 </dev/null; echo $failed\n", log) // Scan fails too
	if !term.codes.Scan() {
		term.t.Fatalf("this did not end:\n%s\n%s\nlast awaited:\n%s", script, term.read(log), term.read("awaited.log"))
	}
	output = noise.ReplaceAllString(term.read(log), "")
	for ofPage, free := range term.addresses {
		output = strings.ReplaceAll(output, free, ofPage)
	}
	return strings.ReplaceAll(output, term.dir+"/", ""), term.codes.Text() == ""
}

func (term *terminal) must(script string) {
	term.t.Helper()
	output, ok := term.run(script)
	require.True(term.t, ok, "this failed:\n%s\n%s", script, output)
}

func (term *terminal) write(name, text string) {
	require.NoError(term.t, os.WriteFile(filepath.Join(term.dir, name), []byte(text), 0o600))
}

func (term *terminal) read(name string) string {
	text, _ := os.ReadFile(filepath.Join(term.dir, name)) // a missing log is empty
	return string(text)
}
