//go:build e2e

package tour_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/test/program"
)

// shop declares the group of the page's examples. worker starts an agent whose subscription ledger runs a script.
const shop = `
coordsvc workload apply -f - <<<"{group: shop, subscriptions: [invoices, ledger], alert_after: 1s, ${setting:-}}"
agent() { exec coordsvc agent --group shop --label version=v1 --instance-id "$@"; }
worker() { agent "$1" --each "$2" "${@:4}" -- sh -c "[ \$COORDSVC_SUBSCRIPTION = invoices ] || { $3; }; ${rest:-exec sleep 999}" & }
serving() { until coordsvc workload show shop | grep -q '2 served'; do sleep 0.5; done; }
`

// troubles cause what each section of the page shows.
var troubles = map[string]struct{ variables, script string }{
	"Work does not run": {"", `worker shop-1 invoices :`},
	"Waiting":           {"", `worker shop-1 invoices :`},
	"Failing":           {"", `worker shop-1 invoices,ledger 'echo "no such table: entries" >&2; exit 1' --report-stderr`},
	"Resting": {"", `for id in shop-1 shop-2; do
		while :; do worker $id invoices,ledger "sleep 1; kill -9 \$(cat $id)"; echo $! >$id; wait; done &
	done`},
	"Stalled":  {`setting='report_within: 3s' rest=:`, `worker shop-1 invoices,ledger 'sleep 999' --every 1s`},
	"Starting": {"", `worker shop-1 invoices :; worker shop-2 ledger : --ready-after 1h`},
	"Stopping": {"", `worker shop-1 invoices,ledger 'trap "" TERM' --drain-timeout 1h; serving
		coordsvc workload restart shop ledger`},
	"Conflict": {"", `agent shop-1 --subscriptions invoices,ledger -- sleep 999 &
		agent shop-2 --subscriptions ledger -- sleep 999 &`},
	"Paused": {"", `worker shop-1 invoices,ledger :; coordsvc workload pause shop ledger --reason 'new schema' --for 2h`},
}

var varying = regexp.MustCompile(`\d{4}-\d\d-\d\dT[\d:]+Z|\b\d{12,}\b|\b[\d.]+m?s\b`)

// steady leaves out what differs between two runs: times, tokens, the widths of columns, and the number of tries.
func steady(output string) (lines []string) {
	for line := range strings.Lines(strings.TrimSpace(varying.ReplaceAllString(output, "…"))) {
		lines = append(lines, strings.Join(strings.Fields(line), " "))
	}
	return slices.Compact(lines)
}

// shell has the program on its path. What it leaves in the background ends with the test.
func shell(t *testing.T, address, script string) *exec.Cmd {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), "bash", "-c", script)
	cmd.Dir = t.TempDir()
	require.NoError(t, os.Symlink(program.Current(t), filepath.Join(cmd.Dir, "coordsvc")))
	cmd.Env = append(os.Environ(), "COORDSVC_SERVER=http://"+address, "PATH="+cmd.Dir+":"+os.Getenv("PATH"))
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
	return cmd
}

func TestWorkDoesNotRunShowsWhatTheCommandsPrint(t *testing.T) {
	t.Parallel()
	sections := regexp.MustCompile(`(?m)^##? `).Split(page(t, "../work-does-not-run.md"), -1)[1:]
	require.Len(t, sections, len(troubles))
	for _, section := range sections {
		title, _, _ := strings.Cut(section, "\n")
		t.Run(title, func(t *testing.T) {
			t.Parallel()
			require.Contains(t, troubles, title)
			address := serve(t, program.Current(t), "--heartbeat-timeout=15s", "--identity=replica-1")
			workers := shell(t, address, troubles[title].variables+shop+troubles[title].script+"\nwait")
			require.NoError(t, workers.Start())
			t.Cleanup(func() { _ = workers.Wait() }) // it was killed
			_, console, _ := strings.Cut(section, "```console")
			console, _, _ = strings.Cut(console, "```")
			examples := strings.Split(console, "\n$ ")[1:]
			require.NotEmpty(t, examples)
			for _, example := range examples {
				command, shown, _ := strings.Cut(example, "\n")
				require.EventuallyWithT(t, func(c *assert.CollectT) {
					printed, _ := shell(t, address, command).CombinedOutput() // an error is part of the output
					assert.Equal(c, steady(shown), steady(string(printed)), "%s printed:\n%s", command, printed)
				}, patience, time.Second)
			}
		})
	}
}

func TestTheProductionChecklistWorksAsPasted(t *testing.T) {
	t.Parallel()
	script := strings.Join(blocks(t, "../production.md", "sh"), "")
	script = strings.ReplaceAll(script, "https://hooks.slack.com", "https://127.0.0.1:1")
	out, err := shell(t, serve(t, program.Current(t)), "set -e\n"+script+"cat admin.token").CombinedOutput()
	require.NoError(t, err, "%s", out)
	inOrder(t, string(out), []string{"shop", "slack", "nightly.backup", "Restored"})
}
