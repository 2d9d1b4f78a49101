package kubernetes

import (
	"io"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/ledger"
	"github.com/coordsvc/coordsvc/internal/transport/kube"
)

func refusing(t *testing.T, status int, body string) *Store {
	t.Helper()
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.WriteHeader(status)
		_, _ = io.WriteString(w, body)
	}))
	t.Cleanup(server.Close)
	api, err := kube.Open(server.URL, "", time.Minute)
	require.NoError(t, err)
	return New(Options{API: api, Namespace: "n", Cluster: "c"})
}

// In a namespace with a ResourceQuota, a creation gets 409 if the quota's counter changes meanwhile.
func TestWritePartsTakesNoQuotasConflictForAStoredPart(t *testing.T) {
	t.Parallel()
	_, err := refusing(t, http.StatusConflict, `{"reason": "Conflict"}`).writeParts(t.Context(), 1, []byte("log"))
	require.ErrorIs(t, err, ledger.ErrUnavailable)
	_, err = refusing(t, http.StatusConflict, `{"reason": "AlreadyExists"}`).writeParts(t.Context(), 1, []byte("log"))
	assert.NoError(t, err)
}

func TestReadHeadTakesNoProxysPageForAnEmptyStore(t *testing.T) {
	t.Parallel()
	_, err := refusing(t, http.StatusNotFound, "<h1>Not Found</h1>").readHead(t.Context())
	assert.ErrorIs(t, err, ledger.ErrUnavailable)
}
