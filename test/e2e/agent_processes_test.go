//go:build e2e

package e2e

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/test/program"
)

var agentModes = map[string][]string{
	"subscriptions": {"--subscriptions", "s"}, "each": {"--each", "s"}, "elect": {"--elect", "chief"},
}

// slowJob writes a script that needs a second to stop, and then creates a file. It returns the paths of both.
func slowJob(t *testing.T) (script, finished string) {
	t.Helper()
	program.NeedLinux(t)
	dir := t.TempDir()
	script, finished = filepath.Join(dir, "job"), filepath.Join(dir, "finished")
	text := `trap 'trap "" TERM; sleep 1; touch ` + finished + `; exit' TERM; sleep 120 & echo up; wait`
	require.NoError(t, os.WriteFile(script, []byte(text), 0o600))
	require.NoError(t, os.WriteFile(filepath.Join(dir, "package.json"), []byte(`{"scripts": {"start": "sh job"}}`), 0o600))
	return script, finished
}

func TestAnAgentWaitsForAJobBehindAnyWrapper(t *testing.T) {
	t.Parallel()
	for wrapper, line := range map[string]string{
		"sh": "sh JOB; true", "timeout": "timeout 120 sh JOB; true", "setsid": "setsid -f sh JOB; sleep 120",
		"npm": `cd "$(dirname JOB)" && exec npm start --no-update-notifier`,
	} {
		for mode, flags := range agentModes {
			t.Run(wrapper+" with --"+mode, func(t *testing.T) {
				t.Parallel()
				program.Need(t, wrapper)
				script, finished := slowJob(t)
				s := serve(t, t.TempDir())
				w := wrap(t, s.url, "a", strings.ReplaceAll(line, "JOB", script), flags...)
				w.awaitLine("up")
				awaitJoin(s, "a")
				w.signal(syscall.SIGTERM)
				eventually(t, "it has finished", func() bool { return s.status("a") == "terminated" })
				assert.FileExists(t, finished)
				assert.Equal(t, "graceful", shutdownOf(t, s.get("/v1/peers/a"))["intent"])
			})
		}
	}
}

// The agent's output ends only when no process has it open any more.
func TestNoProcessOutlivesItsAgent(t *testing.T) {
	t.Parallel()
	const stubborn = `trap "" TERM; setsid -f sleep 300; echo up; `
	for name, c := range map[string]struct {
		then   string
		signal syscall.Signal
		drain  string
	}{
		"the drain timeout ends": {"sleep 300", syscall.SIGTERM, "1s"},
		"the agent is killed":    {"sleep 300", syscall.SIGKILL, "1s"},
		"the program crashes":    {"exit 3", syscall.SIGWINCH, "1h"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			program.Need(t, "setsid")
			w := wrap(t, serve(t, t.TempDir()).url, "a", stubborn+c.then, "--drain-timeout", c.drain)
			w.awaitLine("up")
			w.signal(c.signal)
			code, _ := w.awaitExit()
			assert.NotZero(t, code)
		})
	}
}

func TestAProgramWritesToStderrWhileItsAgentIsPausedOrKilled(t *testing.T) {
	t.Parallel()
	program.NeedLinux(t)
	for _, signal := range []string{"STOP", "KILL"} {
		t.Run(signal, func(t *testing.T) {
			t.Parallel()
			job := `trap "" TERM; read -r _ _ _ agent _ < /proc/$PPID/stat; kill -` + signal + ` $agent; ` +
				`head -c 200000 /dev/zero >&2 && echo written; kill -KILL $agent`
			w := wrap(t, serve(t, t.TempDir()).url, "a", job, "--each", "s", "--report-stderr")
			w.awaitLine("written")
		})
	}
}

func TestNoProcessOutlivesAKilledKeeper(t *testing.T) {
	t.Parallel()
	program.NeedLinux(t)
	for name, c := range map[string]struct{ first, victims string }{
		"alone": {"setsid -f sleep 300", "$PPID"},
		// The keeper is last, because the program dies with it.
		"with its agent": {"read -r _ _ _ agent _ < /proc/$PPID/stat", "$agent $PPID"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			program.Need(t, "setsid")
			// With a trap, the keeper's last SIGTERM cannot end the shell in the middle of its kill.
			job := `trap "" HUP; trap exit TERM; ` + c.first + `; ` +
				`trap "kill -STOP ` + c.victims + `; kill -9 ` + c.victims + `" USR1; ` +
				`echo up; while :; do sleep 0.05; done`
			w := wrap(t, serve(t, t.TempDir()).url, "a", job)
			w.awaitLine("up")
			w.signal(syscall.SIGUSR1)
			code, _ := w.awaitExit()
			assert.NotZero(t, code)
		})
	}
}

func TestAForwardingParentDoesNotDoubleTheSignal(t *testing.T) {
	t.Parallel()
	program.Need(t, "setsid")
	const job = `trap "echo signal" TERM; sleep 120 & echo up; wait; sleep 1; kill $!`
	parent := `trap 'sleep 0.3; kill $!' TERM; setsid sh -c '` + job + `' & wait || wait $!; echo end`
	w := wrap(t, serve(t, t.TempDir()).url, "a", parent)
	w.awaitLine("up")
	w.signal(syscall.SIGTERM)
	w.awaitExit()
	assert.Equal(t, []string{"signal", "end"}, []string{<-w.lines, <-w.lines})
}

func TestAProgramCanMakeItsAgentLeave(t *testing.T) {
	t.Parallel()
	w := wrap(t, serve(t, t.TempDir()).url, "a", `trap "echo stopping; exit 0" TERM; sleep 120 & kill $PPID; wait`)
	w.awaitLine("stopping")
}

func TestAProgramGetsItsOwnStopSignalAndIsRecycled(t *testing.T) {
	t.Parallel()
	for mode, flags := range agentModes {
		t.Run(mode, func(t *testing.T) {
			t.Parallel()
			s, runs := serve(t, t.TempDir()), filepath.Join(t.TempDir(), "runs")
			job := `echo "token $COORDSVC_FENCING_TOKEN" >> ` + runs + `; [ $(wc -l < ` + runs + `) -lt 3 ] && exit 0; ` +
				`trap "echo stopped by USR1; exit 0" USR1; sleep 120 & echo third run; wait`
			w := wrap(t, s.url, "a", job, append([]string{"--recycle", "--stop-signal", "sigusr1"}, flags...)...)
			w.awaitLine("third run")
			w.signal(syscall.SIGTERM)
			w.awaitLine("stopped by USR1")
			code, _ := w.awaitExit()
			assert.Zero(t, code)
			text, err := os.ReadFile(runs)
			require.NoError(t, err)
			first, _, _ := strings.Cut(string(text), "\n")
			assert.Equal(t, strings.Repeat(first+"\n", 3), string(text))
		})
	}
}

func TestAProgramInheritsDescriptorsAndNohupThroughTheAgent(t *testing.T) {
	t.Parallel()
	script := `nohup "$0" agent --server "$1" --instance-id a -- sh -c 'kill -HUP $$; echo alive >&3' 3>&1 >/dev/null`
	out, err := exec.CommandContext(t.Context(), "sh", "-c", script, binary, serve(t, t.TempDir()).url).Output()
	require.NoError(t, err)
	assert.Equal(t, "alive\n", string(out))
}

func TestAnAgentPassesOnOnlyATerminalThatItHas(t *testing.T) {
	t.Parallel()
	out, err := exec.CommandContext(t.Context(), program.Python(t), "testdata/terminal.py", binary,
		serve(t, t.TempDir()).url).CombinedOutput()
	assert.NoError(t, err, "%s", out)
}

func TestAgentExitCodesForAProgramThatCannotStart(t *testing.T) {
	t.Parallel()
	s := serve(t, t.TempDir())
	for program, code := range map[string]int{"./doc.go": 126, "./missing": 127} {
		cmd := command(t.Context(), "agent", "--server", s.url, "--instance-id", "a", "--", program)
		require.Error(t, cmd.Run())
		assert.Equal(t, code, cmd.ProcessState.ExitCode(), program)
	}
}
