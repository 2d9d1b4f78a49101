//go:build load

package load

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/client"
)

// BenchmarkOwners has 5,000 subscriptions on ten workers, and 100 routers. It reports the time from a handler's start
// until a router knows its owner, the size of the map, and what idle routers cost.
func BenchmarkOwners(b *testing.B) {
	const names, workers, routers = 5000, 10, 100
	service := spawn(b)
	o := client.Options{Servers: []string{"http://" + service.address}, Group: "g"}
	started := make(chan time.Time, 1)
	for i := range workers {
		worker := o
		worker.InstanceID = fmt.Sprint("w", i)
		worker.Labels = map[string]string{"address": "http://" + worker.InstanceID}
		serve := func(ctx context.Context, share *client.Share) error {
			if share.Index == "" {
				started <- time.Now()
			}
			<-ctx.Done()
			return nil
		}
		worker.Handlers = map[string]client.Handler{"shard-{1..5000}": serve, "new-{..}": serve}
		w, err := client.Start(context.WithoutCancel(b.Context()), worker)
		require.NoError(b, err)
		b.Cleanup(func() { w.Abandon(); <-w.Done() })
	}
	await(b, service.address, "/v1/workloads/g/subscriptions?limit=1&condition=served", names)
	router, err := client.WatchOwners(b.Context(), o)
	require.NoError(b, err)
	members, err := client.NewMembers(o)
	require.NoError(b, err)
	defer members.Close()
	var took []time.Duration
	for b.Loop() {
		for range 20 {
			name := fmt.Sprint("new-", len(took))
			require.NoError(b, members.Add(b.Context(), name, nil))
			_, err := router.Of(b.Context(), name)
			require.NoError(b, err)
			took = append(took, time.Since(<-started))
		}
	}
	idleCores := func() float64 {
		spent := service.cpuSeconds(b)
		time.Sleep(31 * time.Second) // one whole wait
		return (service.cpuSeconds(b) - spent) / 31
	}
	ofWorkers := idleCores()
	for range routers {
		idle, err := client.WatchOwners(b.Context(), o)
		require.NoError(b, err)
		_, err = idle.Of(b.Context(), "shard-1")
		require.NoError(b, err)
	}
	cores := idleCores() - ofWorkers
	slices.Sort(took)
	p99 := took[(len(took)-1)*99/100]
	size := answerSize(b, o.Servers[0]+"/v1/workloads/g/owners")
	b.ReportMetric(0, "ns/op")
	b.ReportMetric(p99.Seconds()*1000, "ms-p99")
	b.ReportMetric(float64(size)/1000, "KB")
	b.ReportMetric(cores, "cores-idle")
	require.Less(b, p99, 200*time.Millisecond)
	require.Less(b, size, int64(100_000))
	require.Less(b, cores, 0.01)
}

func answerSize(b *testing.B, url string) int64 {
	b.Helper()
	request, err := http.NewRequestWithContext(b.Context(), http.MethodGet, url, http.NoBody)
	require.NoError(b, err)
	response, err := http.DefaultClient.Do(request)
	require.NoError(b, err)
	defer response.Body.Close()
	size, err := io.Copy(io.Discard, response.Body)
	require.NoError(b, err)
	return size
}
