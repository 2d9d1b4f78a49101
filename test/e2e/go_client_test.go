//go:build e2e

package e2e

import (
	"cmp"
	"context"
	"log/slog"
	"net/http"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/client"
	"github.com/coordsvc/coordsvc/client/rest"
	"github.com/coordsvc/coordsvc/test/timed"
)

// goWorker starts a worker of the Go client. leave lets its context end; the test waits for its end.
func goWorker(
	t *testing.T, id string, o client.Options, servers ...*service,
) (w *client.Worker, leave context.CancelFunc) {
	t.Helper()
	ctx, leave := context.WithCancel(context.WithoutCancel(t.Context()))
	for _, s := range servers {
		o.Servers = append(o.Servers, s.url)
	}
	o.InstanceID = id
	o.RequestTimeout, o.FarewellTimeout = cmp.Or(o.RequestTimeout, patience/3), cmp.Or(o.FarewellTimeout, patience/3)
	o.Logger = slog.New(slog.NewTextHandler(t.Output(), nil)).With("worker", id)
	w, err := client.Start(ctx, o)
	require.NoError(t, err)
	t.Cleanup(func() {
		leave()
		<-w.Done()
	})
	return w, leave
}

// Two workers of the Go client: one leaves in order, the other takes its work over when that is safe, is given more,
// and leads after it.
func TestGoWorkersHandOverEverythingTheyHave(t *testing.T) {
	t.Parallel()
	s := serveEagerly(t)
	finished := make(chan struct{})
	var ready, lost, leads atomic.Int64
	old, leaveOld := goWorker(t, "old",
		client.Options{
			Group: "g", Subscriptions: []string{"invoices"},
			OnDrain: func(context.Context, client.Departure) error {
				<-finished
				return nil
			},
		}, s)
	lead := func(ctx context.Context, epoch int64) {
		leads.Store(epoch)
		<-ctx.Done()
	}
	_, err := old.Campaign(client.Candidacy{Name: "report", TTL: time.Hour, Lead: lead})
	require.NoError(t, err)
	eventually(t, "the old one leads", func() bool { return leads.Load() > 0 })
	first := leads.Load()
	next, _ := goWorker(t, "new", client.Options{
		Group: "g", Subscriptions: []string{"shipping"}, Labels: map[string]string{"version": "2"},
		TakeOver:     func(name string) bool { return name == "invoices" },
		OnClaim:      func(_ context.Context, c client.Claim) error { ready.Store(c.FencingToken); return nil },
		OnClaimLost:  func(context.Context, client.Claim) { lost.Add(1) },
		OnAssignment: func(context.Context, client.Assignment) error { return nil },
	}, s)
	_, err = next.Campaign(client.Candidacy{Name: "report", TTL: time.Hour, Lead: lead})
	require.NoError(t, err)
	eventually(t, "both live", func() bool {
		return s.get("/v1/peers?group=g&status=healthy")["total"] == 2.0
	})

	leaveOld()
	eventually(t, "the new one has claimed it", func() bool {
		return s.get("/v1/claims?group=g&state=active&instance_id=new")["total"] == 1.0
	})
	eventually(t, "the old one's lead is over, and the new one leads", func() bool { return leads.Load() > first })
	assert.Zero(t, ready.Load(), "the old one is still at work")
	close(finished)
	<-old.Done()
	eventually(t, "it may begin", func() bool { return ready.Load() > 0 })
	eventually(t, "it is taken over", func() bool {
		return s.get("/v1/orphans?group=g&state=open")["total"] == 0.0 &&
			s.get("/v1/claims?group=g&state=done")["total"] == 1.0
	})
	assert.Zero(t, lost.Load())

	made := s.call(http.StatusCreated, http.MethodPost, "/v1/assignments", object{
		"group": "g", "target_instance_id": "new", "subscriptions": []string{"returns"},
	})
	eventually(t, "it took what it was given", func() bool {
		state := s.get("/v1/assignments/" + made["id"].(string))["state"]
		return (state == "acknowledged" || state == "covered") &&
			slices.Equal(next.Subscriptions(), []string{"shipping", "invoices", "returns"})
	})
	s.call(http.StatusCreated, http.MethodPost, "/v1/peers/new/directives?group=g", object{"type": "drain"})
	<-next.Done()
	eventually(t, "it has left", func() bool {
		return s.get("/v1/peers/new?group=g")["status"] == "terminated"
	})
	assert.Equal(t, "released", s.get("/v1/elections/report?group=g")["state"])
}

// A worker whose service is away altogether neither ends nor waits, and is back when the service is.
func TestAGoWorkerOutlivesItsService(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	s := serve(t, dir, hasty)
	w, leave := goWorker(t, "w1", client.Options{Subscriptions: []string{"a"}, FarewellTimeout: time.Second}, s)
	eventually(t, "it beats", func() bool { return w.Snapshot().Status == rest.PeerStatusHealthy })
	s.kill()
	eventually(t, "it knows that it is alone", func() bool { return w.Snapshot().Isolated })
	s = serve(t, dir, hasty, "--listen", s.url[len("http://"):])
	eventually(t, "it beats again", func() bool { return !w.Snapshot().Isolated && s.status("w1") == "healthy" })
	s.kill()
	began := time.Now()
	leave()
	<-w.Done()
	timed.Within(t, "the end of a worker whose service is away", time.Since(began), 3*time.Second)
}
