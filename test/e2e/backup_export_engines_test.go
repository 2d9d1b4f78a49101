//go:build e2e && engines

package e2e

import (
	"context"
	"log/slog"
	"maps"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/client"
)

// counters is a users' database that fences its writers. Each step adds 1 to its tenant's count.
type counters struct {
	t      *testing.T
	mu     sync.Mutex
	counts map[string]int
	tokens map[string]int64
}

func (c *counters) step(_ context.Context, s *client.Share, last int) (int, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	assert.Equal(c.t, c.counts[s.Subscription], last, "%s repeats or skips a step", s.Subscription)
	assert.GreaterOrEqual(c.t, s.Token, c.tokens[s.Subscription])
	c.counts[s.Subscription] = last + 1
	c.tokens[s.Subscription] = s.Token
	if strings.HasSuffix(s.Subscription, "00") {
		assert.Zero(c.t, last, "%s has lost its schedule", s.Subscription)
		s.NextIn(24 * time.Hour)
	}
	return last + 1, nil
}

// runAt runs workers until so many tenants have made another step, and then stops them.
func (c *counters) runAt(s *service, tenants int) {
	before := maps.Clone(c.counts)
	ctx, stop := context.WithCancel(c.t.Context())
	defer stop()
	step := client.Step(client.StepOptions{Every: 10 * time.Second}, c.step)
	var workers []*client.Worker
	for i := range 12 {
		w, err := client.Start(ctx, client.Options{
			Servers: []string{s.url}, Group: "g", InstanceID: identity(i), DrainTimeout: 2 * time.Minute,
			Handlers: map[string]client.Handler{"t-{..}": step},
			Logger:   slog.New(slog.NewTextHandler(c.t.Output(), &slog.HandlerOptions{Level: slog.LevelWarn})),
		})
		require.NoError(c.t, err)
		workers = append(workers, w)
	}
	require.Eventually(c.t, func() bool {
		c.mu.Lock()
		defer c.mu.Unlock()
		stepped := maps.Clone(c.counts)
		maps.DeleteFunc(stepped, func(name string, n int) bool { return n == before[name] })
		return len(stepped) >= tenants
	}, 3*time.Minute, time.Second)
	stop()
	defer func(since time.Time) { c.t.Log("the workers stopped in", time.Since(since)) }(time.Now())
	for _, w := range workers {
		<-w.Done()
	}
}

//nolint:paralleltest // it needs the machine
func TestAGroupOf10000TenantsMovesToASecondCluster(t *testing.T) {
	database := postgresURL(t)
	to := startCluster(t, database, 2).replicas[1] // it is older, so its tokens are lower
	from := startCluster(t, database, 1, "--heartbeat-timeout", "30s").replicas[0]
	from.prints("workload", "add", "g", "t-{1..10000}")
	db := counters{t: t, counts: map[string]int{}, tokens: map[string]int64{}}
	db.runAt(from, 10_000)
	eventually(t, "all have stopped", func() bool { return from.get("/v1/workloads/g/export")["running"] == 0.0 })

	file := savedAs(t, operate(t, from.url, "workload", "export", "g").out)
	imported := operate(t, to.url, "workload", "import", "g", file)
	require.Contains(t, imported.out, "10000 members added or changed, 10000 checkpoints changed", imported.err)
	assert.Contains(t, imported.err, "hands leadership over")
	db.runAt(to, 9_900)
}
