package cluster

import (
	"bytes"
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"io"
	"net"
	"net/http"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
)

// A lifeline is a direct connection that a worker never closes while it runs: see the package monitor. The leader
// answers its one request. The replica that has accepted the connection then watches it, and reports its close to
// the leader of that time. So a lifeline outlasts a failover, and a standby's own crash reports nothing.
const (
	LifelinePath = "/v1/lifelines"
	closedPath   = statusPath + "/closed-lifeline"
)

// lifeline is the API's response to a request for a lifeline.
type lifeline struct {
	Group       string `json:"group"`
	InstanceID  string `json:"instance_id"`
	Incarnation string `json:"incarnation"`
	Direct      bool   `json:"direct"`
}

// bufferedResponse is a ResponseWriter that buffers a response instead of sending it.
type bufferedResponse struct {
	bytes.Buffer

	header http.Header
	status int
}

// Header implements http.ResponseWriter.
func (h *bufferedResponse) Header() http.Header { return h.header }

// WriteHeader implements http.ResponseWriter.
func (h *bufferedResponse) WriteHeader(status int) { h.status = status }

// serveLifeline takes a direct connection away from the HTTP server, which would keep its buffers and its stack.
func (r *Replica) serveLifeline(w http.ResponseWriter, in *http.Request) {
	answer := bufferedResponse{header: w.Header(), status: http.StatusOK}
	r.route(&answer, in, LifelinePath)
	var line lifeline
	_ = json.Unmarshal(answer.Bytes(), &line) // an error response leaves line.Direct false
	var conn net.Conn
	if line.Direct {
		conn, _, _ = http.NewResponseController(w).Hijack() // fails with HTTP/2
	}
	if conn == nil {
		w.WriteHeader(answer.status)
		_, _ = answer.WriteTo(w)
		return
	}
	response := http.Response{
		ProtoMajor: 1, ProtoMinor: 1, StatusCode: answer.status, Header: answer.header,
		ContentLength: int64(answer.Len()), Body: io.NopCloser(&answer),
	}
	var text bytes.Buffer
	_ = response.Write(&text)
	_ = conn.SetWriteDeadline(time.Now().Add(statusTimeout))
	_, failure := text.WriteTo(conn)
	server, _ := in.Context().Value(http.ServerContextKey).(*http.Server)
	go func() { //nolint:contextcheck // it outlasts the request, and must not keep its memory
		closedByWorker := r.awaitClose(conn)
		server.ConnState(conn, http.StateClosed) // so that the server no longer counts it towards its connection limit
		// If the write has met a reset, the read sees only an end.
		if closedByWorker && failure == nil {
			r.reportClose(line)
		}
	}()
}

// awaitClose returns true if the other end has closed a connection, without a reset and without sending anything.
func (r *Replica) awaitClose(conn net.Conn) (clean bool) {
	if secure, is := conn.(*tls.Conn); is {
		conn = secure.NetConn()
	}
	defer conn.Close() //nolint:errcheck // nothing is left to send
	unwatch := context.AfterFunc(r.stopping, func() { _ = conn.Close() })
	defer unwatch()
	_, err := conn.Read(make([]byte, 1))
	return errors.Is(err, io.EOF)
}

// reportClose tries once. If that fails, the worker's other timeouts apply.
func (r *Replica) reportClose(line lifeline) {
	if r.Leads() {
		r.recordLifelineClose(line)
		return
	}
	l, _ := r.target()
	if l == nil {
		return
	}
	ctx, cancel := context.WithTimeout(r.stopping, statusTimeout)
	defer cancel()
	if resp, err := r.post(ctx, l, closedPath, line); err == nil {
		discard(resp)
	}
}

func (r *Replica) serveClose(w http.ResponseWriter, in *http.Request) {
	var line lifeline
	if readReport(w, in, &line) {
		r.recordLifelineClose(line)
	}
}

func (r *Replica) recordLifelineClose(line lifeline) {
	r.opts.Coordinator.LifelineClosed(model.PeerKey{Group: line.Group, InstanceID: line.InstanceID}, line.Incarnation)
}
