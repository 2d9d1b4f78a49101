//go:build e2e

package e2e

import (
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// directoryWith saves files in a new directory.
func directoryWith(t *testing.T, files map[string]string) string {
	t.Helper()
	dir := t.TempDir()
	for name, text := range files {
		require.NoError(t, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600))
	}
	return dir
}

func TestApplyChangesAWebhookInPlaceAndShowsNoSecret(t *testing.T) {
	t.Parallel()
	s := serve(t, t.TempDir())
	files := map[string]string{
		"all.yaml": "group: a\nsubscriptions: [s]\n---\nwebhook: robot\nurl: ${file:url}\n",
		"url":      "http://127.0.0.1:1/s3cret",
	}
	apply := func(more ...string) string {
		out := s.prints(append([]string{"apply", "-f", directoryWith(t, files)}, more...)...)
		assert.NotContains(t, out, "s3cret")
		return out
	}
	assert.Equal(t, "webhook robot would be added a would be declared + s", apply("--dry-run"))
	require.Empty(t, items(t, s.get("/v1/webhooks")))
	secret := regexp.MustCompile(`whsec_\S+`).FindString(apply())
	require.NotEmpty(t, secret)
	assert.Equal(t, "nothing to change", apply())
	id := s.get("/v1/webhooks/robot")["id"]
	s.call(http.StatusAccepted, http.MethodPost, "/v1/webhooks/robot/test", nil)
	waiting := items(t, s.get("/v1/webhooks/robot/deliveries"))[0]["id"]

	receiver := newReceiver(t)
	receiver.secret = secret
	files["url"] = receiver.URL + "?key=s3cret"
	assert.Contains(t, apply("--dry-run", "-o", "json"), `"field": "url"`)
	assert.Equal(t, "webhook robot changed url changes", apply())
	assert.Equal(t, id, s.get("/v1/webhooks/robot")["id"])
	assert.Equal(t, waiting, items(t, s.get("/v1/webhooks/robot/deliveries"))[0]["id"])
	s.prints("webhook", "test", "robot") // the receiver checks the signature

	assert.NotContains(t, s.prints("webhook", "add", receiver.URL, "--name", "robot"), "whsec_")
	assert.Len(t, items(t, s.get("/v1/webhooks")), 1)
}

func TestApplyPrunesOnlyTheObjectsOfItsSource(t *testing.T) {
	t.Parallel()
	s := serve(t, t.TempDir())
	const kept, url = "group: kept\nsubscriptions: []\n", "\nurl: http://127.0.0.1:1/\nformat: slack\n"
	s.prints("apply", "--source", "shop", savedAs(t, kept+"---\ngroup: old\nsubscriptions: [s]\n---\nwebhook: old"+url))
	s.prints("apply", "--source", "other", savedAs(t, "group: other\nsubscriptions: []\n---\nwebhook: other"+url))
	s.prints("webhook", "add", "http://127.0.0.1:1/", "--name", "by-hand")
	s.prints("workload", "set", "by-hand", "alert_after=1m")
	s.prints("workload", "add", "old", "tenant")
	s.prints("workload", "checkpoint", "old", "s", "--set", "41")

	assert.Contains(t, operate(t, s.url, "apply", "--prune", savedAs(t, kept)).err, "give --source a name")
	assert.Contains(t, operate(t, s.url, "apply", "--prune", "--source", "shop", "-f", t.TempDir()).err, "declares no")
	assert.Equal(t, "workload old would be removed",
		s.prints("workload", "apply", "--prune", "--source", "shop", "--dry-run", savedAs(t, kept)))
	assert.Equal(t, "workload old removed webhook old removed",
		s.prints("apply", "--prune", "--source", "shop", savedAs(t, kept)))

	assert.Len(t, items(t, s.get("/v1/webhooks")), 2)
	for _, group := range []string{"kept", "other", "by-hand"} {
		assert.NotNil(t, s.get("/v1/workloads/" + group)["updated_at"], group)
	}
	assert.Contains(t, s.prints("workload", "show", "old"), "tenant")
	s.prints("apply", savedAs(t, "group: old\nsubscriptions: [s]"))
	assert.Contains(t, s.prints("workload", "checkpoint", "old", "s"), "41")
}
