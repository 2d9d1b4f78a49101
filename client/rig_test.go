package client_test

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"io"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/client"
)

type object = map[string]any

// request is one that was sent.
type request struct {
	at                 time.Duration // since the network began
	host, method, path string
	query              url.Values
	body               object
	authorization      string
}

// network carries requests to servers of the test, in the fake time of a bubble: there are no sockets in one.
type network struct {
	began time.Time
	mu    sync.Mutex
	sent  []request
	// answers are by host; a host without one refuses the connection.
	answers map[string]func(r request) (int, any)
	// hanging hosts never answer.
	hanging map[string]bool
}

func newNetwork(hosts ...string) *network {
	n := &network{began: time.Now(), answers: map[string]func(request) (int, any){}, hanging: map[string]bool{}}
	for _, h := range hosts {
		n.answers[h] = serving(nil)
	}
	return n
}

// serving answers as the service does by default: a heartbeat interval of 5 s, a timeout of 15 s. more is laid over the
// heartbeats' answers.
func serving(more func() object) func(request) (int, any) {
	return func(r request) (int, any) {
		switch {
		case r.path == "/v1/heartbeats":
			reply := object{
				"status": "healthy", "outcome": "accepted", "received_at": time.Now().Format(time.RFC3339Nano),
				"heartbeat_timeout_seconds": 15, "next_heartbeat_seconds": 5, "leader": "a",
				"claims": []any{}, "assignments": []any{}, "directives": []any{},
			}
			if more != nil {
				maps.Copy(reply, more())
			}
			return http.StatusOK, reply
		case r.path == "/v1/shutdowns":
			return http.StatusAccepted, object{
				"status": "draining", "outcome": "accepted", "time_remaining_seconds": 30,
			}
		case strings.HasPrefix(r.path, "/v1/assignments/"):
			return http.StatusOK, object{"state": "acknowledged"}
		}
		return http.StatusNotFound, object{
			"type": "urn:coordsvc:problem:not-found", "title": "There is none", "status": 404,
		}
	}
}

func (n *network) RoundTrip(req *http.Request) (*http.Response, error) {
	r := request{
		at: time.Since(n.began), host: req.URL.Host, method: req.Method, path: req.URL.Path, query: req.URL.Query(),
		authorization: req.Header.Get("Authorization"),
	}
	if req.Body != nil {
		text, err := io.ReadAll(req.Body)
		if err != nil {
			return nil, err
		}
		if len(text) > 0 {
			if err := json.Unmarshal(text, &r.body); err != nil {
				return nil, err
			}
		}
	}
	n.mu.Lock()
	n.sent = append(n.sent, r)
	hangs, do := n.hanging[r.host], n.answers[r.host]
	n.mu.Unlock()
	if hangs {
		<-req.Context().Done()
		return nil, req.Context().Err()
	}
	if do == nil {
		return nil, errors.New("connection refused")
	}
	status, response := do(r)
	text, err := json.Marshal(response)
	if err != nil {
		return nil, err
	}
	return &http.Response{
		StatusCode: status, Header: http.Header{"Content-Type": {"application/json"}},
		Body: io.NopCloser(bytes.NewReader(text)), Request: req,
	}, nil
}

func (n *network) set(host string, do func(request) (int, any)) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.answers[host] = do
}

func (n *network) hang(host string, hangs bool) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.hanging[host] = hangs
}

// to are the requests to a path so far.
func (n *network) to(path string) []request {
	n.mu.Lock()
	defer n.mu.Unlock()
	var kept []request
	for _, r := range n.sent {
		if r.path == path {
			kept = append(kept, r)
		}
	}
	return kept
}

func (n *network) beats() []request { return n.to("/v1/heartbeats") }

func (n *network) last(t *testing.T, path string) request {
	t.Helper()
	all := n.to(path)
	require.NotEmpty(t, all, "no request to %s", path)
	return all[len(all)-1]
}

// worker starts one on the network. end lets its context end.
func (n *network) worker(t *testing.T, o client.Options, hosts ...string) (w *client.Worker, end context.CancelFunc) {
	t.Helper()
	ctx, end := context.WithCancel(context.Background())
	for _, h := range hosts {
		o.Servers = append(o.Servers, "http://"+h)
	}
	o.InstanceID = "w1"
	if o.Subscriptions == nil {
		o.Subscriptions = []string{"invoices"}
	}
	o.HTTPClient = &http.Client{Transport: n}
	w, err := client.Start(ctx, o)
	require.NoError(t, err)
	t.Cleanup(func() {
		w.Abandon()
		<-w.Done()
		end()
	})
	return w, end
}

func hostsOf(requests []request) []string {
	var hosts []string
	for _, r := range requests {
		hosts = append(hosts, r.host)
	}
	return hosts
}

func names(list any) []string {
	all, _ := list.([]any)
	out := []string{}
	for _, n := range all {
		out = append(out, n.(string))
	}
	return slices.Clip(out)
}

// pass lets the bubble's time go on, and all that is due in it happen.
func pass(d time.Duration) {
	time.Sleep(d)
	synctest.Wait()
}
