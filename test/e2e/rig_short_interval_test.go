//go:build e2e

package e2e

import (
	"bytes"
	"encoding/json"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// serveEagerly is serve for a test whose workers must both stay healthy and send further heartbeats. The service
// advises a third of its timeout, so a proxy changes that advice.
func serveEagerly(t *testing.T) *service {
	t.Helper()
	return eager(serve(t, t.TempDir()))
}

func eager(s *service) *service {
	t := s.t
	target, err := url.Parse(s.url)
	require.NoError(t, err)
	proxy := httptest.NewServer(&httputil.ReverseProxy{
		Rewrite:        func(r *httputil.ProxyRequest) { r.SetURL(target) },
		ModifyResponse: adviseShortInterval,
		ErrorLog:       log.New(io.Discard, "", 0), // workers cancel requests when they leave
	})
	t.Cleanup(proxy.Close)
	s.url = proxy.URL
	return s
}

func adviseShortInterval(answer *http.Response) error {
	if !strings.HasPrefix(answer.Request.URL.Path, "/v1/heartbeats") || answer.StatusCode >= http.StatusBadRequest {
		return nil
	}
	defer answer.Body.Close()
	var reply map[string]json.RawMessage
	if err := json.NewDecoder(answer.Body).Decode(&reply); err != nil {
		return err
	}
	reply["next_heartbeat_seconds"] = json.RawMessage("0.5")
	delete(reply, "etag") // with it, the service would hold the next heartbeat for its own interval
	body, err := json.Marshal(reply)
	answer.Body = io.NopCloser(bytes.NewReader(body))
	answer.Header.Del("Content-Length")
	return err
}
