package cluster

import (
	"errors"
	"net"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestAwaitCloseIsCleanOnlyIfTheWorkersEndClosesInSilence(t *testing.T) {
	listener, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	require.NoError(t, err)
	t.Cleanup(func() { _ = listener.Close() })
	for name, end := range map[string]func(*rig, *net.TCPConn) error{
		"close":    func(_ *rig, c *net.TCPConn) error { return c.Close() },
		"reset":    func(_ *rig, c *net.TCPConn) error { return errors.Join(c.SetLinger(0), c.Close()) },
		"own stop": func(r *rig, _ *net.TCPConn) error { r.Stop(); return nil },
		"farewell": func(_ *rig, c *net.TCPConn) error {
			_, err := c.Write([]byte{0})
			return errors.Join(err, c.Close())
		},
	} {
		r := newRig(t)
		worker, err := net.DialTCP("tcp", nil, listener.Addr().(*net.TCPAddr))
		require.NoError(t, err)
		accepted, err := listener.Accept()
		require.NoError(t, err)
		require.NoError(t, end(r, worker))
		assert.Equal(t, name == "close", r.awaitClose(accepted), name)
		_ = worker.Close()
	}
}

// A standby signs whatever it forwards, and does not check tokens.
func TestServeForwardedTakesNoReplicasReportFromACaller(t *testing.T) {
	alone(t, func(t *testing.T, r *rig, _ *atomic.Int64) {
		for _, path := range []string{statusPath, closedPath} {
			w := httptest.NewRecorder()
			r.forward(w, httptest.NewRequestWithContext(t.Context(), http.MethodPost, "/base"+path, http.NoBody))
			assert.Equal(t, "here", w.Body.String(), "the API answers %s, like any unknown path", path)
		}
	})
}
