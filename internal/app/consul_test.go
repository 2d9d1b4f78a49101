package app_test

import (
	"encoding/pem"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestRunIsNotReadyWithoutALeaderAndRereadsConsulsToken(t *testing.T) {
	var token atomic.Value
	consul := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		token.Store(r.Header.Get("X-Consul-Token"))
		http.Error(w, "ACL not found", http.StatusForbidden)
	}))
	t.Cleanup(consul.Close)
	o := options(t)
	o.Consul.Addr, o.Consul.TokenFile = consul.URL, filepath.Join(t.TempDir(), "token")
	require.NoError(t, os.WriteFile(o.Consul.TokenFile, []byte("expired"), 0o600))
	status, response := start(t, o).call(http.MethodGet, "/readyz", nil)
	assert.Equal(t, http.StatusServiceUnavailable, status)
	assert.Contains(t, fmt.Sprint(response), "no leader has answered yet")
	require.NoError(t, os.WriteFile(o.Consul.TokenFile, []byte("\ufeffrotated\r\n"), 0o600))
	assert.Eventually(t, func() bool { return token.Load() == "rotated" }, time.Minute, 10*time.Millisecond)
}

func TestValidateTakesAPodsIPv6AddressAndNoDotAsCluster(t *testing.T) {
	o := options(t)
	o.Consul.Addr, o.Consul.CheckAddress, o.ReplicaURL = "fd00::1:8500", "fd00::7:8089", "http://fd00::7:8080"
	require.NoError(t, o.Validate())
	o.Cluster = "."
	assert.ErrorContains(t, o.Validate(), "cannot be a part of a key")
}

func TestRunWarnsOfAClusterNameThatNewerConsulsRefuse(t *testing.T) {
	consul := httptest.NewServer(http.NotFoundHandler())
	t.Cleanup(consul.Close)
	o := options(t)
	o.Consul.Addr, o.Cluster = consul.URL, "prod eu"
	assert.Contains(t, start(t, o).log.String(), "may refuse this cluster name")
}

func TestRunTakesConsulsCAFromAPipeAndWithABOM(t *testing.T) {
	var reached atomic.Bool
	consul := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		reached.Store(true)
		http.NotFound(w, r)
	}))
	t.Cleanup(consul.Close)
	o := options(t)
	o.Consul.Addr = consul.URL
	ca := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: consul.Certificate().Raw})
	o.Consul.CAFile = pipeWith(t, append([]byte("\ufeff"), ca...))
	start(t, o)
	assert.Eventually(t, reached.Load, time.Minute, 10*time.Millisecond)
}
