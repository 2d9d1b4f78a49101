package client_test

import (
	"encoding/pem"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/client"
)

func TestStart_ResumesItsTLSSessionDuringAnOutage(t *testing.T) {
	var resumed atomic.Bool
	server := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		resumed.CompareAndSwap(false, r.TLS.DidResume)
		w.Header().Set("Connection", "close")
		w.WriteHeader(http.StatusServiceUnavailable)
	}))
	defer server.Close()
	caFile := filepath.Join(t.TempDir(), "ca.pem")
	authority := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw})
	require.NoError(t, os.WriteFile(caFile, authority, 0o600))
	w, err := client.Start(t.Context(), client.Options{
		InstanceID: "w", Servers: []string{server.URL}, CAFile: caFile, Logger: slog.New(slog.DiscardHandler),
	})
	require.NoError(t, err)
	defer func() {
		w.Abandon()
		<-w.Done()
	}()
	require.Eventually(t, resumed.Load, time.Minute, 10*time.Millisecond)
}
