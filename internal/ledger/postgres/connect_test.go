//go:build engines

package postgres

import (
	"encoding/pem"
	"net"
	"net/http/httptest"
	"net/url"
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestBeforeConnect_ReadsANewCA(t *testing.T) {
	t.Parallel()
	address, err := url.Parse(direct(shared(t)))
	require.NoError(t, err)
	query := address.Query()
	right, err := os.ReadFile(query.Get("sslrootcert"))
	require.NoError(t, err)
	stranger := httptest.NewTLSServer(nil)
	stranger.Close()
	wrong := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: stranger.Certificate().Raw})
	file := filepath.Join(t.TempDir(), "ca.pem")
	require.NoError(t, os.WriteFile(file, wrong, 0o600))
	query.Set("sslrootcert", file)
	address.RawQuery = query.Encode()

	d := newPlace(t, address.String()).open()
	require.ErrorContains(t, d.pool.Ping(t.Context()), "unknown authority")
	require.NoError(t, os.WriteFile(file, right, 0o600))
	assert.NoError(t, d.pool.Ping(t.Context()))
}

func TestPreferLastHost_SkipsAFirstHostThatFailed(t *testing.T) {
	t.Parallel()
	failing, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	require.NoError(t, err)
	defer func() { assert.NoError(t, failing.Close()) }()
	var attempts atomic.Int32
	go func() {
		for conn, err := failing.Accept(); err == nil; conn, err = failing.Accept() {
			attempts.Add(1)
			_ = conn.Close()
		}
	}()
	server := shared(t)
	d := newPlace(t, server.URL(failing.Addr().String(), server.Addr(1))).open()
	require.NoError(t, d.pool.Ping(t.Context()))
	first := attempts.Load()
	require.Positive(t, first)
	for range 3 {
		d.pool.Reset()
		require.NoError(t, d.pool.Ping(t.Context()))
	}
	assert.Equal(t, first, attempts.Load())
}
