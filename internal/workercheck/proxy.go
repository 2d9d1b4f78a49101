package workercheck

import (
	"bytes"
	"encoding/json"
	"io"
	"net/http"
	"net/http/httputil"
	"net/url"
	"slices"
	"strings"
	"sync"
	"time"
)

// message is a heartbeat or a shutdown notification of the program.
type message struct {
	Group         string   `json:"group"`
	InstanceID    string   `json:"instance_id"`
	Incarnation   string   `json:"incarnation"`
	Subscriptions []string `json:"subscriptions"`
	Pending       []string `json:"pending"`
	CanServe      []string `json:"can_serve"`
	Finished      bool     `json:"finished"`

	shutdown bool
	at       time.Time
	fault    fault
	// status is 0 until the service has answered.
	status int
	answer []byte
}

func (m *message) runs(sub string) bool {
	return slices.Contains(m.Subscriptions, sub) || slices.Contains(m.Pending, sub)
}

type fault int

const (
	noFault fault = iota
	// loseAnswer and repeatAnswer hit one heartbeat, unavailable all requests.
	loseAnswer
	repeatAnswer
	unavailable
)

type proxy struct {
	service *url.URL

	mu       sync.Mutex
	messages []*message
	fault    fault
	repeated []byte
}

func (p *proxy) set(f fault, repeated []byte) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.fault = f
	p.repeated = repeated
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

// admit records a request if it is a message, and decides its fault.
func (p *proxy) admit(r *http.Request) (m *message, repeated []byte) {
	m = &message{shutdown: r.URL.Path == "/v1/shutdowns"}
	heartbeat := strings.HasPrefix(r.URL.Path, "/v1/heartbeats")
	if heartbeat || m.shutdown {
		body, _ := io.ReadAll(r.Body) // the service refuses what is cut or malformed, and the check shows its answer
		_ = json.Unmarshal(body, m)
		r.Body = io.NopCloser(bytes.NewReader(body))
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	m.at = time.Now()
	if heartbeat || m.shutdown {
		p.messages = append(p.messages, m)
	}
	if p.fault == unavailable {
		m.fault = unavailable
	} else if heartbeat {
		m.fault = p.fault
		p.fault = noFault
	}
	return m, p.repeated
}

// ServeHTTP implements http.Handler.
func (p *proxy) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	m, repeated := p.admit(r)
	switch m.fault {
	case unavailable:
		http.Error(w, "no replica is available", http.StatusServiceUnavailable)
	case repeatAnswer:
		w.Header().Set("Content-Type", "application/json")
		_, _ = w.Write(repeated) //nolint:gosec // the service's own JSON, for the program
	case noFault, loseAnswer:
		forward := httputil.ReverseProxy{
			Rewrite:        func(r *httputil.ProxyRequest) { r.SetURL(p.service) },
			ModifyResponse: func(resp *http.Response) error { return p.record(m, resp) },
			ErrorHandler: func(w http.ResponseWriter, _ *http.Request, _ error) {
				w.WriteHeader(http.StatusBadGateway)
			},
		}
		forward.ServeHTTP(w, r)
	}
}

func (p *proxy) record(m *message, resp *http.Response) error {
	defer resp.Body.Close()
	answer, err := io.ReadAll(resp.Body)
	if m.fault == loseAnswer {
		<-resp.Request.Context().Done()
		return resp.Request.Context().Err()
	}
	resp.Body = io.NopCloser(bytes.NewReader(answer))
	p.mu.Lock()
	defer p.mu.Unlock()
	m.status = resp.StatusCode
	m.answer = answer
	return err
}
