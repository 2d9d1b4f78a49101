package api

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"go.uber.org/goleak"

	"github.com/coordsvc/coordsvc/internal/cluster"
	"github.com/coordsvc/coordsvc/internal/coordinator"
	"github.com/coordsvc/coordsvc/internal/ledger"
	"github.com/coordsvc/coordsvc/internal/ledger/file"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/ports"
	"github.com/coordsvc/coordsvc/internal/query"
	"github.com/coordsvc/coordsvc/internal/rules"
	"github.com/coordsvc/coordsvc/internal/webhook"
	"github.com/coordsvc/coordsvc/test/pipes"
)

// testTimeout is how long a test waits for what must come to be so: only a broken product lets it run out.
const testTimeout = time.Minute

var update = flag.Bool("update", false, "rewrite golden files")

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// harness is the real service on the embedded parts behind a real server. Every answer is held against the contract.
type harness struct {
	t        *testing.T
	api      *API
	service  *coordinator.Coordinator
	store    *flakyStore
	url      string
	client   *http.Client
	contract *checkedSpec
	endTerm  func()
}

// flakyStore is the ledger's store with a switch: while it is away, entries fail as if the engine could not be asked.
type flakyStore struct {
	ledger.Store
	mu   sync.Mutex
	away error
}

func (s *flakyStore) goAway(err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.away = err
}

func (s *flakyStore) Append(ctx context.Context, term string, e ledger.Entry) error {
	s.mu.Lock()
	away := s.away
	s.mu.Unlock()
	if errors.Is(away, ledger.ErrDeposed) {
		return away
	}
	if away != nil {
		return fmt.Errorf("%w: %w", ledger.ErrUnavailable, away)
	}
	return s.Store.Append(ctx, term, e)
}

type setup struct {
	api     func(*Options)
	service func(*coordinator.Options)
	server  func(*httptest.Server)
	// network replaces the sockets, for a test in a synctest bubble.
	network *pipes.Listener
}

// shortTimeout is for a store that goes away: a change waits for it only so long.
func shortTimeout(o *coordinator.Options) { o.StoreTimeout = 2 * time.Second }

func start(t *testing.T) *harness {
	t.Helper()
	return startWith(t, setup{})
}

// startInBubble is for a test that depends on time. Its heartbeat timeout is the default.
func startInBubble(t *testing.T, with setup) *harness {
	t.Helper()
	with.network = pipes.Listen()
	return startWith(t, with)
}

func startWith(t *testing.T, with setup) *harness {
	t.Helper()
	h := &harness{t: t, contract: readContract(t)}
	store, err := file.Open(t.Context(), file.Options{Dir: t.TempDir()})
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, store.Close()) })
	h.store = &flakyStore{Store: store}
	bus := ports.NoBus{Since: time.Now()}
	var c *coordinator.Coordinator
	elector := cluster.NewStandalone("node-a", "",
		func(ctx context.Context, session string) (uint64, error) {
			return c.Begin(ctx, session)
		}, slog.New(slog.DiscardHandler))
	options := coordinator.Options{
		Store: h.store, StoreKind: "bbolt", Elector: elector, StoreTimeout: time.Minute,
		Rules:  rules.Rules{Config: model.DefaultConfig(), Sending: webhook.Options{}.NotifySettings()},
		Limits: model.DefaultLimits(),
		Parts:  func() []model.PartHealth { return []model.PartHealth{bus.Health(), elector.Health()} },
	}
	if with.network == nil {
		options.Rules.Default.HeartbeatTimeout = time.Hour
	}
	if with.service != nil {
		with.service(&options)
	}
	c = coordinator.New(options)
	h.service = c
	hooks := webhook.New(c, webhook.Options{
		Elector: elector, AllowNetworks: []netip.Prefix{netip.MustParsePrefix("127.0.0.1/32")},
	})
	run(t, elector.Run, c.Run, hooks.Run)

	shared, err := readCalls()
	require.NoError(t, err)
	apiOptions := Options{Service: h.service, Webhooks: hooks, Calls: calls(t), Spec: shared}
	term, end := context.WithCancel(t.Context())
	apiOptions.Term, h.endTerm = func() context.Context { return term }, end
	if with.api != nil {
		with.api(&apiOptions)
	}
	h.api = New(apiOptions)
	h.serve(with)
	h.awaitEvent(model.EventLeaderChanged)
	return h
}

// run runs parts until the test ends.
func run(t *testing.T, parts ...func(context.Context) error) {
	t.Helper()
	ctx, cancel := context.WithCancel(context.WithoutCancel(t.Context()))
	var done sync.WaitGroup
	for _, part := range parts {
		done.Go(func() {
			if err := part(ctx); err != nil && !errors.Is(err, context.Canceled) {
				t.Errorf("a part failed: %v", err)
			}
		})
	}
	t.Cleanup(func() {
		cancel()
		done.Wait()
	})
}

func (h *harness) serve(with setup) {
	server := httptest.NewUnstartedServer(h.api)
	transport := &http.Transport{}
	h.url = "http://" + server.Listener.Addr().String()
	if with.network != nil {
		require.NoError(h.t, server.Listener.Close())
		server.Listener = with.network
		transport.DialContext = with.network.Dial
	}
	if with.server != nil {
		with.server(server)
	}
	server.Start()
	h.client = &http.Client{Transport: &checkedTransport{h: h, next: transport}}
	h.t.Cleanup(func() {
		h.endTerm()
		transport.CloseIdleConnections()
		server.Close()
	})
}

// awaitEvent waits until the journal holds an event of the type and returns the first.
func (h *harness) awaitEvent(want model.EventType) model.Event {
	h.t.Helper()
	ctx, cancel := context.WithTimeout(h.t.Context(), testTimeout)
	defer cancel()
	var pos query.Position
	for {
		entries, err := h.service.Reader().After(ctx, pos, query.EventQuery{}, 100)
		require.NoError(h.t, err, "waiting for %s", want)
		for _, e := range entries {
			pos = e.Position
			if e.Event.Type == want {
				require.NoError(h.t, json.Unmarshal(e.Raw, &e.Event))
				return e.Event
			}
		}
	}
}

// reply is an answer that has been read.
type reply struct {
	status int
	header http.Header
	body   []byte
}

func (r reply) decode(t *testing.T, into any) {
	t.Helper()
	require.NoError(t, json.Unmarshal(r.body, into), "%s", r.body)
}

// problem is the answer as a problem.
type problem struct {
	Type   string  `json:"type"`
	Title  string  `json:"title"`
	Status int     `json:"status"`
	Detail string  `json:"detail"`
	Holder string  `json:"holder"`
	Errors []fault `json:"errors"`
}

type fault struct {
	Pointer string `json:"pointer"`
	Detail  string `json:"detail"`
}

func (r reply) problem(t *testing.T) problem {
	t.Helper()
	require.Equal(t, "application/problem+json", r.header.Get("Content-Type"), "%s", r.body)
	var p problem
	r.decode(t, &p)
	require.Equal(t, r.status, p.Status)
	return p
}

func (h *harness) do(method, path string, body any, header ...string) reply {
	h.t.Helper()
	var reader io.Reader
	switch b := body.(type) {
	case nil:
	case string:
		reader = strings.NewReader(b)
	default:
		raw, err := json.Marshal(b)
		require.NoError(h.t, err)
		reader = bytes.NewReader(raw)
	}
	r, err := http.NewRequestWithContext(h.t.Context(), method, h.url+path, reader)
	require.NoError(h.t, err)
	if body != nil {
		r.Header.Set("Content-Type", "application/json")
	}
	for i := 0; i+1 < len(header); i += 2 {
		r.Header.Set(header[i], header[i+1])
	}
	response, err := h.client.Do(r)
	require.NoError(h.t, err)
	defer response.Body.Close()
	raw, err := io.ReadAll(response.Body)
	require.NoError(h.t, err)
	return reply{status: response.StatusCode, header: response.Header, body: raw}
}

// want is do with the status expected.
func (h *harness) want(status int, method, path string, body any, header ...string) reply {
	h.t.Helper()
	r := h.do(method, path, body, header...)
	require.Equal(h.t, status, r.status, "%s %s: %s", method, path, r.body)
	return r
}
