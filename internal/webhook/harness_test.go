package webhook

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"io"
	"log/slog"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"net/url"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/coordinator"
	"github.com/coordsvc/coordsvc/internal/ledger/file"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/ports"
	"github.com/coordsvc/coordsvc/internal/query"
	"github.com/coordsvc/coordsvc/internal/rules"
	"github.com/coordsvc/coordsvc/internal/rules/notify"
	"github.com/coordsvc/coordsvc/internal/state"
)

const testTimeout = time.Minute

// elector always leads.
type elector struct{ ports.Elector }

func (*elector) Epoch() uint64              { return 1 }
func (*elector) Fence() (model.Fence, bool) { return model.Fence{Session: "term-1", Epoch: 1}, true }
func (*elector) IsLeader() bool             { return true }
func (*elector) CurrentLeader() string      { return "here" }
func (*elector) Identity() string           { return "here" }
func (*elector) Changed() <-chan struct{}   { return nil }

// rig is a replica on a real store: a coordinator and its webhooks.
type rig struct {
	t       *testing.T
	dir     string
	opts    Options
	elector *elector
	c       *coordinator.Coordinator
	w       *Webhooks
	logs    *lockedBuffer
	stop    func()
	// timeout is the heartbeat timeout from the next start on; 0 for the default.
	timeout time.Duration
}

type lockedBuffer struct {
	mu sync.Mutex
	b  bytes.Buffer
}

func (b *lockedBuffer) Write(p []byte) (int, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.b.Write(p)
}

func (b *lockedBuffer) String() string {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.b.String()
}

// repeatableJitter gives every run of a test the same retry times, so that a failure can be repeated.
func repeatableJitter() func() float64 {
	var mu sync.Mutex
	source := rand.New(rand.NewPCG(1, 1))
	return func() float64 {
		mu.Lock()
		defer mu.Unlock()
		return source.Float64()
	}
}

// newRig starts a leading replica with short waits.
func newRig(t *testing.T, adapt func(*Options)) *rig {
	t.Helper()
	r := &rig{t: t, dir: t.TempDir(), elector: &elector{}, logs: &lockedBuffer{}}
	r.opts = Options{
		RetrySchedule: []time.Duration{20 * time.Millisecond, 20 * time.Millisecond, 20 * time.Millisecond},
		Timeout:       testTimeout,
		DashboardURL:  "https://c.example/",
		Random:        repeatableJitter(),
		StopGrace:     50 * time.Millisecond,
		Logger:        slog.New(slog.NewTextHandler(r.logs, &slog.HandlerOptions{Level: slog.LevelDebug})),
	}
	if adapt != nil {
		adapt(&r.opts)
	}
	r.opts.Elector = r.elector
	r.start()
	t.Cleanup(r.shutDown)
	return r
}

func (r *rig) start() {
	r.t.Helper()
	store, err := file.Open(context.Background(), file.Options{Dir: r.dir})
	require.NoError(r.t, err)
	config := model.DefaultConfig()
	config.Default.HeartbeatTimeout = cmp.Or(r.timeout, config.Default.HeartbeatTimeout)
	r.c = coordinator.New(coordinator.Options{
		Store: store, Elector: r.elector,
		Rules:  rules.Rules{Config: config, Sending: r.opts.NotifySettings()},
		Limits: model.DefaultLimits(), Now: r.opts.Now, Logger: r.opts.Logger, StoreTimeout: time.Minute,
	})
	r.w = New(r.c, r.opts)
	ctx, cancel := context.WithCancel(context.Background())
	sending, stopSending := context.WithCancel(context.Background())
	leading, sent := make(chan struct{}), make(chan struct{})
	go func() { defer close(leading); _ = r.c.Run(ctx) }()
	go func(w *Webhooks) { defer close(sent); _ = w.Run(sending) }(r.w)
	r.stop = func() {
		stopSending()
		<-sent
		cancel()
		<-leading
		require.NoError(r.t, store.Close())
	}
	r.await("it to lead", r.c.Serves)
}

func (r *rig) shutDown() {
	if r.stop != nil {
		r.stop()
		r.stop = nil
	}
}

func (r *rig) restart() {
	r.shutDown()
	r.start()
}

// await waits until a condition over the replica's reads holds.
func (r *rig) await(what string, holds func() bool) {
	r.t.Helper()
	late, look := time.After(testTimeout), time.NewTicker(10*time.Millisecond)
	defer look.Stop()
	for !holds() {
		select {
		case <-look.C:
		case <-late:
			r.t.Fatalf("waited in vain for: %s\nlog:\n%s", what, r.logs.String())
		}
	}
}

// events are those of a type, the newest first.
func (r *rig) events(t model.EventType) (events []model.Event) {
	r.t.Helper()
	list, err := r.c.Reader().Events(query.EventQuery{Types: []string{string(t)}, Page: model.Page{Limit: 1000}})
	require.NoError(r.t, err)
	for _, e := range list.Items {
		events = append(events, e.Event)
	}
	return events
}

// emit has an event emitted, and returns its id.
func (r *rig) emit(e model.Event) string {
	r.t.Helper()
	require.NoError(r.t, r.c.Change(r.t.Context(), func(d *state.Draft) error {
		d.Cause = e.Traceparent
		d.Emit(e.Type, e.Data)
		return nil
	}))
	return r.events(e.Type)[0].ID
}

// raise has an orphan event emitted, and returns its id.
func (r *rig) raise(n int) string {
	r.t.Helper()
	return r.emit(orphanEvent(n))
}

func deliveryID(event, webhook string) string { return notify.DeliveryID(event, webhook) }

// heard waits for what another goroutine tells.
func heard[T any](t *testing.T, from <-chan T) (events T) {
	t.Helper()
	select {
	case events = <-from:
	case <-time.After(testTimeout):
		t.Fatal("waited in vain")
	}
	return events
}

func (r *rig) create(req Registration) Webhook {
	r.t.Helper()
	v, err := r.w.Create(r.t.Context(), req)
	require.NoError(r.t, err)
	return v
}

func (r *rig) webhook(id string) Webhook {
	r.t.Helper()
	v, err := r.w.Get(id)
	require.NoError(r.t, err)
	return v
}

func (r *rig) delivery(id string) state.Delivery {
	r.t.Helper()
	v, err := r.w.Delivery(id)
	require.NoError(r.t, err)
	return v
}

func (r *rig) awaitDelivery(id, status string) state.Delivery {
	r.t.Helper()
	var v state.Delivery
	r.await(fmt.Sprintf("delivery %s to be %s", id, status), func() bool {
		var err error
		v, err = r.w.Delivery(id)
		return err == nil && v.Status() == status
	})
	return v
}

func (r *rig) deliveries(webhookID string) []state.Delivery {
	r.t.Helper()
	list, err := r.w.Deliveries(webhookID, DeliveriesRequest{Page: model.Page{Limit: 1000}})
	require.NoError(r.t, err)
	return list.Items
}

func orphanEvent(n int) model.Event {
	subs := []string{fmt.Sprintf("orders.eu <%d>", n)}
	return model.Event{
		ID:        fmt.Sprintf("evt_%d", n),
		Type:      model.EventOrphanDetected,
		Timestamp: time.Now().UTC(),
		Data: model.EventData{
			Group: "orders", InstanceID: fmt.Sprintf("worker-%d", n), Epoch: 1, Cause: model.StatusStale,
			Subscriptions: subs, Uncovered: subs,
		},
	}
}

// received is one request as a receiver saw it.
type received struct {
	at     time.Time
	path   string
	header http.Header
	body   []byte
}

// receiver is a real HTTP server that answers as its script says.
type receiver struct {
	*httptest.Server
	requests chan received
}

// newReceiver calls script with the number of the request, from 1; nil answers 204.
func newReceiver(t *testing.T, script func(n int, w http.ResponseWriter, r *http.Request)) *receiver {
	t.Helper()
	rc := &receiver{requests: make(chan received, 10_000)}
	var mu sync.Mutex
	n := 0
	rc.Server = httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, err := io.ReadAll(r.Body)
		if err != nil {
			t.Errorf("read request: %v", err)
		}
		mu.Lock()
		n++
		number := n
		mu.Unlock()
		rc.requests <- received{time.Now(), r.RequestURI, r.Header.Clone(), body}
		if script == nil {
			w.WriteHeader(http.StatusNoContent)
			return
		}
		script(number, w, r)
	}))
	t.Cleanup(rc.Close)
	return rc
}

func (rc *receiver) next(t *testing.T) received {
	t.Helper()
	return heard(t, rc.requests)
}

// statuses answers with one status after the other, the last one for ever.
func statuses(codes ...int) func(int, http.ResponseWriter, *http.Request) {
	return func(n int, w http.ResponseWriter, _ *http.Request) {
		w.WriteHeader(codes[min(n, len(codes))-1])
	}
}

// hang answers nothing until the client gives up.
func hang(_ int, _ http.ResponseWriter, r *http.Request) { <-r.Context().Done() }

func parsePrefixes(list ...string) []netip.Prefix {
	var prefixes []netip.Prefix
	for _, s := range list {
		prefixes = append(prefixes, netip.MustParsePrefix(s))
	}
	return prefixes
}

func mustURL(t *testing.T, s string) *url.URL {
	t.Helper()
	u, err := url.Parse(s)
	require.NoError(t, err)
	return u
}
