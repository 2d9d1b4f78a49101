//go:build e2e

package e2e

import (
	"bufio"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"

	"github.com/coordsvc/coordsvc/test/program"
)

// These tests run a program alone and under the agent, treat both alike, and compare what the program gets done.

// comparison is a program, and what its user does with it.
type comparison struct {
	// files are written to the program's directory, and are executable.
	files   map[string]string
	command []string
	input   string
	play    func(*trial)
	// want is the outcome without the agent. leftovers are further lines, from the processes that the agent stops.
	want      outcome
	leftovers []string
}

type outcome struct {
	lines []string
	// code is 128 plus the number of the signal, if one has ended the program.
	code int
}

// trial is one run of a comparison's program.
type trial struct {
	outcome

	t      *testing.T
	dir    string
	cmd    *exec.Cmd
	reader *bufio.Scanner
	// contained is true if the command runs as process 1, below unshare.
	contained bool
}

// inContainer makes a command process 1 of a PID namespace, whose end kills all others.
var inContainer = []string{"unshare", "--map-root-user", "--pid", "--mount-proc", "--kill-child"}

func (c comparison) run(t *testing.T, prefix ...string) outcome {
	t.Helper()
	r := &trial{t: t, dir: t.TempDir(), contained: len(prefix) > 0 && prefix[0] == inContainer[0]}
	for name, text := range c.files {
		// A shell writes the file, because exec fails while any forked child of this process has it open for writing.
		write := exec.CommandContext(t.Context(), "sh", "-c", `cat >"$0" && chmod +x "$0"`, filepath.Join(r.dir, name))
		write.Stdin = strings.NewReader(text)
		require.NoError(t, write.Run())
	}
	output, in, err := os.Pipe()
	require.NoError(t, err)
	defer func() { assert.NoError(t, output.Close()) }()
	require.NoError(t, output.SetReadDeadline(time.Now().Add(2*patience)))
	r.reader = bufio.NewScanner(output)

	args := slices.Concat(prefix, c.command)
	r.cmd = exec.CommandContext(t.Context(), "env", args...)
	r.cmd.Dir, r.cmd.Stdin, r.cmd.Stdout = r.dir, strings.NewReader(c.input), in
	r.cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	require.NoError(t, r.cmd.Start())
	require.NoError(t, in.Close())
	if c.play != nil {
		c.play(r)
	}
	_ = r.cmd.Wait() // the exit code is a part of the outcome
	r.code = r.cmd.ProcessState.ExitCode()
	if status := r.cmd.ProcessState.Sys().(syscall.WaitStatus); status.Signaled() {
		r.code = 128 + int(status.Signal())
	}
	if c.leftovers != nil {
		_ = syscall.Kill(-r.cmd.Process.Pid, syscall.SIGKILL) // without the agent, nothing else ends them
	}
	r.touch("ended")
	for r.reader.Scan() {
		r.lines = append(r.lines, r.reader.Text())
	}
	require.NoError(t, r.reader.Err())
	return r.outcome
}

func (r *trial) await(line string) {
	for r.reader.Scan() {
		r.lines = append(r.lines, r.reader.Text())
		if r.reader.Text() == line {
			return
		}
	}
	require.Fail(r.t, "it did not print "+line, "It printed %q: %v", r.lines, r.reader.Err())
}

// signal signals the first process alone, as a supervisor and Docker do.
func (r *trial) signal(s syscall.Signal) {
	pid := r.cmd.Process.Pid
	if r.contained {
		child, err := os.ReadFile(fmt.Sprintf("/proc/%d/task/%[1]d/children", pid))
		require.NoError(r.t, err)
		pid, err = strconv.Atoi(strings.TrimSpace(string(child)))
		require.NoError(r.t, err)
	}
	require.NoError(r.t, syscall.Kill(pid, s))
}

func (r *trial) touch(name string) {
	require.NoError(r.t, os.WriteFile(filepath.Join(r.dir, name), nil, 0o600))
}

// signalDuringWork lets the work end only after a wrong signal would have ended it.
func signalDuringWork(signals ...syscall.Signal) func(*trial) {
	return func(r *trial) {
		r.await("begun")
		for _, s := range signals {
			r.signal(s)
			time.Sleep(time.Second)
		}
		r.touch("finish")
	}
}

// compare runs a program alone, and under an agent with each list of flags.
func (c comparison) compare(t *testing.T, modes ...[]string) {
	t.Helper()
	program.NeedLinux(t)
	require.Equal(t, c.want, c.run(t), "alone")
	want := outcome{slices.Concat(c.want.lines, c.leftovers), c.want.code}
	for _, flags := range modes {
		agent := slices.Concat([]string{binary, "agent", "--server", serve(t, t.TempDir()).url}, flags, []string{"--"})
		got := c.run(t, agent...)
		if slices.Contains(flags, "--each") { // that agent's code is its own
			got.code = want.code
		}
		assert.Equal(t, want, got, flags)
	}
}

var (
	watching = []string{"--subscriptions", "s"}
	placing  = []string{"--each", "s"}
	asJob    = []string{"--subscriptions", "s", "--next-run-within", "25h"}
)

const (
	untilFinish = `until [ -e finish ]; do sleep 0.05; done`
	// stoppable is a service that says when it is asked to stop.
	stoppable = "#!/bin/sh\ntrap 'echo stopped; exit' TERM; echo begun; while :; do sleep 0.05; done"
)

// finishesItsStep is a script whose trap runs only once its current step is over.
var finishesItsStep = comparison{
	files: map[string]string{
		"loop": "#!/bin/bash\ntrap 'exit 3' TERM; while :; do ./step; done",
		"step": "#!/bin/sh\necho begun; " + untilFinish + "; echo finished",
	},
	command: []string{"./loop"}, play: signalDuringWork(syscall.SIGTERM),
	want: outcome{[]string{"begun", "finished"}, 3},
}

func TestAWatchedProgramGetsDoneWhatItDoesAlone(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]comparison{
		"a script that finishes its step": finishesItsStep,
		"a filter": {
			command: []string{"sh", "-c", "tr a-z A-Z; exit 7"}, input: "one\ntwo\n",
			want: outcome{[]string{"ONE", "TWO"}, 7},
		},
		"a script without #!": {
			files: map[string]string{"plain": `echo "got $1"`}, command: []string{"./plain", "a b"},
			want: outcome{[]string{"got a b"}, 0},
		},
		"sh without exec": {
			files: map[string]string{"service": stoppable}, command: []string{"sh", "-c", "./service; true"},
			play: signalDuringWork(syscall.SIGTERM),
			want: outcome{[]string{"begun"}, 143}, leftovers: []string{"stopped"},
		},
		"a reload": {
			files:   map[string]string{"step": finishesItsStep.files["step"]},
			command: []string{"sh", "-c", "trap 'echo reloaded' HUP; ./step"}, play: signalDuringWork(syscall.SIGHUP),
			want: outcome{[]string{"begun", "finished", "reloaded"}, 0},
		},
		// Sidekiq stops fetching jobs on TSTP. gunicorn adds a worker on TTIN, and removes one on TTOU.
		"the signals of Sidekiq and gunicorn": {
			command: []string{"bash", "-c", `for s in TSTP TTIN TTOU ABRT; do trap "echo $s" $s; done; echo begun; ` +
				untilFinish},
			play: func(r *trial) {
				r.await("begun")
				for _, s := range []syscall.Signal{syscall.SIGTSTP, syscall.SIGTTIN, syscall.SIGTTOU, syscall.SIGABRT} {
					r.signal(s)
					r.await(strings.TrimPrefix(unix.SignalName(s), "SIG"))
				}
				r.touch("finish")
			},
			want: outcome{[]string{"begun", "TSTP", "TTIN", "TTOU", "ABRT"}, 0},
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c.compare(t, watching, asJob)
		})
	}
}

func TestAWatchedNpmStartLeavesNothingBehind(t *testing.T) {
	t.Parallel()
	program.Need(t, "npm")
	comparison{
		files:   map[string]string{"service": stoppable, "package.json": `{"scripts": {"start": "./service; true"}}`},
		command: []string{"npm", "start", "--silent", "--no-update-notifier"}, play: signalDuringWork(syscall.SIGTERM),
		want: outcome{[]string{"begun"}, 143}, leftovers: []string{"stopped"},
	}.compare(t, watching)
}

func TestTheDaemonsOfAJobOutliveIt(t *testing.T) {
	t.Parallel()
	program.Need(t, "setsid")
	files := map[string]string{"daemon": "#!/bin/sh\ntouch up; until [ -e ended ]; do sleep 0.05; done; echo alive"}
	comparison{
		files: files, command: []string{"sh", "-c", "setsid -f ./daemon; ./daemon &"},
		want: outcome{[]string{"alive", "alive"}, 0},
	}.compare(t, asJob)
	comparison{
		files:   files,
		command: []string{"sh", "-c", "setsid -f ./daemon; until [ -e up ]; do sleep 0.05; done; echo begun; exec sleep 600"},
		play:    signalDuringWork(syscall.SIGTERM), want: outcome{[]string{"begun", "alive"}, 143},
	}.compare(t, asJob)
}

func TestAPlacedProgramFinishesItsTaskButAShellStopsAtOnce(t *testing.T) {
	t.Parallel()
	const pool = `import signal, subprocess; signal.signal(signal.SIGTERM, lambda *_: None); subprocess.run("./step")`
	comparison{
		files: finishesItsStep.files, command: []string{program.Python(t), "-c", pool},
		play: func(r *trial) {
			r.await("begun")
			r.signal(syscall.SIGTERM)
			time.Sleep(5 * time.Second) // the last worker waits three seconds for a successor
			r.touch("finish")
		},
		want: outcome{[]string{"begun", "finished"}, 0},
	}.compare(t, placing)

	script := finishesItsStep
	script.play = func(r *trial) {
		r.await("begun")
		r.signal(syscall.SIGTERM)
	}
	got := script.run(t, binary, "agent", "--server", serve(t, t.TempDir()).url,
		"--each", "s", "--drain-timeout", "1h", "--")
	assert.Equal(t, []string{"begun"}, got.lines)
}

func TestAnAgentIsAGoodFirstProcess(t *testing.T) {
	t.Parallel()
	if err := exec.CommandContext(t.Context(), inContainer[0], append(inContainer[1:], "true")...).Run(); err != nil {
		program.LeaveOut(t, "PID namespaces")
	}
	agent := slices.Concat(inContainer, []string{binary, "agent", "--server", serve(t, t.TempDir()).url})
	require.Equal(t, finishesItsStep.want, finishesItsStep.run(t, inContainer...))
	assert.Equal(t, finishesItsStep.want, finishesItsStep.run(t, append(slices.Clip(agent), "--")...))

	// The state's command leaves a process behind, outside the program, as `docker exec` does.
	leavesOrphans := []string{"--state-command", "test -e once || (sleep 0.1; touch once) >/dev/null & echo {}", "--"}
	const countZombies = `until [ -e once ]; do sleep 0.1; done; sleep 0.2; ` +
		`until ! grep -qs '^State:.Z' /proc/*/status; do sleep 0.2; done; echo reaped`
	assert.Equal(t, outcome{[]string{"reaped"}, 0},
		comparison{command: []string{"sh", "-c", countZombies}}.run(t, slices.Concat(agent, leavesOrphans)...))

	withoutExec := slices.Concat(inContainer, []string{"sh", "-c", `"$@" 2>&1; true`, "sh"}, agent[len(inContainer):])
	assert.Contains(t, fmt.Sprint(comparison{command: []string{"--", "true"}}.run(t, withoutExec...)), "with exec")

	hasOwnStopSignal := comparison{
		command: []string{"sh", "-c", "trap 'echo stopped; exit' USR2; echo begun; while :; do sleep 0.05; done"},
		play:    signalDuringWork(syscall.SIGUSR2),
	}
	assert.Equal(t, outcome{[]string{"begun", "stopped"}, 0},
		hasOwnStopSignal.run(t, slices.Concat(agent, placing, []string{"--stop-signal", "USR2", "--"})...))
}

func TestAWorkerInAPipelineFinishesItsTaskUnderTheAgent(t *testing.T) {
	t.Parallel()
	program.NeedLinux(t)
	const worker = `import os, signal, time
signal.signal(signal.SIGTERM, lambda *_: None)
print("begun", flush=True)
while not os.path.exists("finish"):
    time.sleep(0.05)
print("finished", flush=True)`
	for _, script := range []string{`"$0" worker.py | tee log`, `trap exit TERM; "$0" worker.py 2>&1 | cat | tee log`} {
		c := comparison{
			files: map[string]string{"worker.py": worker}, command: []string{"sh", "-c", script, program.Python(t)},
			play: func(r *trial) {
				r.await("begun")
				r.signal(syscall.SIGTERM)
				time.Sleep(6 * time.Second) // the last placed worker waits three seconds for a successor
				r.touch("finish")
			},
		}
		for _, flags := range [][]string{watching, placing} {
			server := serve(t, t.TempDir()).url
			agent := slices.Concat([]string{binary, "agent", "--server", server}, flags, []string{"--"})
			assert.Equal(t, []string{"begun", "finished"}, c.run(t, agent...).lines, "%s with %s", script, flags)
		}
	}
}
