//go:build load

package load

import (
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"github.com/prometheus/procfs"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/test/program"
)

// BenchmarkAgentStep reports the processor time of a step that does nothing: that of the agent, the keeper and a shell.
func BenchmarkAgentStep(b *testing.B) {
	notes := filepath.Join(b.TempDir(), "steps")
	require.NoError(b, os.WriteFile(notes, nil, 0o600))
	agent := exec.CommandContext(b.Context(), program.Current(b), "agent", "--server", "http://"+spawn(b).address,
		"--group", "g", "--each", "t-{1..50}", "--every", "5s", "--", "sh", "-c", `echo >>"$0"`, notes)
	require.NoError(b, agent.Start())
	used := func() (steps, milliseconds float64) {
		info, err := os.Stat(notes)
		require.NoError(b, err)
		proc, err := procfs.NewProc(agent.Process.Pid)
		require.NoError(b, err)
		stat, err := proc.Stat()
		require.NoError(b, err)
		return float64(info.Size()), 1000*stat.CPUTime() + 10*float64(stat.CUTime+stat.CSTime)
	}
	time.Sleep(10 * time.Second)
	stepsBefore, before := used()
	time.Sleep(15 * time.Second)
	steps, after := used()
	require.NoError(b, agent.Process.Signal(syscall.SIGTERM))
	require.NoError(b, agent.Wait())
	b.ReportMetric(0, "ns/op")
	b.ReportMetric((after-before)/(steps-stepsBefore), "cpu-ms/step")
}
