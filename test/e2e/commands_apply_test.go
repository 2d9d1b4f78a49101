//go:build e2e

package e2e

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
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
	inPipeline := operate(t, s.url, "apply", "-f", directoryWith(t, files))
	assert.Contains(t, inPipeline.err, "all.yaml: line 4: webhook robot needs `secret")
	assert.Contains(t, apply("--dry-run", "-o", "json"), `"created": true`)
	require.Empty(t, items(t, s.get("/v1/webhooks")))
	secret := regexp.MustCompile(`whsec_[^"]+`).FindString(apply("-o", "json"))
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
	s.prints("webhook", "add", "http://127.0.0.1:1/", "--name", "by-hand", "-o", "json")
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

func TestApplyKeepsSourcesAndTeamsApart(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "tokens.yaml")
	admin, operator := newToken(t, file, "admin", "--name", "all"), newToken(t, file, "operator")
	team := newToken(t, file, "admin", "--name", "team", "--group-pattern", "shop-*")
	s := serve(t, t.TempDir(), "--auth-file", file, "--webhook-allow-networks", "127.0.0.1")
	const chat = "webhook: chat\nurl: http://127.0.0.1:1/\nformat: slack\n---\n"
	workloads := func(groups ...string) string {
		return "subscriptions: []\ngroup: " + strings.Join(groups, "\n---\nsubscriptions: []\ngroup: ")
	}
	run := func(token string, args ...string) string {
		tokenFile := filepath.Join(directoryWith(t, map[string]string{"token": token}), "token")
		got := operate(t, s.url, append(args, "--token-file", tokenFile)...)
		return strings.Join(strings.Fields(got.out+got.err), " ")
	}
	apply := func(token, source, text string) string {
		return run(token, "apply", "--prune", "--source", source, savedAs(t, text))
	}
	apply(admin, "infra", chat+workloads("jobs", "shop-of-admin"))
	apply(team, "infra", chat+workloads("shop-a", "shop-b"))
	assert.Equal(t, "nothing to change", apply(admin, "infra", chat+workloads("jobs", "shop-of-admin")))
	assert.Equal(t, "workload shop-b removed webhook chat removed", apply(team, "infra", workloads("shop-a")))

	assert.Contains(t, apply(team, "infra", workloads("shop-of-admin")), `source is "infra" of the service's admin`)
	assert.Contains(t, apply(admin, "infra", chat+workloads("shop-a")), `source is "infra" of a team`)

	assert.Contains(t, apply(operator, "infra", workloads("jobs", "new")),
		"nothing was changed. --prune would remove the webhook chat, which needs a token with the scope admin")
	assert.Len(t, items(t, s.with(admin).get("/v1/workloads")), 3)

	assert.Contains(t, apply(admin, "other", workloads("jobs")), "run `coordsvc workload set jobs source=`")
	run(admin, "workload", "set", "jobs", "source=other")
	assert.Contains(t, apply(admin, "other", workloads("new")), "the workload jobs stays") // as after an upgrade
	assert.Contains(t, apply(admin, "other", workloads("jobs", "new")), "applied_by changes from null to admin")
	assert.Equal(t, "workload jobs removed", apply(admin, "other", workloads("new")))
}

func TestATeamsWebhookGetsTheEventsOfItsFutureGroups(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "tokens.yaml")
	admin := newToken(t, file, "admin", "--name", "all")
	token := newToken(t, file, "admin", "--name", "team", "--group-pattern", "shop-*")
	s := serve(t, t.TempDir(), "--auth-file", file, "--webhook-allow-networks", "127.0.0.1")
	team := s.with(token)
	hook := team.post(http.StatusCreated, "/v1/webhooks",
		object{"url": "http://127.0.0.1:1/", "event_types": []string{"peer.joined"}})
	path := "/v1/webhooks/" + hook["id"].(string)
	assert.Equal(t, []any{"shop-*"}, hook["groups"])
	team.call(http.StatusOK, http.MethodPatch, path, object{"groups": hook["groups"]})
	for _, group := range []string{marker, "shop-new"} {
		s.with(admin).beat("w", object{"group": group})
	}
	deliveries := items(t, team.get(path+"/deliveries"))
	require.Len(t, deliveries, 1)
	assert.Contains(t, fmt.Sprint(deliveries), "shop-new")
	assert.Contains(t, s.with(admin).fetch(strings.TrimPrefix(path, "/v1"), nil).text, "the team of")
}
