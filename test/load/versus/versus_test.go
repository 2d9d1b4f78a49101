//go:build load

package versus

import (
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"golang.org/x/sync/errgroup"

	"github.com/coordsvc/coordsvc/test/engine"
	"github.com/coordsvc/coordsvc/test/loopback"
	"github.com/coordsvc/coordsvc/test/program"
)

type contestant struct {
	protocol string
	short    bool
}

func (c contestant) name() string {
	if c.short {
		return c.protocol + "-short"
	}
	return c.protocol + "-defaults"
}

// BenchmarkVersus runs all contestants at the same time, so that they share the machine's noise.
func BenchmarkVersus(b *testing.B) {
	broker := engine.StartKafka(b, 1).Addrs()[0]
	contestants := []contestant{
		{placement, false}, {classic, false}, {kip848, false}, {placement, true}, {classic, true}, {kip848, true},
	}
	results := make([]result, len(contestants))
	var measuring errgroup.Group
	for i, c := range contestants {
		server := broker
		if c.protocol == placement {
			var settings []string
			if c.short {
				settings = []string{"--heartbeat-timeout", shortSession.String()}
			}
			server, _ = startService(b, settings...)
		} else {
			prepareKafka(b, broker, c)
		}
		g := &group{owners: map[string]*os.Process{}, args: []string{
			"-work", c.protocol, "-server", server, "-group", c.name(), fmt.Sprint("-short-session=", c.short),
		}}
		measuring.Go(func() (err error) {
			if results[i], err = g.measure(b.Context()); err != nil {
				return fmt.Errorf("%s: %w", c.name(), err)
			}
			return nil
		})
	}
	require.NoError(b, measuring.Wait())
	for i, r := range results {
		b.Run(contestants[i].name(), func(b *testing.B) {
			b.ReportMetric(0, "ns/op")
			b.ReportMetric(r.stops[len(r.stops)/2], "s-sigterm-median")
			b.ReportMetric(slices.Max(r.stops), "s-sigterm-worst")
			b.ReportMetric(slices.Max(r.kills), "s-kill")
			b.ReportMetric(slices.Max(r.massKills), "s-kill-a-third")
			b.ReportMetric(slices.Max(r.freezes), "s-freeze")
			b.ReportMetric(r.moves, "moves/name")
		})
	}
}

func startService(b *testing.B, settings ...string) (address string, pid int) {
	b.Helper()
	address = loopback.ReserveAddr(b)
	args := append([]string{"serve", "--listen", address, "--data-dir", b.TempDir()}, settings...)
	return address, startServer(b, address, program.Current(b), args...)
}

func startServer(b *testing.B, address, path string, args ...string) (pid int) {
	b.Helper()
	service := exec.CommandContext(b.Context(), path, args...) //nolint:gosec // the service, or this binary
	require.NoError(b, service.Start())
	b.Cleanup(func() { _ = service.Wait() }) // it is killed
	ready, err := http.NewRequestWithContext(b.Context(), http.MethodGet, "http://"+address+"/readyz", http.NoBody)
	require.NoError(b, err)
	require.Eventually(b, func() bool {
		answer, err := http.DefaultClient.Do(ready)
		return err == nil && answer.Body.Close() == nil && answer.StatusCode == http.StatusOK
	}, time.Minute, 20*time.Millisecond)
	return service.Process.Pid
}

// prepareKafka creates a contestant's topic, and sets the timeouts that KIP-848 keeps on the broker.
func prepareKafka(b *testing.B, broker string, c contestant) {
	b.Helper()
	admin, err := kgo.NewClient(kgo.SeedBrokers(broker))
	require.NoError(b, err)
	defer admin.Close()
	_, err = kadm.NewClient(admin).CreateTopic(b.Context(), names, 1, nil, c.name())
	require.NoError(b, err)
	if c != (contestant{kip848, true}) {
		return
	}
	request := kmsg.NewPtrIncrementalAlterConfigsRequest()
	request.Resources = []kmsg.IncrementalAlterConfigsRequestResource{{
		ResourceType: kmsg.ConfigResourceTypeGroupConfig, ResourceName: c.name(),
		Configs: []kmsg.IncrementalAlterConfigsRequestResourceConfig{
			{Name: "consumer.session.timeout.ms", Value: new(strconv.FormatInt(shortSession.Milliseconds(), 10))},
			{Name: "consumer.heartbeat.interval.ms", Value: new(strconv.FormatInt(shortHeartbeat.Milliseconds(), 10))},
		},
	}}
	answer, err := request.RequestWith(b.Context(), admin)
	require.NoError(b, err)
	require.Zero(b, answer.Resources[0].ErrorCode, answer.Resources[0].ErrorMessage)
}
