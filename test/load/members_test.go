//go:build load

package load

import (
	"bufio"
	"context"
	"crypto/rand"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/client"
	"github.com/coordsvc/coordsvc/test/program"
)

// tenants are members with random names, and the workers that serve them.
type tenants struct {
	service   process
	members   *client.Members
	goWorkers []*client.Worker
	// starts counts the handlers that have started. changes has each start and stop of a name that begins with t-new.
	starts  atomic.Int64
	changes chan time.Time
}

func startTenants(b *testing.B, workers int, startWorker func(*tenants, *testing.B, int)) *tenants {
	b.Helper()
	t := &tenants{service: spawn(b, "--heartbeat-timeout", "15s"), changes: make(chan time.Time, 2)}
	o := client.Options{Servers: []string{"http://" + t.service.address}, Group: "g", RequestTimeout: time.Minute}
	var err error
	t.members, err = client.NewMembers(o)
	require.NoError(b, err)
	b.Cleanup(t.end)
	b.Cleanup(t.members.Close)
	for i := range workers {
		startWorker(t, b, i)
	}
	return t
}

// add returns when all new members are served.
func (t *tenants) add(b *testing.B, names int) {
	b.Helper()
	table := map[string]any{}
	for range names {
		table["t-"+rand.Text()+rand.Text()[:15]] = map[string]string{"url": "https://example.com/" + rand.Text()}
	}
	_, err := t.members.Sync(b.Context(), "t-{..}", table, false)
	require.NoError(b, err)
	await(b, t.service.address, "/v1/workloads/g/subscriptions?limit=1&condition=served", names)
}

func (t *tenants) note(started bool, name string) {
	if started {
		t.starts.Add(1)
	}
	if strings.HasPrefix(name, "t-new") {
		t.changes <- time.Now()
	}
}

func (t *tenants) startGo(b *testing.B, number int) {
	b.Helper()
	serve := func(ctx context.Context, share *client.Share) error {
		t.note(true, share.Subscription)
		<-ctx.Done()
		t.note(false, share.Subscription)
		return nil
	}
	w, err := client.Start(context.WithoutCancel(b.Context()), client.Options{
		Servers: []string{"http://" + t.service.address}, Group: "g", InstanceID: fmt.Sprint("w", number),
		RequestTimeout: time.Minute, Handlers: map[string]client.Handler{"t-{..}": serve},
	})
	require.NoError(b, err)
	t.goWorkers = append(t.goWorkers, w)
}

func (t *tenants) end() {
	t.service.stop()
	for _, w := range t.goWorkers {
		w.Abandon()
		<-w.Done()
	}
	t.goWorkers = nil
}

func (t *tenants) startPython(b *testing.B, _ int) {
	b.Helper()
	cmd := exec.CommandContext(b.Context(), program.Python(b), "-B", "testdata/tenants.py")
	cmd.Env = append(os.Environ(), "COORDSVC_SERVER=http://"+t.service.address,
		"PYTHONPATH="+program.Path(b, "clients/python/src"))
	out, err := cmd.StdoutPipe()
	require.NoError(b, err)
	require.NoError(b, cmd.Start())
	b.Cleanup(func() { _ = cmd.Wait() }) // it is killed
	go func() {
		for lines := bufio.NewScanner(out); lines.Scan(); {
			verb, name, _ := strings.Cut(lines.Text(), " ")
			t.note(verb == "start", name)
		}
	}()
}

// BenchmarkFirstSync adds 100,000 members to 120 Go workers.
func BenchmarkFirstSync(b *testing.B) {
	var times, cpus, waits []float64
	for b.Loop() {
		t := startTenants(b, 120, (*tenants).startGo)
		began := time.Now()
		otherGroup := standBy(b, t.service.address)
		t.add(b, 100_000)
		times = append(times, time.Since(began).Seconds())
		cpus = append(cpus, t.service.cpuSeconds(b))
		waits = append(waits, otherGroup().Seconds())
		t.end()
	}
	b.ReportMetric(0, "ns/op")
	b.ReportMetric(median(times), "s-until-served")
	b.ReportMetric(median(cpus), "s-cpu")
	b.ReportMetric(median(waits)*1000, "ms-other-group")
}

// BenchmarkMembers adds a member, changes its config and removes it, 200 times a turn. It reports the time until a
// handler has started or stopped, and the service's processor time for one edit.
func BenchmarkMembers(b *testing.B) {
	for _, c := range []struct {
		names, workers int
		cpu            time.Duration
		start          func(*tenants, *testing.B, int)
	}{
		{5000, 6, 20 * time.Millisecond, (*tenants).startPython},
		{50_000, 60, 40 * time.Millisecond, (*tenants).startGo},
		{99_999, 120, 40 * time.Millisecond, (*tenants).startGo}, // the new member reaches the limit
	} {
		b.Run(strconv.Itoa(c.names), func(b *testing.B) {
			t := startTenants(b, c.workers, c.start)
			t.add(b, c.names)
			starts := t.starts.Load()
			spent := t.service.cpuSeconds(b)
			var took []time.Duration
			for b.Loop() {
				for range 200 {
					took = append(took, t.comeAndGo(b, "t-new-"+rand.Text())...)
				}
			}
			cpu := (t.service.cpuSeconds(b) - spent) / float64(len(took))
			slices.Sort(took)
			p99 := took[(len(took)-1)*99/100]
			b.ReportMetric(0, "ns/op")
			b.ReportMetric(p99.Seconds()*1000, "ms-p99")
			b.ReportMetric(cpu*1000, "ms-cpu/edit")
			require.Equal(b, int64(len(took)/3*2), t.starts.Load()-starts, "no other handler restarts")
			await(b, t.service.address, "/v1/workloads/g/subscriptions?limit=1", c.names)
			await(b, t.service.address, "/v1/orphans?group=g", 0)
			await(b, t.service.address, "/v1/workloads/g/subscriptions?limit=1&condition=missing", 0)
			require.Zero(b, t.service.metric(b, `coordsvc_events_total\{.*"subscription\.(unserved|stalled)"`))
			require.Less(b, p99, time.Second)
			require.Less(b, cpu, c.cpu.Seconds())
		})
	}
}

func (t *tenants) comeAndGo(b *testing.B, name string) (took []time.Duration) {
	b.Helper()
	timed := func(changes int, edit func() error) {
		began := time.Now()
		require.NoError(b, edit())
		var last time.Time
		for range changes {
			last = <-t.changes
		}
		took = append(took, last.Sub(began))
	}
	timed(1, func() error { return t.members.Add(b.Context(), name, 1) })
	timed(2, func() error { return t.members.Add(b.Context(), name, 2) })
	timed(1, func() error { return t.members.Remove(b.Context(), name) })
	return took
}
