package workercheck

import (
	"context"
	"net"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestAdmit_AReplicaHangsFromItsNextVitalMessageOn(t *testing.T) {
	t.Parallel()
	p := &proxy{open: map[*message]context.CancelFunc{}}
	p.set(hanging)
	for i, step := range []struct {
		kind    kind
		replica int
		want    fault
	}{{otherCall, 0, noFault}, {heartbeat, 1, hanging}, {otherCall, 1, hanging}, {heartbeat, 0, noFault}} {
		got, _ := p.admit(&message{kind: step.kind, replica: step.replica}, func() {})
		assert.Equal(t, step.want, got, "message %d", i)
	}
}

func TestReadMessage_ANewConnectionMayHaveThePortOfAClosedOne(t *testing.T) {
	t.Parallel()
	s, err := newScene(t.Context(), &check{}, story{}, "http://127.0.0.1:1")
	require.NoError(t, err)
	defer s.close()
	s.proxy.set(foreign)
	server := s.servers[0]
	for range 2 {
		ctx := server.ConnContext(t.Context(), &net.TCPConn{})
		for range 2 { // httptest gives all requests the same remote address
			request := httptest.NewRequestWithContext(ctx, http.MethodGet, "/", http.NoBody)
			server.Handler.ServeHTTP(httptest.NewRecorder(), request)
		}
	}
	got := s.proxy.since(time.Time{})
	assert.Same(t, got[0].connection, got[1].connection)
	assert.NotSame(t, got[0].connection, got[2].connection)
}
