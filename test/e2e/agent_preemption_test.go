//go:build e2e

package e2e

import (
	"context"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/test/metadata"
	"github.com/coordsvc/coordsvc/test/timed"
)

// cloud is a stand-in for a metadata service.
type cloud interface {
	http.Handler
	NoticedAt() time.Time
	Asked() []metadata.Request
}

// Each cloud gives its own notice; what comes of it is the same.
func TestACloudsNoticeDrainsTheChildAsAPreemption(t *testing.T) {
	t.Parallel()
	aws, gcp, azure := &metadata.AWS{}, &metadata.GCP{}, &metadata.Azure{Name: "vm-1"}
	for name, c := range map[string]struct {
		service cloud
		notice  func()
		drain   string
		window  time.Duration
		what    string
	}{
		"aws": {
			aws, func() { aws.Interrupt("terminate", time.Now().Add(2*time.Minute)) }, "70s", 70 * time.Second,
			"spot interruption: terminate",
		},
		"gcp": {gcp, gcp.Preempt, "10m", 30 * time.Second, "preempted"},
		"azure": {
			azure, func() { azure.Schedule("Preempt", time.Now().Add(90*time.Second), "vm-1") },
			"10m", 90 * time.Second, "Preempt",
		},
	} {
		t.Run(name, func(t *testing.T) {
			s := serve(t, t.TempDir())
			at := httptest.NewServer(c.service)
			defer at.Close()
			w := wrap(t,
				s.url, "w1", strings.Replace(patient, "exit 0", "exit 5", 1),
				"--subscriptions", "invoices", "--drain-timeout", c.drain, "--watch-preemption", name,
				"--preemption-endpoint", at.URL, "--signal-delay", "20s")
			w.awaitLine("up")
			eventually(t, "it beats", func() bool { return s.get("/v1/peers?status=healthy")["total"] == 1.0 })
			w.awaitAnswer()
			eventually(t, "it watches", func() bool { return len(c.service.Asked()) > 0 })
			noticed := time.Now()
			c.notice()
			w.awaitLine("stopping")
			timed.Within(t, "from the notice to the signal", time.Since(c.service.NoticedAt()), time.Second)
			peer := s.get("/v1/peers/w1")
			assert.Equal(t, "draining", peer["status"], "before the child knows")
			note := shutdownOf(t, peer)
			assert.Equal(t, "preemption", note["intent"])
			assert.Equal(t, []any{"invoices"}, note["subscriptions"])
			assert.Equal(t, object{"cloud": name, "notice": c.what}, note["metadata"])
			assert.LessOrEqual(t, window(t, peer), c.window)
			assert.GreaterOrEqual(t, moment(t, note["deadline"]).Sub(noticed), c.window-2*time.Second)
			w.letFinish()
			code, _ := w.awaitExit()
			assert.Equal(t, 5, code)
			assert.Equal(t, "terminated", s.status("w1"), "at once, not at the end of the window")
			assert.Len(t, about(s.events("peer.draining"), "w1"), 1, "told once")
		})
	}
}

func TestARebalanceRecommendationDrainsOnlyIfAskedFor(t *testing.T) {
	t.Parallel()
	s := serve(t, t.TempDir())
	service := &metadata.AWS{}
	at := httptest.NewServer(service)
	defer at.Close()
	watching := []string{"--watch-preemption", "aws", "--preemption-endpoint", at.URL, "--drain-timeout", "10m"}
	stays := wrap(t, s.url, "stays", patient, watching...)
	stays.awaitLine("up")
	stays.letFinish()
	goes := wrap(t, s.url, "goes", patient, append(watching, "--drain-on-rebalance")...)
	goes.awaitLine("up") // a shell that has not set its trap yet dies without a word
	service.Recommend(time.Now())
	goes.awaitLine("stopping")
	goes.letFinish()
	code, _ := goes.awaitExit()
	assert.Zero(t, code)
	assert.Equal(t, "preemption", shutdownOf(t, s.get("/v1/peers/goes"))["intent"])
	eventually(t, "the other one says so", func() bool {
		stays.mu.Lock()
		defer stays.mu.Unlock()
		return stays.said.Len() > 0
	})
	eventually(t, "it is healthy", func() bool { return s.get("/v1/peers?status=healthy&q=stays")["total"] == 1.0 })
}

func TestAMetadataServiceThatIsAwayDelaysNoChild(t *testing.T) {
	t.Parallel()
	// It connects by its backlog, and never answers.
	hung, err := new(net.ListenConfig).Listen(context.WithoutCancel(t.Context()), "tcp", "127.0.0.1:0")
	require.NoError(t, err)
	defer hung.Close() //nolint:errcheck // at the end of the test
	s := serve(t, t.TempDir())
	for name, endpoint := range map[string]string{
		"away": "http://127.0.0.1:1", "hung": "http://" + hung.Addr().String(),
	} {
		t.Run(name, func(t *testing.T) {
			w := wrap(t, s.url, name, `trap 'echo stopped; exit 3' TERM; echo up; while :; do sleep 0.01; done`,
				"--watch-preemption", "aws,gcp,azure", "--preemption-endpoint", endpoint)
			w.awaitLine("up")
			timed.Within(t, "until the child is up", time.Since(w.began), 2*time.Second)
			eventually(t, "it beats", func() bool { return s.get("/v1/peers?status=healthy")["total"] == 1.0 })
			began := time.Now()
			w.signal(syscall.SIGTERM)
			w.awaitLine("stopped")
			timed.Within(t, "until the child has the signal", time.Since(began), 500*time.Millisecond)
			code, took := w.awaitExit()
			assert.Equal(t, 3, code)
			timed.Within(t, "until the agent has ended", took, 2*time.Second)
		})
	}
}
