package api

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/api/apigen"
)

func TestOpenLifeline_IsDirectOnlyFromTheWorkersOwnSocket(t *testing.T) {
	t.Parallel()
	h := start(t)
	for name, c := range map[string]struct {
		localIP, socket string
		direct          bool
	}{
		"its own socket":           {"10.0.0.1", "10.0.0.1:4000", true},
		"on a dual-stack socket":   {"::ffff:10.0.0.1", "10.0.0.1:4000", true},
		"with another zone's name": {"fe80::1%en0", "[fe80::1%eth0]:4000", true},
		"a proxy on its host":      {"10.0.0.1", "10.0.0.1:4001", false},
		"a proxy on another host":  {"10.0.0.1", "10.0.0.2:4000", false},
	} {
		body := fmt.Sprintf(`{"instance_id":"w","incarnation":"1","local_ip":%q,"local_port":4000}`, c.localIP)
		r := httptest.NewRequestWithContext(t.Context(), http.MethodPost, h.url+"/v1/lifelines",
			strings.NewReader(body))
		r.Header.Set("Content-Type", "application/json")
		r.RemoteAddr = c.socket
		w := httptest.NewRecorder()
		h.api.ServeHTTP(w, r)
		require.Equal(t, http.StatusOK, w.Code, w.Body)
		var line apigen.Lifeline
		require.NoError(t, json.Unmarshal(w.Body.Bytes(), &line))
		assert.Equal(t, c.direct, line.Direct, name)
	}
}
