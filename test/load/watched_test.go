//go:build load

package load

import (
	"context"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"golang.org/x/sync/errgroup"

	"github.com/coordsvc/coordsvc/test/load/crowd"
	"github.com/coordsvc/coordsvc/test/program"
)

// atATenthToo runs a benchmark at a tenth of its size and in full, so that a cost that grows too fast shows.
func atATenthToo(b *testing.B, size int, benchmark func(b *testing.B, n int)) {
	b.Helper()
	for _, n := range []int{size / 10, size} {
		b.Run(strconv.Itoa(n), func(b *testing.B) {
			benchmark(b, n)
			b.ReportMetric(0, "ns/op")
		})
	}
}

func reportTime(b *testing.B, name string, do func()) {
	b.Helper()
	began := time.Now()
	do()
	b.ReportMetric(float64(time.Since(began).Milliseconds()), "ms-"+name)
}

func (p process) command(ctx context.Context, b *testing.B, args ...string) *exec.Cmd {
	b.Helper()
	return exec.CommandContext(ctx, program.Current(b), append(args, "--server", "http://"+p.address)...)
}

func (p process) timeCommand(b *testing.B, name string, args ...string) {
	b.Helper()
	cmd := p.command(b.Context(), b, args...)
	reportTime(b, name, func() {
		out, err := cmd.CombinedOutput()
		require.NoError(b, err, "%.500s", out)
	})
}

func (p process) timePage(b *testing.B, name, path string) {
	b.Helper()
	times := make([]float64, 9)
	for i := range times {
		took, _, err := crowd.Page(b.Context(), p.address, path)
		require.NoError(b, err)
		times[i] = took.Seconds() * 1000
	}
	b.ReportMetric(median(times), "ms-"+name)
}

// postEach posts n bodies, 64 at a time. In the body, %[1]d stands for the number.
func (p process) postEach(b *testing.B, n int, path, body string) {
	b.Helper()
	var posts errgroup.Group
	posts.SetLimit(64)
	for i := range n {
		posts.Go(func() error {
			post(b, p.address, path, fmt.Sprintf(body, i))
			return nil
		})
	}
	require.NoError(b, posts.Wait())
}

// BenchmarkReplacements loses all workers of a group together, and then asks for a replacement of each.
func BenchmarkReplacements(b *testing.B) {
	atATenthToo(b, 500, func(b *testing.B, n int) {
		b.Helper()
		const worker = `"group":"g","instance_id":"w%[1]d","subscriptions":["a%[1]d","b%[1]d"]`
		const standIn = `"group":"g","instance_id":"r%[1]d","subscriptions":["a%[1]d","b%[1]d"]`
		s := spawn(b)
		s.postEach(b, n, "/v1/heartbeats", "{"+worker+"}")
		s.postEach(b, n, "/v1/shutdowns", "{"+worker+`,"intent":"preemption","finished":true}`)
		reportTime(b, "replace", func() {
			s.postEach(b, n, "/v1/replacements", "{"+standIn+"}")
			s.postEach(b, n, "/v1/heartbeats", "{"+standIn+`,"replacement":true}`)
			await(b, s.address, "/v1/orphans?state=open&limit=1", 0)
		})
		s.timeCommand(b, "show", "workload", "show", "g")
		s.timePage(b, "page", "/groups/g")
	})
}

// BenchmarkIdleJobs has each job of one group report a run, and then runs one more job again and again.
func BenchmarkIdleJobs(b *testing.B) {
	atATenthToo(b, 10_000, func(b *testing.B, n int) {
		b.Helper()
		s := spawn(b)
		reportTime(b, "report", func() {
			s.postEach(b, n, "/v1/shutdowns", `{"group":"g","instance_id":"run%[1]d","subscriptions":["job%[1]d"],`+
				`"intent":"graceful","finished":true,"next_run_within_seconds":90000}`)
		})
		s.timeCommand(b, "status", "status")
		s.timeCommand(b, "show", "workload", "show", "g")
		s.timePage(b, "page", "/groups/g")
		b.ReportMetric(s.coresDuring(b, 5*time.Second), "cores-at-rest")
		const runs = 100
		cpu, written := s.cpuSeconds(b), s.io(b).WChar
		for i := range runs {
			run := fmt.Sprintf(`{"group":"g","instance_id":"cron","incarnation":"%d","subscriptions":["each-minute"],`+
				`"next_run_within_seconds":120`, i)
			post(b, s.address, "/v1/heartbeats", run+"}")
			post(b, s.address, "/v1/shutdowns", run+`,"intent":"graceful","finished":true}`)
		}
		b.ReportMetric((s.cpuSeconds(b)-cpu)*1000/runs, "cpu-ms/run")
		b.ReportMetric(float64(s.io(b).WChar-written)/1024/runs, "KiB/run")
		s.timePage(b, "job", "/subscriptions/each-minute?group=g")
	})
}

// BenchmarkMessages lets each worker count its messages every five seconds, in the middle of a rollout. A
// few messages fail.
func BenchmarkMessages(b *testing.B) {
	atATenthToo(b, 10_000, func(b *testing.B, n int) {
		b.Helper()
		const rounds, every = 6, 5 * time.Second
		s := spawn(b)
		beat := func(round int) {
			for version := range 2 {
				s.postEach(b, n/2, "/v1/heartbeats", fmt.Sprintf(`{"group":"g","instance_id":"v%[1]d-%%[1]d",`+
					`"labels":{"version":"v%[1]d"},"subscriptions":["v%[1]d-%%[1]d"],`+
					`"messages":{"succeeded":%d,"failed":%d}}`, version, 100*round, round))
			}
		}
		beat(0)
		cpu := s.cpuSeconds(b)
		for round, ticks := 1, time.Tick(every); round <= rounds; round++ {
			beat(round)
			<-ticks
		}
		b.ReportMetric((s.cpuSeconds(b)-cpu)/(rounds*every).Seconds(), "cores")
		b.ReportMetric(s.coresDuring(b, every), "cores-between")
		s.timePage(b, "page", "/groups/g")
		s.timeCommand(b, "show", "workload", "show", "g")
	})
}

// BenchmarkApply applies one file for each group, twice, and then reads that many groups. None has a worker.
func BenchmarkApply(b *testing.B) {
	atATenthToo(b, 1000, func(b *testing.B, n int) {
		b.Helper()
		s, dir := spawn(b), b.TempDir()
		for i := range n {
			text := fmt.Sprintf("group: g%d\nsubscriptions: [\"s-{1..4}\"]\nalert_after: 1s\n", i)
			require.NoError(b, os.WriteFile(filepath.Join(dir, fmt.Sprint(i, ".yaml")), []byte(text), 0o600))
		}
		for _, name := range []string{"first", "second"} {
			s.timeCommand(b, name, "apply", "-f", dir, "--source", "all", "--prune")
		}
		time.Sleep(2 * time.Second) // every group now has an alarm
		s.timeCommand(b, "rollouts", "rollouts")
		s.timePage(b, "overview", "/")
		s.timePage(b, "alarms", "/alarms")
	})
}

// BenchmarkWait reports the cores that one `workload wait` takes of the service, in the middle of a rollout.
func BenchmarkWait(b *testing.B) {
	atATenthToo(b, 5000, func(b *testing.B, n int) {
		b.Helper()
		const work = `"group":"g","subscriptions":["a%[1]d","b%[1]d","c%[1]d"]`
		s := spawn(b)
		s.postEach(b, n, "/v1/heartbeats", `{"instance_id":"old%[1]d","labels":{"version":"v1"},`+work+"}")
		s.postEach(b, n/2, "/v1/shutdowns", `{"instance_id":"old%[1]d","intent":"graceful","finished":true,`+work+"}")
		s.postEach(b, n/2, "/v1/heartbeats", `{"instance_id":"new%[1]d","labels":{"version":"v2"},`+work+"}")
		const measured = 30 * time.Second
		time.Sleep(2 * time.Second)
		atRest := s.coresDuring(b, measured/3)
		ctx, stop := context.WithCancel(b.Context())
		wait := s.command(ctx, b, "workload", "wait", "g", "--version", "v2")
		require.NoError(b, wait.Start())
		b.ReportMetric(s.coresDuring(b, measured)-atRest, "cores")
		stop()
		require.ErrorContains(b, wait.Wait(), "killed")
	})
}

func (p process) coresDuring(b *testing.B, length time.Duration) float64 {
	b.Helper()
	before := p.cpuSeconds(b)
	time.Sleep(length)
	return (p.cpuSeconds(b) - before) / length.Seconds()
}

// BenchmarkWorstBatches reports the peak memory after batches that are as costly to decode as the limits allow.
func BenchmarkWorstBatches(b *testing.B) {
	s := spawn(b, "--max-memory", "512MiB")
	list := func(key, element string, n int) string {
		return `"` + key + `":[` + strings.Repeat(element+",", n) + element + "]"
	}
	batch := func(n int, lists ...string) string {
		heartbeat := `{"instance_id":"a",` + strings.Join(lists, ",") + "}"
		return `{"heartbeats":[` + strings.Join(slices.Repeat([]string{heartbeat}, n), ",") + "]}"
	}
	for name, body := range map[string]string{
		"one-list":   batch(1, list("subscriptions", "1", 4_000_000)),
		"many-lists": batch(60, list("subscriptions", "1", 30_000), list("pending", "1", 30_000)),
		"saves":      batch(1000, list("checkpoints", "{}", 2_600)),
	} {
		reportTime(b, name, func() {
			request, err := http.NewRequestWithContext(b.Context(), http.MethodPost,
				"http://"+s.address+"/v1/heartbeats/batch", strings.NewReader(body))
			require.NoError(b, err)
			request.Header.Set("Content-Type", "application/json")
			answer, err := http.DefaultClient.Do(request)
			require.NoError(b, err)
			require.Equal(b, http.StatusOK, answer.StatusCode)
			require.NoError(b, answer.Body.Close())
		})
	}
	b.ReportMetric(0, "ns/op")
	b.ReportMetric(s.mebibytes(b, "VmHWM"), "MiB")
}
