package sim

import (
	"bytes"
	"context"
	"errors"
	"io"
	"math/rand/v2"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc"
	"github.com/coordsvc/coordsvc/internal/api"
	"github.com/coordsvc/coordsvc/internal/api/contract"
	"github.com/coordsvc/coordsvc/test/pipes"
)

// entrance is a replica's real API behind a real server.
type entrance struct {
	listener *pipes.Listener
	server   *http.Server
}

var readContract = sync.OnceValues(func() (*contract.Contract, error) { return contract.Read(coordsvc.OpenAPI) })

func openEntrance(t *testing.T, r *replica) *entrance {
	t.Helper()
	spec, err := readContract()
	require.NoError(t, err)
	e := &entrance{listener: pipes.Listen()}
	handler := api.New(api.Options{Service: r.Coordinator, Webhooks: r.hooks, Spec: spec})
	e.server = &http.Server{Handler: handler, ReadHeaderTimeout: time.Minute}
	go func() { _ = e.server.Serve(e.listener) }() // it ends with close
	return e
}

// close breaks all connections.
func (e *entrance) close() { _ = e.server.Close() }

// weather is what the network does to the messages of one real worker.
type weather struct {
	// Each request and each answer is delayed by a random time up to its limit.
	requestDelay, answerDelay time.Duration
	// lag is added to the delay of each answer.
	lag time.Duration
	// loss is the percentage of requests, and of answers, that vanish.
	loss int
}

func (w weather) ofRequests() (least, spread time.Duration) { return 0, w.requestDelay }
func (w weather) ofAnswers() (least, spread time.Duration)  { return w.lag, w.answerDelay }

var (
	calm   = weather{requestDelay: 5 * time.Millisecond, answerDelay: 5 * time.Millisecond}
	stormy = weather{requestDelay: 300 * time.Millisecond, answerDelay: 1500 * time.Millisecond, loss: 5}
	cutOff = weather{loss: 100}
)

// link carries the requests of one real worker. The worker's goroutines use it while the world sleeps or waits.
type link struct {
	mu      sync.Mutex
	rnd     *rand.Rand
	weather weather
	// leading has the entrances of the replicas that believe to lead.
	leading []*entrance
	// answered is when the newest heartbeat was sent whose answer has arrived.
	answered time.Time
	// refuses is true while a firewall rejects the worker's connections. resets end the requests that are under way.
	refuses bool
	resets  map[*http.Request]context.CancelFunc
}

func (l *link) setRefuses(refuses bool) {
	l.edit(func() {
		l.refuses = refuses
		if refuses {
			for _, reset := range l.resets {
				reset()
			}
		}
	})
}

func (l *link) edit(change func()) {
	l.mu.Lock()
	defer l.mu.Unlock()
	change()
}

// RoundTrip implements http.RoundTripper.
func (l *link) RoundTrip(r *http.Request) (*http.Response, error) {
	sent := time.Now()
	if err := l.travel(r.Context(), weather.ofRequests); err != nil {
		return nil, err
	}
	answer, err := l.forward(r)
	if err != nil {
		return nil, err
	}
	if err := l.travel(r.Context(), weather.ofAnswers); err != nil {
		return nil, err
	}
	accepted := strings.HasPrefix(r.URL.Path, "/v1/heartbeats") && answer.StatusCode == http.StatusOK
	l.edit(func() {
		if accepted && sent.After(l.answered) {
			l.answered = sent
		}
	})
	return answer, nil
}

// travel delays a message. If the message is lost, travel returns when its sender gives up.
func (l *link) travel(ctx context.Context, delay func(weather) (least, spread time.Duration)) error {
	var arrives <-chan time.Time
	l.edit(func() {
		least, spread := delay(l.weather)
		if l.rnd.IntN(100) >= l.weather.loss {
			arrives = time.After(least + 1 + time.Duration(l.rnd.Int64N(int64(spread)+1)))
		}
	})
	select {
	case <-arrives:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

var errNoLeader = errors.New("no replica leads")

// forward asks a replica that believes to lead, and reads its whole answer.
func (l *link) forward(r *http.Request) (*http.Response, error) {
	ctx, reset := context.WithCancel(r.Context())
	defer reset()
	r = r.WithContext(ctx)
	var to *entrance
	l.edit(func() {
		l.resets[r] = reset
		if len(l.leading) > 0 && !l.refuses {
			to = l.leading[l.rnd.IntN(len(l.leading))]
		}
	})
	defer l.edit(func() { delete(l.resets, r) })
	if to == nil {
		return nil, errNoLeader
	}
	answer, err := (&http.Transport{DialContext: to.listener.Dial, DisableKeepAlives: true}).RoundTrip(r)
	if err != nil {
		return nil, err
	}
	defer answer.Body.Close()
	body, err := io.ReadAll(answer.Body)
	answer.Body = io.NopCloser(bytes.NewReader(body))
	l.edit(func() {
		if !slices.Contains(l.leading, to) {
			err = errNoLeader
		}
	})
	return answer, err
}

// route tells the links which replicas they reach until the world's next sleep.
func (f *fleet) route() {
	for _, p := range f.processes {
		if p.real == nil || p.dead {
			continue
		}
		var leading []*entrance
		for _, r := range f.leading() {
			if r.entrance == nil {
				r.entrance = openEntrance(f.t, r)
			}
			leading = append(leading, r.entrance)
		}
		p.real.link.edit(func() { p.real.link.leading = leading })
	}
}
