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

// A lifeline is an idle connection that a worker keeps open while it runs, so that its close reveals a crash at once
// (see package monitor). The leader responds to the request that opens it. The replica that accepted the connection
// then watches it, and reports its close to whichever replica leads by then. So a lifeline survives a failover, and the
// crash of a standby is not taken for a worker's.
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

// serveLifeline handles a request for a lifeline. It hijacks the connection, because the HTTP server would keep buffers
// and a goroutine stack for it.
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
		// If the write failed with a reset, the read sees only EOF, which is then no clean close.
		if closedByWorker && failure == nil {
			r.reportClose(line)
		}
	}()
}

// awaitClose waits until a connection ends. It returns true if the other end closed it without a reset and without
// sending anything.
func (r *Replica) awaitClose(conn net.Conn) (clean bool) {
	// Read below TLS, because only a process that is still alive sends close_notify.
	if secure, is := conn.(*tls.Conn); is {
		conn = secure.NetConn()
	}
	defer conn.Close() //nolint:errcheck // nothing is left to send
	unwatch := context.AfterFunc(r.stopping, func() { _ = conn.Close() })
	defer unwatch()
	_, err := conn.Read(make([]byte, 1))
	return errors.Is(err, io.EOF)
}

// reportClose tells the leader that a lifeline has closed. It does not retry, because the worker's heartbeat timeout
// applies anyway.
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
