//go:build clients

package clients_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/client/rest"
	"github.com/coordsvc/coordsvc/test/program"
)

// piece is one piece of a program's work, and its log is the witness. It lasts while the file hold exists.
const piece = `trap '' TERM; exec >/dev/null 2>&1
echo begins >>log; while [ -e hold ]; do sleep 0.05; done; [ ! -e fail ] && echo ends >>log`

// stage is a service, and a directory in which one example does its work.
type stage struct {
	fleet
	examples

	dir     string
	printed output
	process *exec.Cmd
}

func TestEveryClientsWatchedWorkerAndJobBehaveAlike(t *testing.T) {
	t.Parallel()
	bySignal := func(s *stage, _ string) { require.NoError(s.t, s.process.Process.Signal(syscall.SIGTERM)) }
	byDrain := func(s *stage, group string) {
		s.call("POST", "/v1/peers/"+s.id()+"/directives?group="+group, `{"type":"drain"}`, new(any))
	}
	all := map[string]func(*stage){
		"SIGTERM stops a worker":           func(s *stage) { s.workerStops(bySignal) },
		"a drain stops a worker":           func(s *stage) { s.workerStops(byDrain) },
		"an error is a crash":              (*stage).errorIsACrash,
		"a worker waits for a replacement": (*stage).workerAwaitsReplacement,
		"a worker starts in an outage":     (*stage).workerStartsInAnOutage,
		"a refused token is named":         (*stage).refusedTokenIsNamed,
		"SIGTERM interrupts a job":         func(s *stage) { s.jobIsInterrupted(bySignal) },
		"a drain interrupts a job":         func(s *stage) { s.jobIsInterrupted(byDrain) },
		"a job says why it has failed":     (*stage).jobSaysWhyItFailed,
		"a job that blocks is heard":       (*stage).blockedJobIsHeard,
		"a late step is not cut":           (*stage).lateStepIsNotCut,
	}
	for client, build := range examplesOf {
		t.Run(client, func(t *testing.T) {
			t.Parallel()
			built := build(t)
			for name, story := range all {
				t.Run(name, func(t *testing.T) {
					t.Parallel()
					s := &stage{fleet: fleet{t: t, server: serve(t, briefly)}, examples: built, dir: t.TempDir()}
					writeFile(t, s.dir, "piece.sh", piece)
					t.Cleanup(func() { t.Log(s.log(), s.printed.all()) })
					story(s)
				})
			}
		})
	}
}

func (s *stage) workerStops(ask func(s *stage, group string)) {
	s.startHeld(s.watch)
	soon(s.t, "it is heard", func() bool { return s.peer("reports").Status == rest.PeerStatusHealthy })
	ask(s, "reports")
	soon(s.t, "it drains", func() bool { return s.peer("reports").Status != rest.PeerStatusHealthy })
	assert.Equal(s.t, rest.PeerStatusDraining, s.peer("reports").Status, "its work has not ended")
	s.release()
	assert.Contains(s.t, []int{0, 143}, s.exitCode())
	assert.Equal(s.t, "begins ends", s.log())
	left := s.peer("reports")
	assert.Equal(s.t, rest.PeerStatusTerminated, left.Status)
	assert.NotEqual(s.t, rest.HealthFailure, left.Shutdown.Intent)
	assert.Equal(s.t, new(false), left.EndUncertain)
}

func (s *stage) errorIsACrash() {
	writeFile(s.t, s.dir, "fail", "")
	s.start(s.watch)
	assert.Equal(s.t, 1, s.exitCode())
	left := s.peer("reports")
	require.Equal(s.t, rest.PeerStatusTerminated, left.Status)
	assert.Equal(s.t, rest.HealthFailure, left.Shutdown.Intent)
	s.assertNamesError(string(left.Shutdown.Metadata))
}

func (s *stage) assertNamesError(reported string) {
	assert.Contains(s.t, reported, s.errorType+"disk full")
	assert.NotContains(s.t, reported, "hunter2")
}

func (s *stage) workerAwaitsReplacement() {
	const lost = `{"group":"reports","instance_id":"lost","subscriptions":["daily"]`
	s.call("POST", "/v1/heartbeats", lost+"}", new(any))
	s.call("POST", "/v1/shutdowns", lost+`,"intent":"preemption","drain_timeout_seconds":0,"finished":true}`, new(any))
	s.call("PUT", "/v1/workloads/reports", `{"subscriptions":[],"place":false,"alert_after_seconds":1}`, new(any))
	replacement := append(strings.Fields("agent --replacement --group reports --subscriptions daily -- sh -c"),
		`trap 'sleep 2; echo stopped >>log; exit' TERM; echo replaces >>log; while sleep 0.1; :; do :; done`)
	s.start(append([]string{program.Current(s.t)}, replacement...))
	s.awaitLog("replaces")
	s.startHeld(s.watch)
	assert.Equal(s.t, "replaces stopped begins", s.log())
}

func (s *stage) workerStartsInAnOutage() {
	var stop func()
	s.server, stop = serveWith(s.t, program.Current(s.t))
	stop()
	s.startHeld(s.watch)
	s.printed.awaitText(s.t, "starting without a response from coordsvc")
}

func (s *stage) refusedTokenIsNamed() {
	tokens := filepath.Join(s.dir, "tokens.yaml")
	in(s.t, s.dir, program.Current(s.t), "token", "new", "--auth-file", tokens, "--scope", "admin", "--name", "w")
	s.server = serve(s.t, "--auth-file", tokens)
	s.start(s.job, "COORDSVC_TOKEN=wrong")
	assert.Zero(s.t, s.exitCode())
	assert.Equal(s.t, "begins ends", s.log())
	ofJob := s.printed.all()
	assert.Contains(s.t, ofJob, "token")
	s.start(s.watch, "COORDSVC_TOKEN=wrong")
	soon(s.t, "the worker says so", func() bool { return strings.Contains(s.printed.all()[len(ofJob):], "token") })
}

func (s *stage) jobIsInterrupted(ask func(s *stage, group string)) {
	s.startHeld(s.job)
	soon(s.t, "it is heard", func() bool { return s.peer("jobs").Status == rest.PeerStatusHealthy })
	ask(s, "jobs")
	soon(s.t, "it has noticed", func() bool {
		p := s.peer("jobs")
		return p.Status != rest.PeerStatusHealthy || s.defersSignals && len(p.Directives) == 0
	})
	s.release()
	s.exitCode()
	s.awaitLog("ends") // the piece may outlive its job, and must not write while its directory is removed
	assert.Equal(s.t, "interrupted", s.onlyRun().Result)
}

func (s *stage) jobSaysWhyItFailed() {
	writeFile(s.t, s.dir, "fail", "")
	s.start(s.job)
	assert.Equal(s.t, 1, s.exitCode())
	run := s.onlyRun()
	assert.Equal(s.t, "failed", run.Result)
	require.NotNil(s.t, run.Stderr)
	s.assertNamesError(*run.Stderr)
}

func (s *stage) blockedJobIsHeard() {
	s.startHeld(s.job)
	blockedAt := time.Now()
	soon(s.t, "heartbeats go on", func() bool {
		heardAt := s.peer("jobs").LastSeen
		return heardAt != nil && heardAt.Sub(blockedAt) > 4*time.Second
	})
	s.release()
	assert.Zero(s.t, s.exitCode())
	assert.Equal(s.t, "succeeded", s.onlyRun().Result)
}

func (s *stage) lateStepIsNotCut() {
	if s.step == nil {
		return
	}
	s.startHeld(s.step)
	require.NoError(s.t, s.process.Process.Signal(syscall.SIGTERM))
	time.Sleep(9 * time.Second) // the stop limit passes
	s.release()
	s.exitCode()
	assert.NotContains(s.t, s.printed.all(), "was cut")
	var stored struct {
		Items []struct{ Value json.RawMessage }
	}
	s.call(http.MethodGet, "/v1/workloads/feeds/checkpoints", "", &stored)
	require.NotEmpty(s.t, stored.Items)
	assert.JSONEq(s.t, "1", string(stored.Items[0].Value))
}

// start runs a command, which is killed with its processes when the test ends.
func (s *stage) start(args []string, environ ...string) {
	cmd := exec.CommandContext(s.t.Context(), args[0], args[1:]...)
	cmd.Dir, cmd.Stdout, cmd.Stderr = s.dir, &s.printed, &s.printed
	cmd.Env = append(append(os.Environ(), "COORDSVC_SERVER="+s.server), environ...)
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
	cmd.WaitDelay = 10 * time.Second
	require.NoError(s.t, cmd.Start())
	s.t.Cleanup(func() { _ = cmd.Wait() }) // it was killed, or has been waited for
	s.process = cmd
}

// startHeld returns once the command's first piece of work has begun, which then lasts until release.
func (s *stage) startHeld(args []string) {
	writeFile(s.t, s.dir, "hold", "")
	s.start(args)
	s.awaitLog("begins")
}

func (s *stage) release() { require.NoError(s.t, os.Remove(filepath.Join(s.dir, "hold"))) }

func (s *stage) exitCode() int {
	defer time.AfterFunc(time.Minute, func() { _ = s.process.Cancel() }).Stop()
	_ = s.process.Wait() // the state has the code
	return s.process.ProcessState.ExitCode()
}

func (s *stage) log() string {
	text, _ := os.ReadFile(filepath.Join(s.dir, "log")) // it is missing until work has begun
	return strings.Join(strings.Fields(string(text)), " ")
}

func (s *stage) awaitLog(word string) {
	soon(s.t, "the log has "+word, func() bool { return strings.Contains(s.log(), word) })
}

// peer returns the example's worker, or the zero value. The list of peers leaves out the runs of jobs.
func (s *stage) peer(group string) (p rest.Peer) {
	url := s.server + "/v1/peers/" + s.id() + "?group=" + group
	response, err := http.Get(url) //nolint:noctx // the service is local
	require.NoError(s.t, err)
	defer response.Body.Close()
	if response.StatusCode == http.StatusOK {
		require.NoError(s.t, json.NewDecoder(response.Body).Decode(&p))
	}
	return p
}

// id returns the default id, which every client derives in the same way.
func (s *stage) id() string {
	host, err := os.Hostname()
	require.NoError(s.t, err)
	return fmt.Sprint(host, "-", s.process.Process.Pid)
}

func (s *stage) onlyRun() rest.JobRun {
	var backup rest.Placement
	s.call(http.MethodGet, "/v1/groups/jobs/subscriptions/backup", "", &backup)
	require.NotNil(s.t, backup.Job)
	require.Len(s.t, *backup.Job.Runs, 1)
	return (*backup.Job.Runs)[0]
}
