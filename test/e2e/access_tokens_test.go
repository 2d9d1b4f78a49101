//go:build e2e

package e2e

import (
	"bytes"
	"context"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// newToken runs `coordsvc token new` and answers the token, the last word that it prints.
func newToken(t *testing.T, file, scope string, more ...string) string {
	t.Helper()
	out, err := command(t.Context(),
		append([]string{"token", "new", "--auth-file", file, "--name", scope, "--scope", scope}, more...)...).Output()
	require.NoError(t, err)
	words := strings.Fields(string(out))
	require.NotEmpty(t, words)
	return words[len(words)-1]
}

// with sends the token along with every further call.
func (s *service) with(token string) *service {
	bound := &service{t: s.t, cmd: s.cmd, url: s.url, exited: s.exited}
	bound.client = &http.Client{Timeout: patience, Transport: tokenTransport{token, s.client.Transport}}
	return bound
}

type tokenTransport struct {
	token string
	next  http.RoundTripper
}

func (t tokenTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	r = r.Clone(r.Context())
	r.Header.Set("Authorization", "Bearer "+t.token)
	return t.next.RoundTrip(r)
}

func TestItListensElsewhereWithATokenFileOnly(t *testing.T) {
	t.Parallel()
	_, err := tryServe(t, t.TempDir(), "--listen", "0.0.0.0:0")
	require.Error(t, err)
	assert.Contains(t, err.Error(), "--auth-file")
	assert.Contains(t, err.Error(), "--insecure-no-auth")
	_, err = tryServe(t, t.TempDir(), "--listen", "0.0.0.0:0", "--auth-file", filepath.Join(t.TempDir(), "none.yaml"))
	require.Error(t, err)
	assert.Contains(t, err.Error(), "none.yaml")
	file := filepath.Join(t.TempDir(), "tokens.yaml")
	newToken(t, file, "admin")
	s := serve(t, t.TempDir(), "--listen", "0.0.0.0:0", "--auth-file", file)
	s.url = strings.Replace(s.url, "[::]", "127.0.0.1", 1)
	s.call(http.StatusUnauthorized, http.MethodGet, "/v1/peers", nil)
	for _, probe := range []string{"/livez", "/healthz", "/readyz"} {
		s.get(probe)
	}
}

func TestTokensAreAskedForBoundAndRevoked(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "tokens.yaml")
	worker := newToken(t, file, "worker", "--group", "orders", "--instance", "orders-*")
	s := serve(t, t.TempDir(), "--auth-file", file)
	viewer := newToken(t, file, "viewer") // while it runs
	eventually(t, "the new token is in force", func() bool {
		status, _, err := s.with(viewer).try(http.MethodGet, "/v1/summary", nil)
		return err == nil && status == http.StatusOK
	})
	beat := object{"group": "orders", "instance_id": "orders-1", "subscriptions": []string{"a"}}
	s.call(http.StatusUnauthorized, http.MethodPost, "/v1/heartbeats", beat)
	s.with(worker).call(http.StatusOK, http.MethodPost, "/v1/heartbeats", beat)
	s.with(worker).call(http.StatusForbidden, http.MethodPost, "/v1/heartbeats", object{
		"group": "billing", "instance_id": "orders-1",
	})
	s.with(worker).call(http.StatusForbidden, http.MethodPost, "/v1/shutdowns", object{
		"group": "orders", "instance_id": "other", "intent": "graceful",
	})
	s.with(viewer).call(http.StatusForbidden, http.MethodDelete, "/v1/peers/orders-1?group=orders", nil)
	assert.Equal(t, "healthy", s.with(viewer).get("/v1/peers/orders-1?group=orders")["status"])
	assert.True(t, s.with(viewer).scrapes(`coordsvc_requests_refused_total{reason="binding"} 2`))

	// The commands and the agent take it from a file or from the environment.
	held := filepath.Join(t.TempDir(), "token")
	require.NoError(t, os.WriteFile(held, []byte(worker+"\n"), 0o600))
	cmd := command(t.Context(), "heartbeat", "--server", s.url, "--token-file", held, "--group", "orders",
		"--instance-id", "orders-2")
	out, err := cmd.CombinedOutput()
	require.NoError(t, err, "%s", out)
	cmd = command(t.Context(), "shutdown", "--server", s.url, "--group", "orders", "--instance-id", "orders-2",
		"--drain-timeout", "30s")
	cmd.Env = append(cmd.Env, "COORDSVC_TOKEN="+worker)
	out, err = cmd.CombinedOutput()
	require.NoError(t, err, "%s", out)
	cmd = command(t.Context(), "agent", "--server", s.url, "--group", "orders", "--instance-id", "orders-3",
		"--subscriptions", "b", "--", "sleep", "1")
	cmd.Env = append(cmd.Env, "COORDSVC_TOKEN="+worker)
	out, err = cmd.CombinedOutput()
	require.NoError(t, err, "%s", out)
	eventually(t, "the agent was heard", func() bool {
		return s.with(viewer).get("/v1/peers?group=orders")["total"].(float64) == 3
	})

	// A stream of a token that is taken out of the file ends; so does all else.
	ctx, cancel := context.WithTimeout(t.Context(), 2*patience)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, s.url+"/v1/events", http.NoBody)
	require.NoError(t, err)
	req.Header.Set("Accept", "text/event-stream")
	resp, err := s.with(viewer).client.Transport.RoundTrip(req)
	require.NoError(t, err)
	defer resp.Body.Close()
	require.Equal(t, http.StatusOK, resp.StatusCode)
	text, err := os.ReadFile(file)
	require.NoError(t, err)
	kept, _, found := strings.Cut(string(text), viewer[len("coordsvc_"):len("coordsvc_")+8])
	require.True(t, found, "the file names the token by its id")
	require.NoError(t, os.WriteFile(file, []byte(kept[:strings.LastIndex(kept, "\n")+1]), 0o600))
	eventually(t, "the token is revoked", func() bool {
		status, _, err := s.with(viewer).try(http.MethodGet, "/v1/summary", nil)
		return err == nil && status == http.StatusUnauthorized
	})
	var rest bytes.Buffer
	_, err = rest.ReadFrom(resp.Body)
	require.NoError(t, err, "the stream ends in order, before its time limit")
	for _, secret := range []string{worker, viewer} {
		assert.NotContains(t, s.logged(), secret[len("coordsvc_")+9:], "no log shows a token")
	}
	assert.Contains(t, s.logged(), `"msg":"request refused"`)
}

func TestWorkersThatShareALimitedTokenAreAnsweredBesideAFlood(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "tokens.yaml")
	workerToken, viewerToken := newToken(t, file, "worker"), newToken(t, file, "viewer", "--rate-limit", "off")
	s := serve(t, t.TempDir(), "--auth-file", file, "--rate-limit", "1")
	fleet, viewer := s.with(workerToken), s.with(viewerToken)
	limited := func(ask func() fetched) {
		var answer fetched
		eventually(t, "it is limited", func() bool {
			answer = ask()
			return answer.status == http.StatusTooManyRequests
		})
		assert.Equal(t, "1", answer.header.Get("Retry-After"))
	}
	for round := range 3 {
		limited(func() fetched { return fleet.fetch("/v1/peers", nil) })
		limited(func() fetched { return s.with("wrong").fetch("/v1/peers", nil) })
		limited(func() fetched { return s.with("wrong").fetch("/peers", nil) })
		limited(func() fetched { return s.fetch("/login", url.Values{"token": {"wrong"}}) })
		for i := range 100 {
			fleet.beat(fmt.Sprint("w", i), object{"in_flight_count": round})
		}
		assert.EqualValues(t, 100, viewer.get("/v1/peers?status=healthy")["total"])
		s.logIn(viewerToken)
	}
	assert.Contains(t, s.logged(), "rate limit reached")
}
