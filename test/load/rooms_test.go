//go:build load

package load

import (
	"bufio"
	"context"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"slices"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/client/rest"
	"github.com/coordsvc/coordsvc/test/program"
)

const shards = 24

// rooms is a fleet of the example in deploy/examples/rooms, whose shards take 10 s to load.
type rooms struct {
	b       *testing.B
	dir     string
	service process
	api     *rest.ClientWithResponses

	mu      sync.Mutex
	servers []*roomServer
}

type roomServer struct {
	cmd     *exec.Cmd
	address string
	// requests are those that the benchmark has sent to it, and that are not answered yet.
	requests sync.WaitGroup
}

func newRooms(b *testing.B) *rooms {
	b.Helper()
	r := &rooms{b: b, dir: b.TempDir(), service: spawn(b, "--heartbeat-timeout", "15s")}
	module := r.dir + "/node_modules/coordsvc"
	require.NoError(b, os.CopyFS(r.dir, os.DirFS(program.Path(b, "deploy/examples/rooms"))))
	compiled := program.TypeScriptPackage(b, program.Path(b, "clients/typescript"))
	require.NoError(b, os.CopyFS(module, os.DirFS(compiled+"/built/src")))
	require.NoError(b, os.WriteFile(module+"/package.json", []byte(`{"type": "module", "exports": "./index.js"}`), 0o600))
	var err error
	r.api, err = rest.NewClientWithResponses("http://" + r.service.address)
	require.NoError(b, err)
	return r
}

// start returns when the new server has joined.
func (r *rooms) start(version string) {
	cmd := exec.CommandContext(r.b.Context(), "node", r.dir+"/server.mjs")
	cmd.Env = append(os.Environ(), "COORDSVC_SERVER=http://"+r.service.address, "VERSION="+version)
	out, err := cmd.StdoutPipe()
	require.NoError(r.b, err)
	require.NoError(r.b, cmd.Start())
	r.b.Cleanup(func() { _ = cmd.Wait() }) // it is killed
	lines := bufio.NewScanner(out)
	require.True(r.b, lines.Scan())
	await(r.b, r.service.address, "/v1/peers?status=healthy&label=address="+lines.Text(), 1)
	r.mu.Lock()
	defer r.mu.Unlock()
	r.servers = append(r.servers, &roomServer{cmd: cmd, address: lines.Text()})
}

// stopOldest takes a server out of the rotation first, as a load balancer would.
func (r *rooms) stopOldest() {
	r.mu.Lock()
	oldest := r.servers[0]
	r.servers = r.servers[1:]
	r.mu.Unlock()
	oldest.requests.Wait()
	require.NoError(r.b, oldest.cmd.Process.Signal(syscall.SIGTERM))
	require.NoError(r.b, oldest.cmd.Wait())
}

func (r *rooms) awaitEven() {
	require.Eventually(r.b, func() bool {
		got, err := r.api.GetOwnersWithResponse(r.b.Context(), "rooms", nil)
		require.NoError(r.b, err)
		uneven := func(o rest.Owner) bool { return len(o.Subscriptions) != shards/len(r.servers) }
		return len(got.JSON200.Owners) == len(r.servers) && !slices.ContainsFunc(got.JSON200.Owners, uneven)
	}, 5*time.Minute, 100*time.Millisecond)
}

// traffic sends 100 requests a second until ctx ends. It returns how long each took, and how many failed.
func (r *rooms) traffic(ctx context.Context) (took []time.Duration, failed int) {
	var all sync.WaitGroup
	ticks := time.Tick(10 * time.Millisecond)
	for i := 0; ctx.Err() == nil; i++ {
		<-ticks
		r.mu.Lock()
		server := r.servers[i%len(r.servers)]
		server.requests.Add(1)
		r.mu.Unlock()
		all.Go(func() {
			defer server.requests.Done()
			began := time.Now()
			answer, err := http.Get(fmt.Sprint(server.address, "/rooms/r", i%997)) //nolint:noctx // the server gives up after 10 s
			r.mu.Lock()
			defer r.mu.Unlock()
			took = append(took, time.Since(began))
			if err != nil || answer.Body.Close() != nil || answer.StatusCode != http.StatusOK {
				failed++
			}
		})
	}
	all.Wait()
	return took, failed
}

// gap is the time from the end of a shard's run until its next run is ready.
type gap struct{ from, to time.Time }

func (r *rooms) gapsSince(since time.Time) (gaps []gap) {
	for i := range shards {
		got, err := r.api.GetPlacementWithResponse(r.b.Context(), "rooms", fmt.Sprint("shard-", i))
		require.NoError(r.b, err)
		runs := *got.JSON200.Runs
		for n := 0; n+1 < len(runs) && runs[n].GrantedAt.After(since); n++ {
			gaps = append(gaps, gap{*runs[n+1].EndedAt, *runs[n].ReadyAt})
		}
	}
	return gaps
}

func mostAtOnce(gaps []gap) (most int) {
	for _, g := range gaps {
		elsewhere := func(other gap) bool { return other.from.After(g.from) || !other.to.After(g.from) }
		most = max(most, len(slices.DeleteFunc(slices.Clone(gaps), elsewhere)))
	}
	return most
}

// measure reports a change under traffic. A request waits while its shard is dark, so the slowest one bounds that time.
func (r *rooms) measure(name string, wantMoves int, change func()) (darkAtOnce int) {
	began := time.Now()
	ctx, stop := context.WithCancel(r.b.Context())
	defer stop()
	var took []time.Duration
	var failed int
	var asking sync.WaitGroup
	asking.Go(func() { took, failed = r.traffic(ctx) })
	change()
	r.awaitEven()
	stop()
	asking.Wait()
	gaps := r.gapsSince(began)
	r.b.Logf("%s: %d moves, %d dark at once; %d of %d requests failed, and the slowest took %v", name, len(gaps),
		mostAtOnce(gaps), failed, len(took), slices.Max(took).Round(time.Millisecond))
	require.Len(r.b, gaps, wantMoves)
	require.Zero(r.b, failed)
	require.Less(r.b, slices.Max(took), time.Second)
	return mostAtOnce(gaps)
}

// BenchmarkRooms scales the example from two servers to four, and then replaces all four. It runs once.
func BenchmarkRooms(b *testing.B) {
	b.ReportMetric(0, "ns/op")
	if b.N > 1 {
		return
	}
	r := newRooms(b)
	r.start("1")
	r.start("1")
	r.awaitEven()
	darkAtOnce := r.measure("scale-out", shards/2, func() {
		r.start("1")
		r.start("1")
	})
	require.LessOrEqual(b, darkAtOnce, 2)
	r.measure("rollout", shards, func() {
		for range 4 {
			r.start("2")
			r.stopOldest()
		}
	})
}
