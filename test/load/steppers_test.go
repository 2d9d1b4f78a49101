//go:build load

package load

import (
	"bufio"
	"crypto/sha256"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/prometheus/procfs"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/client"
	"github.com/coordsvc/coordsvc/test/program"
)

// stepWorker compiles a program of testdata/steps, and returns its command.
func stepWorker(b *testing.B, language string) []string {
	b.Helper()
	root, programs, dir := program.Path(b, "."), program.Path(b, "test/load/testdata/steps"), b.TempDir()
	compile := func(command string) {
		cmd := exec.CommandContext(b.Context(), "bash", "-c", command)
		cmd.Dir = dir
		cmd.Env = append(os.Environ(), "ROOT="+root, "PROGRAMS="+programs)
		out, err := cmd.CombinedOutput()
		require.NoError(b, err, "%s", out)
	}
	switch language {
	case "Python":
		path := "PYTHONPATH=" + root + "/clients/python/src"
		return []string{"env", path, program.Built(b, "psycopg/bin/python"), "-B", programs + "/worker.py"}
	case "TypeScript":
		index := program.TypeScriptPackage(b, root+"/clients/typescript") + "/built/src/index.js"
		return []string{"env", "STEPS_PACKAGE=" + index, "node", programs + "/worker.mjs"}
	case "Java":
		compile(program.Javac + `"$PROGRAMS"/Steps.java`)
		return program.Java("-cp", dir, "Steps")
	}
	compile(`go build -C "$ROOT" -buildvcs=false -o "$PWD/worker" "$PROGRAMS"/main.go`)
	return []string{dir + "/worker"}
}

// shape describes stepping tenants. every is in seconds, and size is the bytes of a value.
type shape struct{ tenants, workers, every, size int }

// steppers are worker processes, with what they have printed.
type steppers struct {
	shape

	b       *testing.B
	command []string
	running []process

	mu             sync.Mutex
	steps, printed int
	// handlers counts those that have started and not stopped.
	handlers int
	// last has the time of each name's newest line, by the line's first word.
	last map[string]map[string]float64
	// late has the times by which intervals have exceeded the period, and gaps those from a stop to the next start.
	late, gaps []float64
}

func startSteppers(b *testing.B, s shape, command ...string) *steppers {
	b.Helper()
	f := &steppers{shape: s, b: b, command: command}
	f.last = map[string]map[string]float64{"step": {}, "start": {}, "stop": {}}
	for range s.workers {
		f.start("v1")
	}
	return f
}

// stepOn returns when each tenant has stepped, or reports how many have not. Their names have 40 characters.
func stepOn(b *testing.B, service process, s shape, command []string) *steppers {
	b.Helper()
	members, err := client.NewMembers(client.Options{
		Servers: []string{"http://" + service.address}, Group: "g", RequestTimeout: time.Minute,
	})
	require.NoError(b, err)
	defer members.Close()
	names := map[string]any{}
	for i := range s.tenants {
		names[fmt.Sprintf("t-%.19x", sha256.Sum256(fmt.Append(nil, i)))] = nil
	}
	_, err = members.Sync(b.Context(), "t-{..}", names, false)
	require.NoError(b, err)
	f := startSteppers(b, s, append([]string{"env", "COORDSVC_SERVER=http://" + service.address}, command...)...)
	if missing := f.await(5*time.Minute, func() int { return len(f.last["step"]) }); missing > 0 {
		b.ReportMetric(float64(missing), "never-stepped")
	}
	return f
}

func (f *steppers) start(version string) {
	args := slices.Concat(f.command[1:], []string{strconv.Itoa(f.every), strconv.Itoa(f.size), version})
	cmd := exec.CommandContext(f.b.Context(), f.command[0], args...)
	cmd.Stderr = os.Stderr
	out, err := cmd.StdoutPipe()
	require.NoError(f.b, err)
	require.NoError(f.b, cmd.Start())
	var reading sync.WaitGroup
	reading.Go(func() {
		for lines := bufio.NewScanner(out); lines.Scan(); {
			f.note(lines.Text())
		}
		_ = cmd.Wait() // a signal ends it
	})
	f.b.Cleanup(reading.Wait)
	f.running = append(f.running, process{pid: cmd.Process.Pid, stop: func() {
		_ = cmd.Process.Signal(syscall.SIGTERM) // an early end shows as a stale peer
		reading.Wait()
	}})
}

func (f *steppers) note(line string) {
	words := strings.Fields(line)
	what, name := words[0], words[1]
	at, _ := strconv.ParseFloat(words[2], 64)
	f.mu.Lock()
	defer f.mu.Unlock()
	f.printed += len(line) + 1
	if before, known := f.last["step"][name]; known && what == "step" {
		f.steps++
		f.late = append(f.late, at-before-float64(f.every))
	}
	if stopped, known := f.last["stop"][name]; known && what == "start" {
		f.gaps = append(f.gaps, at-stopped)
	}
	f.last[what][name] = at
	f.handlers += map[string]int{"start": 1, "stop": -1}[what]
}

// spent is what workers have done since their start. Linux counts the bytes on the wire only for read and write, which
// Python does not use.
type spent struct{ steps, cpu, wire, received float64 }

func (f *steppers) spent() spent {
	f.mu.Lock()
	defer f.mu.Unlock()
	all := spent{steps: float64(f.steps), wire: -float64(f.printed)}
	for _, p := range f.running {
		moved := p.io(f.b)
		all.cpu += p.cpuSeconds(f.b)
		all.wire += float64(moved.RChar + moved.WChar)
		all.received += float64(moved.RChar)
	}
	return all
}

// await waits until a count covers all tenants, and returns how many are missing at the limit.
func (f *steppers) await(limit time.Duration, count func() int) (missing int) {
	for began := time.Now(); ; time.Sleep(time.Second / 10) {
		f.mu.Lock()
		missing = f.tenants - count()
		f.mu.Unlock()
		if missing <= 0 || time.Since(began) > limit {
			return max(missing, 0)
		}
	}
}

// p99 empties one of the lists.
func (f *steppers) p99(list *[]float64) float64 {
	f.mu.Lock()
	defer f.mu.Unlock()
	defer func() { *list = nil }()
	return percentile(append(*list, 0), 99)
}

func (p process) io(b *testing.B) procfs.ProcIO {
	b.Helper()
	proc, err := procfs.NewProc(p.pid)
	require.NoError(b, err)
	counts, err := proc.IO()
	require.NoError(b, err)
	return counts
}
