//go:build e2e

package e2e

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// countingReceiver answers each call with a status, and repeats the call's path as a page for "not found" does.
func countingReceiver(t *testing.T, status int) (url string, calls *atomic.Int32) {
	t.Helper()
	calls = new(atomic.Int32)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		calls.Add(1)
		http.Error(w, "POST "+r.URL.Path, status)
	}))
	t.Cleanup(server.Close)
	return server.URL, calls
}

// testWebhook sends a test, and returns its first attempt.
func (s *service) testWebhook(hook object) (attempt object) {
	sent := s.post(http.StatusAccepted, fmt.Sprint("/v1/webhooks/", hook["id"], "/test"), nil)
	eventually(s.t, "the test is attempted", func() bool {
		attempts := asList(s.get(fmt.Sprint("/v1/deliveries/", sent["id"]))["attempts"])
		if len(attempts) > 0 {
			attempt = attempts[0].(object)
		}
		return attempt != nil
	})
	return attempt
}

// awaitEvents waits until there are so many events of a type, and returns their text.
func (s *service) awaitEvents(eventType string, n int) string {
	eventually(s.t, eventType, func() bool { return len(s.events(eventType)) == n })
	return fmt.Sprint(s.events(eventType))
}

func TestATeamsWebhookCallsAnInternalAddressOnlyWhileThatIsAllowed(t *testing.T) {
	t.Parallel()
	dir, file := t.TempDir(), filepath.Join(t.TempDir(), "tokens.yaml")
	admin, team := newToken(t, file, "admin", "--name", "all"), newToken(t, file, "admin", "--group", "shop")
	url, calls := countingReceiver(t, http.StatusOK)
	allowing := []string{"--auth-file", file, "--webhook-allow-networks", "127.0.0.1"}
	s := serve(t, dir, allowing...)
	hook := s.with(team).post(http.StatusCreated, "/v1/webhooks", object{"url": url})
	s.terminate()

	s = serve(t, dir, "--auth-file", file)
	assert.Contains(t, s.with(admin).awaitEvents("webhook.broken", 1), "--webhook-allow-networks")
	refusal := s.with(team).post(http.StatusUnprocessableEntity, "/v1/webhooks", object{"url": url})
	assert.Contains(t, refusal["detail"], "--webhook-allow-networks")
	// This leaves an open connection to the receiver, which the team's webhook must not use.
	s.with(admin).testWebhook(s.with(admin).post(http.StatusCreated, "/v1/webhooks", object{"url": url}))
	assert.Contains(t, s.with(team).testWebhook(hook)["error"], "--webhook-allow-networks")
	assert.EqualValues(t, 1, calls.Load())
	s.terminate()

	s = serve(t, dir, allowing...).with(team)
	s.awaitEvents("webhook.broken_ended", 1)
	assert.Nil(t, s.testWebhook(hook)["error"])
}

func TestARevokedTeamsWebhookIsDisabledButARotationChangesNothing(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "tokens.yaml")
	admin := newToken(t, file, "admin", "--name", "all")
	first := newToken(t, file, "admin", "--name", "first", "--group", "shop")
	s := serve(t, t.TempDir(), "--auth-file", file, "--webhook-allow-networks", "127.0.0.1")
	added := s.with(first).post(http.StatusCreated, "/v1/webhooks", object{"url": "http://127.0.0.1:1/"})
	assert.Equal(t, "first", added["added_by"])
	s, hook := s.with(admin), fmt.Sprint("/v1/webhooks/", added["id"])
	revoked := 0
	revoke := func(name string) {
		got := operate(t, "", "token", "revoke", name, "--auth-file", file)
		require.Zero(t, got.code, got.err)
		revoked++
		eventually(t, "the leader has seen that", func() bool {
			return len(items(t, s.get("/v1/audit?action=token.delete"))) == revoked
		})
	}

	newToken(t, file, "admin", "--name", "second", "--group", "shop")
	revoke("first")
	assert.Equal(t, true, s.get(hook)["enabled"])
	newToken(t, file, "admin", "--name", "another team", "--group", "mail")
	revoke("second")
	assert.Contains(t, s.awaitEvents("webhook.broken", 1), "may manage it any more")
	assert.Equal(t, false, s.get(hook)["enabled"])

	s.call(http.StatusOK, http.MethodPatch, hook, object{"enabled": true})
	revoke("another team")
	assert.Equal(t, true, s.get(hook)["enabled"], "the service's admin has decided to keep it")
	s.awaitEvents("webhook.broken_ended", 1)
}

func TestAViewerSeesNoSecretOfAWebhooksURLOrOfAWorkersError(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "tokens.yaml")
	admin, viewer := newToken(t, file, "admin"), newToken(t, file, "viewer")
	server := serve(t, t.TempDir(), append([]string{"--auth-file", file}, timeless...)...)
	s := server.with(admin)
	receiver := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		http.Error(w, "no such hook: "+marker, http.StatusGone)
	}))
	t.Cleanup(receiver.Close)
	hook := s.post(http.StatusCreated, "/v1/webhooks", object{"url": receiver.URL + "/catch/" + marker})
	assert.Contains(t, hook["url"], marker)
	s.testWebhook(hook)
	s.awaitEvents("webhook.disabled", 1)
	id := hook["id"].(string)
	delivery := "/deliveries/" + items(t, s.get("/v1/webhooks/"+id+"/deliveries"))[0]["id"].(string)
	for _, path := range []string{"/v1" + delivery, "/webhooks" + delivery} {
		assert.Contains(t, s.fetch(path, nil).text, "no such hook: "+marker, "an admin sees the response")
	}

	const failure = "401 for https://ann:" + marker + "@api.example/rows?key=" + marker
	worker := object{"incarnation": "1", "can_serve": []string{"s"}}
	var grant object
	eventually(t, "the worker gets the subscription", func() bool {
		for _, granted := range asList(s.beat("w", worker)["serve"]) {
			grant = granted.(object)
		}
		return grant != nil
	})
	s.post(http.StatusOK, "/v1/results", object{"instance_id": "w", "checkpoints": []object{{
		"subscription": "s", "fencing_token": grant["fencing_token"], "sequence": 1,
		"step": object{"every_seconds": 1, "failed": 1, "errors": 1, "error": failure},
	}}})
	const masked, placement = "https://***@api.example/rows?key=***", "/v1/workloads/default/subscriptions/s"
	assert.Contains(t, fmt.Sprint(s.get(placement)), masked)
	worker["follows"] = s.beat("w", worker)["revision"]
	worker["cannot"] = object{"s": "failed: " + failure}
	s.beat("w", worker)
	assert.Contains(t, s.get(placement)["failure"], "failed: 401 for "+masked)
	s.beat("w", object{"incarnation": "2", "can_serve": []string{"s"}, "crash_cause": "PGPASSWORD=" + marker})
	s.beat("leaving", object{"subscriptions": []string{"t"}})
	s.post(http.StatusAccepted, "/v1/shutdowns", object{
		"instance_id": "leaving", "intent": "graceful", "metadata": object{"error": failure, "password": marker},
	})

	for _, path := range []string{
		"/v1/webhooks", "/v1/webhooks/" + id + "/deliveries", "/v1/events", "/v1/peers", placement,
		"/webhooks", "/webhooks/" + id, "/events", "/groups/default", "/v1" + delivery, "/webhooks" + delivery,
		"/v1/peers/leaving", "/peers/leaving", "/v1/audit",
	} {
		shown := server.with(viewer).fetch(path, nil)
		assert.Equal(t, http.StatusOK, shown.status, path)
		assert.NotContains(t, shown.text, marker, path)
	}
	assert.NotContains(t, server.logged(), marker)
}

func TestAServiceWithoutTokensRefusesAForeignHost(t *testing.T) {
	t.Parallel()
	s := serve(t, t.TempDir(), "--trusted-proxies", "127.0.0.1")
	for _, header := range []string{"Accept: */*", "X-Forwarded-Host: localhost", "Coordsvc-Proof: x"} {
		request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, s.url+"/v1/backup", http.NoBody)
		require.NoError(t, err)
		request.Host = "rebound.example"
		name, value, _ := strings.Cut(header, ": ")
		request.Header.Set(name, value)
		response, err := s.client.Do(request)
		require.NoError(t, err)
		assert.GreaterOrEqual(t, response.StatusCode, http.StatusBadRequest, header)
		require.NoError(t, response.Body.Close())
	}
}
