//go:build e2e

package e2e

import (
	"context"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/client"
	"github.com/coordsvc/coordsvc/test/timed"
)

// shard prints its subscription, and runs until it is stopped.
const shard = `echo "{subscription} $COORDSVC_INDEX $COORDSVC_SUBSCRIPTION"; exec sleep 600`

// owners notes who runs what, and fails the test if two do.
type owners struct {
	t      *testing.T
	mu     sync.Mutex
	of     map[string]string
	tokens map[string]int64
}

func newOwners(t *testing.T) *owners {
	t.Helper()
	return &owners{t: t, of: map[string]string{}, tokens: map[string]int64{}}
}

func (o *owners) begin(id, sub string, token int64) {
	o.mu.Lock()
	defer o.mu.Unlock()
	assert.Empty(o.t, o.of[sub], "%s begins %s", id, sub)
	assert.Greater(o.t, token, o.tokens[sub])
	o.of[sub], o.tokens[sub] = id, token
}

func (o *owners) end(which func(sub, id string) bool) {
	o.mu.Lock()
	defer o.mu.Unlock()
	maps.DeleteFunc(o.of, which)
}

func (o *owners) await(n int, prefix string) {
	o.t.Helper()
	eventually(o.t, fmt.Sprintf("workers %s* run %d", prefix, n), func() bool {
		o.mu.Lock()
		defer o.mu.Unlock()
		return len(o.of) == n && !slices.ContainsFunc(slices.Collect(maps.Values(o.of)),
			func(id string) bool { return !strings.HasPrefix(id, prefix) })
	})
}

func (o *owners) placed(id, names string) client.Options {
	return client.Options{DrainTimeout: patience, Handlers: map[string]client.Handler{
		names: func(ctx context.Context, s *client.Share) error {
			o.begin(id, s.Subscription, s.Token)
			<-ctx.Done()
			o.end(func(sub, _ string) bool { return sub == s.Subscription })
			return nil
		},
	}}
}

func (o *owners) claiming(id string) client.Options {
	return client.Options{
		TakeOver: func(string) bool { return true },
		OnClaim: func(_ context.Context, c client.Claim) error {
			o.begin(id, c.Subscription, c.FencingToken)
			return nil
		},
		OnDrain: func(context.Context, client.Departure) error {
			o.end(func(_, by string) bool { return by == id })
			return nil
		},
	}
}

func TestAGroupMovesFromClaimsToCanServeAndBack(t *testing.T) {
	t.Parallel()
	s, o := serveEagerly(t), newOwners(t)
	var leaving []context.CancelFunc
	start := func(id string, options client.Options) *client.Worker {
		w, leave := goWorker(t, id, options, s)
		leaving = append(leaving, leave)
		awaitJoin(s, id)
		return w
	}
	for i, subs := range [][]string{{"p0", "p1"}, {"p2", "p3"}} {
		id := fmt.Sprint("old-", i)
		w := start(id, o.claiming(id))
		for _, sub := range subs {
			_, err := w.Claim(t.Context(), sub)
			require.NoError(t, err)
		}
	}
	o.await(4, "old")
	for _, generation := range []string{"new", "back"} {
		for i := range 2 {
			id := fmt.Sprint(generation, "-", i)
			if options := o.placed(id, "p{0..3}"); generation == "new" {
				start(id, options)
			} else {
				start(id, o.claiming(id))
			}
			replaced := s.get("/v1/peers?status=terminated")["total"].(float64)
			leaving[0]()
			leaving = leaving[1:]
			eventually(t, "one more has left", func() bool {
				return s.get("/v1/peers?status=terminated")["total"] == replaced+1
			})
			o.await(4, "")
		}
		o.await(4, generation)
	}
}

func TestWorkloadCommandsDeclareShowAndPauseAndAWebhookHearsOfWhatIsUnserved(t *testing.T) {
	t.Parallel()
	s, r := serve(t, t.TempDir()), newReceiver(t)
	r.register(s, "subscription.*")
	run := func(args ...string) string {
		cmd := command(t.Context(), slices.Concat([]string{"workload"}, args, []string{"--server", s.url})...)
		cmd.Stdin = strings.NewReader("group: orders\nsubscriptions: ['p{0..1}']\nalert_after: 1s\n")
		out, err := cmd.CombinedOutput()
		require.NoError(t, err, "%s", out)
		return strings.Join(strings.Fields(string(out)), " ")
	}
	assert.Equal(t, "orders would be declared alert_after changes from 30s to 1s + p0 + p1", run("apply", "-f", "-", "--dry-run"))
	s.call(http.StatusNotFound, http.MethodGet, "/v1/workloads/orders", nil)
	began := time.Now()
	assert.Equal(t, "orders declared alert_after changes from 30s to 1s + p0 + p1", run("apply", "-f", "-"))
	eventually(t, "the webhook is called", func() bool { return len(r.deliveries("subscription.unserved")) > 0 })
	timed.Within(t, "from the declaration to the webhook", time.Since(began), 2*time.Second)
	run("pause", "orders", "p1", "--reason", "migration")
	assert.Regexp(t, `^orders: 0 of 2 running, 1 without a worker, 1 paused down: 1 subscription is without a worker: .* `+
		`SUBSCRIPTION STATE WORKER BEHIND SINCE NOTE p0 without a worker - - \S+ no healthy worker offers this work `+
		`p1 paused - - \S+ migration$`, run("show", "orders"))
	assert.Contains(t, run("resume", "orders", "p1"), "p1 without a worker")
	run("delete", "orders")
	s.call(http.StatusNotFound, http.MethodGet, "/v1/workloads/orders", nil)
}

func TestAFullWorkerIsHeardWhileItStillReportsLostNames(t *testing.T) {
	t.Parallel()
	s := serve(t, t.TempDir(), "--max-subscriptions", "2")
	beat := object{"instance_id": "a", "incarnation": "1", "can_serve": []string{"s", "t"}}
	send := func() object { return s.call(http.StatusOK, http.MethodPost, "/v1/heartbeats", beat) }
	eventually(t, "it is full", func() bool { return len(send()["serve"].([]any)) == 2 })
	beat["follows"] = send()["revision"]
	beat["subscriptions"], beat["pending"] = []string{"s"}, []string{"lost", "t"}
	beat["checkpoints"] = []object{{"subscription": "lost", "fencing_token": 1, "sequence": 1, "json": "1"}}
	assert.Len(t, send()["saved"], 1, "with the receipt, the worker forgets the name")
	beat["subscriptions"] = []string{"lost", "s", "t"}
	assert.Len(t, send()["serve"], 2)
	assert.Equal(t, []any{"s", "t"}, s.get("/v1/peers/a")["subscriptions"])
}
