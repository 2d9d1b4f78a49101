package agent

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/coordsvc/coordsvc/client"
)

// maxBodyBytes is large enough for all the subscriptions that the service accepts.
const maxBodyBytes = 256 << 10

// endpoint is the local HTTP server to which the child reports its state.
type endpoint struct {
	listener net.Listener
	server   *http.Server
	// worker is set before serve.
	worker *client.Worker
}

// openEndpoint binds the address first, so that it can be passed to the child. serve then handles the requests.
func openEndpoint(ctx context.Context, address string) (*endpoint, error) {
	mux := http.NewServeMux()
	e, err := listen(ctx, address, mux)
	if err != nil {
		return nil, err
	}
	mux.HandleFunc("POST /subscriptions", e.names((*client.Worker).SetSubscriptions))
	mux.HandleFunc("POST /hand-over", e.names(func(w *client.Worker, names []string) { w.HandOver(names...) }))
	mux.HandleFunc("POST /in-flight", e.count((*client.Worker).SetInFlight))
	mux.HandleFunc("POST /progress", e.count((*client.Worker).SetProgress))
	mux.HandleFunc("POST /state", e.state)
	mux.HandleFunc("GET /status", e.getStatus)
	return e, nil
}

func listen(ctx context.Context, address string, routes http.Handler) (*endpoint, error) {
	listener, err := new(net.ListenConfig).Listen(ctx, "tcp", address)
	if err != nil {
		return nil, fmt.Errorf("--endpoint: %w", err)
	}
	// Reject cross-origin requests, so that a web page in a local browser cannot pose as the child.
	return &endpoint{
		listener: listener,
		server:   newServer(requireLocalHost(http.NewCrossOriginProtection().Handler(routes))),
	}, nil
}

func newServer(handler http.Handler) *http.Server {
	return &http.Server{
		Handler: handler, ReadTimeout: 5 * time.Second, WriteTimeout: 5 * time.Second, IdleTimeout: time.Minute,
		MaxHeaderBytes: 8 << 10,
	}
}

func (e *endpoint) url() string { return "http://" + e.listener.Addr().String() }

func (e *endpoint) serve() { _ = e.server.Serve(e.listener) } // ends with close

func (e *endpoint) close() { _ = e.server.Close() }

// requireLocalHost rejects requests for another host name, which prevents DNS rebinding.
func requireLocalHost(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		host, _, err := net.SplitHostPort(r.Host)
		if err != nil {
			host = r.Host
		}
		if ip := net.ParseIP(strings.Trim(host, "[]")); host != "localhost" && (ip == nil || !ip.IsLoopback()) {
			http.Error(w, "this endpoint is for the wrapped process, at a loopback address", http.StatusForbidden)
			return
		}
		next.ServeHTTP(w, r)
	})
}

func (e *endpoint) names(set func(*client.Worker, []string)) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		text, ok := readBody(w, r)
		if !ok {
			return
		}
		names, err := readNames(text)
		if err != nil {
			http.Error(w, err.Error(), http.StatusUnprocessableEntity)
			return
		}
		set(e.worker, names)
		w.WriteHeader(http.StatusNoContent)
	}
}

func (e *endpoint) count(set func(*client.Worker, int64)) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		text, ok := readBody(w, r)
		if !ok {
			return
		}
		n, err := strconv.ParseInt(strings.TrimSpace(string(text)), 10, 64)
		if err != nil || n < 0 {
			http.Error(w, fmt.Sprintf("%.40q is not a whole number of 0 or more", text), http.StatusUnprocessableEntity)
			return
		}
		set(e.worker, n)
		w.WriteHeader(http.StatusNoContent)
	}
}

func (e *endpoint) state(w http.ResponseWriter, r *http.Request) {
	text, ok := readBody(w, r)
	if !ok {
		return
	}
	s, err := readReport(text)
	if err != nil {
		http.Error(w, err.Error(), http.StatusUnprocessableEntity)
		return
	}
	s.apply(e.worker)
	w.WriteHeader(http.StatusNoContent)
}

// getStatus responds with the worker's state as the service sees it.
func (e *endpoint) getStatus(w http.ResponseWriter, _ *http.Request) {
	s := e.worker.Snapshot()
	response := map[string]any{
		"status": s.Status, "server": s.Server, "answered_at": s.AnsweredAt.UTC(), "isolated": s.Isolated,
		"draining": s.Draining, "subscriptions": e.worker.Subscriptions(),
		"lost": append([]client.Loss{}, e.worker.Lost()...),
	}
	if s.Err != nil {
		response["error"] = s.Err.Error()
	}
	w.Header().Set("Content-Type", "application/json")
	_ = json.NewEncoder(w).Encode(response) // a child that went away does not read it
}

func readBody(w http.ResponseWriter, r *http.Request) ([]byte, bool) {
	text, err := io.ReadAll(http.MaxBytesReader(w, r.Body, maxBodyBytes))
	if err != nil {
		http.Error(w, fmt.Sprintf("the body could not be read, or has more than %d bytes", maxBodyBytes),
			http.StatusRequestEntityTooLarge)
		return nil, false
	}
	return text, true
}
