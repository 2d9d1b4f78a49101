package workercheck

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"io"
	"net"
	"net/http"
	"net/http/httputil"
	"net/url"
	"path"
	"slices"
	"strings"
	"sync"
	"time"
)

type kind int

const (
	heartbeat kind = iota
	shutdown
	acquire
	renew
	release
	// watch is a candidate's wait for a change of its election.
	watch
	otherCall
)

// message is a request from the program, as the proxy recorded it.
type message struct {
	Group             string   `json:"group"`
	InstanceID        string   `json:"instance_id"`
	Incarnation       string   `json:"incarnation"`
	Timestamp         string   `json:"timestamp"`
	Subscriptions     []string `json:"subscriptions"`
	Pending           []string `json:"pending"`
	Prepared          []string `json:"prepared"`
	CanServe          []string `json:"can_serve"`
	Finished          bool     `json:"finished"`
	TTLSeconds        float64  `json:"ttl_seconds"`
	UnansweredSeconds float64  `json:"unanswered_seconds"`
	Checkpoints       []save   `json:"checkpoints"`

	kind     kind
	held     bool
	election string
	// replica is the index of the URL that it used.
	replica    int
	connection net.Conn
	at         time.Time
	// fault is what the proxy did to the request, and hit is when.
	fault fault
	hit   time.Time
	// status is 0 until the service's response has been forwarded.
	status   int
	response []byte
}

func (m *message) runs(sub string) bool {
	return slices.Contains(m.Subscriptions, sub) || slices.Contains(m.Pending, sub)
}

// wasOvertakenBy reports whether m is older by its timestamp, as a retry at the next replica may be.
func (m *message) wasOvertakenBy(other *message) bool {
	sent, err := time.Parse(time.RFC3339, m.Timestamp)
	otherSent, otherErr := time.Parse(time.RFC3339, other.Timestamp)
	return err == nil && otherErr == nil && sent.Before(otherSent)
}

// vital reports whether the program's work depends on a response to this message, as for heartbeats and lease renewals.
func (m *message) vital() bool { return m.kind == heartbeat || m.kind == acquire || m.kind == renew }

type connectionKey struct{}

// withConnection lets readMessage tell connections apart. An address cannot, because the kernel reuses ports.
func withConnection(ctx context.Context, conn net.Conn) context.Context {
	return context.WithValue(ctx, connectionKey{}, conn)
}

func readMessage(r *http.Request) *message {
	m := &message{kind: otherCall}
	m.connection, _ = r.Context().Value(connectionKey{}).(net.Conn)
	body, _ := io.ReadAll(r.Body) // the service refuses what is cut or malformed, and the check shows its answer
	r.Body = io.NopCloser(bytes.NewReader(body))
	_ = json.Unmarshal(body, m)
	m.Group = cmp.Or(r.URL.Query().Get("group"), m.Group, "default")
	switch rest, inElection := strings.CutPrefix(r.URL.Path, "/v1/elections/"); {
	case strings.HasPrefix(r.URL.Path, "/v1/heartbeats"):
		m.kind = heartbeat
		m.held = path.Base(r.URL.Path) == "held"
	case r.URL.Path == "/v1/shutdowns":
		m.kind = shutdown
	case inElection && r.URL.Query().Has("wait"):
		m.kind = watch
	case inElection && r.Method == http.MethodPost:
		verbs := map[string]kind{"acquire": acquire, "renew": renew, "release": release}
		m.kind = cmp.Or(verbs[path.Base(rest)], otherCall)
		m.election = strings.TrimSuffix(rest, "/"+path.Base(rest))
	}
	return m
}

type fault int

const (
	noFault fault = iota
	// These faults affect a single heartbeat or attempt to lead.
	loseResponse
	repeatResponse
	loseWin
	// These faults affect every new request.
	unavailable
	foreign
	foreignSuccess
	late
	// deaf forwards the request, and drops the response.
	deaf
	// hanging affects the requests of one replica: the one passed to hang, or else the one that gets the next heartbeat
	// or renewal.
	hanging
	// These faults also affect open requests. silent drops their responses, and cut closes their connections.
	silent
	cut
)

// refusedFor is how long the fault cut refuses new requests. After that, it drops them silently.
const refusedFor = 1200 * time.Millisecond

// lateBy is the delay of a late response. It is below the timeout of a request.
const lateBy = 700 * time.Millisecond

type page struct {
	status     int
	kind, body string
}

// foreignPages are responses that proxies, gateways and other services send in place of coordsvc. The last has a 2xx
// status.
func foreignPages() []page {
	return []page{
		{http.StatusNotFound, "text/plain", "404 page not found"},
		{http.StatusForbidden, "application/problem+json", `{"type": "about:blank", "title": "Forbidden"}`},
		{http.StatusOK, "text/html", "<html>Down for maintenance</html>"},
		{http.StatusOK, "application/json", `{"status": "ok"}`},
	}
}

// proxy sits between the program and the service, and poses as several replicas. It records requests and injects
// faults.
type proxy struct {
	service   *url.URL
	transport *http.Transport

	mu       sync.Mutex
	messages []*message
	fault    fault
	began    time.Time
	// repeated is the response that the fault repeatResponse sends, and hung is the replica that the fault hanging
	// affects.
	repeated []byte
	hung     int
	pages    int
	open     map[*message]context.CancelFunc
}

func (p *proxy) set(f fault) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.fault = f
	p.hung = -1
	p.began = time.Now()
	if f == cut {
		for m, cancel := range p.open {
			m.recordFault(cut)
			cancel()
		}
	}
}

// hang makes one replica hang, also for its open requests.
func (p *proxy) hang(replica int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.fault = hanging
	p.hung = replica
}

func (p *proxy) edit(change func()) {
	p.mu.Lock()
	defer p.mu.Unlock()
	change()
}

func (m *message) recordFault(f fault) {
	m.fault = f
	m.hit = time.Now()
}

// since copies the messages that arrived after an instant.
func (p *proxy) since(t time.Time) (list []message) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, m := range p.messages {
		if m.at.After(t) {
			list = append(list, *m)
		}
	}
	return list
}

// admit records a request, and decides which fault to apply. It returns a response if the proxy is to answer by itself.
func (p *proxy) admit(m *message, cancel context.CancelFunc) (fault, page) {
	p.mu.Lock()
	defer p.mu.Unlock()
	m.at = time.Now()
	p.messages = append(p.messages, m)
	p.open[m] = cancel
	// If a lifeline chose the replica, the open heartbeat would time out, and no new one would ever go there.
	if p.fault == hanging && p.hung < 0 && m.vital() {
		p.hung = m.replica
	}
	switch f := p.fault; {
	case f == loseWin && m.kind == acquire, (f == loseResponse || f == repeatResponse) && m.kind == heartbeat:
		m.recordFault(f)
		p.fault = noFault
	case f == hanging && m.replica != p.hung:
	case f == cut && time.Since(p.began) > refusedFor:
		m.recordFault(silent)
	case f >= unavailable:
		m.recordFault(f)
	}
	pages := foreignPages()
	switch m.fault { //nolint:exhaustive // the others have no page
	case unavailable:
		return m.fault, page{http.StatusServiceUnavailable, "text/plain", "no replica is available"}
	case repeatResponse:
		return m.fault, page{http.StatusOK, "application/json", string(p.repeated)}
	case foreignSuccess:
		return m.fault, pages[len(pages)-1]
	case foreign:
		p.pages++
		return m.fault, pages[(p.pages-1)%len(pages)]
	}
	return m.fault, page{}
}

// replica returns the handler of one URL.
func (p *proxy) replica(index int) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		m := readMessage(r)
		m.replica = index
		ctx, cancel := context.WithCancel(r.Context())
		defer cancel()
		defer p.edit(func() { delete(p.open, m) })
		switch f, own := p.admit(m, cancel); {
		case own.status != 0:
			w.Header().Set("Content-Type", own.kind)
			w.WriteHeader(own.status)
			_, _ = io.WriteString(w, own.body) // the program may have gone
		case f == hanging || f == silent:
			<-ctx.Done()
			panic(http.ErrAbortHandler)
		case f == cut:
			panic(http.ErrAbortHandler)
		default:
			forward := httputil.ReverseProxy{
				Transport:      p.transport,
				Rewrite:        func(r *httputil.ProxyRequest) { r.SetURL(p.service) },
				ModifyResponse: func(resp *http.Response) error { return p.record(ctx, m, resp) },
				ErrorHandler:   func(http.ResponseWriter, *http.Request, error) { panic(http.ErrAbortHandler) },
			}
			forward.ServeHTTP(w, r.WithContext(ctx))
		}
	}
}

// record keeps the service's response, unless a fault drops it.
func (p *proxy) record(ctx context.Context, m *message, resp *http.Response) error {
	defer resp.Body.Close()
	response, err := io.ReadAll(resp.Body)
	var f fault
	p.edit(func() {
		if p.fault == silent || (p.fault == hanging && p.hung == m.replica) {
			m.recordFault(silent)
		}
		f = m.fault
	})
	switch f { //nolint:exhaustive // the others never reach the service
	case loseResponse, loseWin, deaf, silent, cut:
		<-ctx.Done()
		return ctx.Err()
	case late:
		select {
		case <-time.After(lateBy):
		case <-ctx.Done():
		}
	}
	resp.Body = io.NopCloser(bytes.NewReader(response))
	p.edit(func() {
		m.status = resp.StatusCode
		m.response = response
	})
	return err
}
