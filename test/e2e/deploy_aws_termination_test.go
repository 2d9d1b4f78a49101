//go:build e2e

package e2e

import (
	"bytes"
	"encoding/json"
	"net/http"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"text/template"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// nodeEvent has the fields of the handler's event that templates may use.
type nodeEvent struct {
	EventID, Kind, Description, NodeName, InstanceID string
	Pods                                             []string
	StartTime, EndTime                               time.Time
}

// rendered is what the handler posts with the template of the guide.
func rendered(t *testing.T, e nodeEvent) (body object) {
	t.Helper()
	found := quoted(t, "docs/integrate/aws.md", `\nwebhookTemplate: '(.*)'\n`)
	// The handler parses it with the functions of sprig, of which it needs one.
	toJSON := func(v any) string {
		text, err := json.Marshal(v)
		require.NoError(t, err)
		return string(text)
	}
	parsed, err := template.New("message").Funcs(template.FuncMap{"toJson": toJSON}).Parse(found[0])
	require.NoError(t, err)
	var out bytes.Buffer
	require.NoError(t, parsed.Execute(&out, e))
	require.NoError(t, json.Unmarshal(out.Bytes(), &body), out.String())
	return body
}

// assertDeadline allows for the time that the service has needed between reading the event and storing the drain.
func assertDeadline(t *testing.T, want time.Time, shutdown object) {
	t.Helper()
	assert.WithinRange(t, moment(t, shutdown["deadline"]), want.Add(-time.Second), want.Add(patience/4))
}

func TestTheTemplateOfTheGuideDrainsTheNodesPeersForGood(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	s := serve(t, dir)
	w := wrap(t, s.url, "w1", patient, "--subscriptions", "invoices", "--label", "node=ip-10-0-3-17",
		"--drain-timeout", "70s", "--signal-delay", "1m")
	w.awaitLine("up")
	s.beat("w2", object{"group": "other", "labels": object{"node": "ip-10-0-3-17"}})
	s.beat("w3", object{"labels": object{"node": "ip-10-0-3-18"}})
	eventually(t, "it beats", func() bool { return s.get("/v1/peers?label=node%3Dip-10-0-3-17")["total"] == 2.0 })
	w.awaitAnswer()

	event := nodeEvent{
		EventID: "spot-itn-8f3c", Kind: "SPOT_ITN", NodeName: "ip-10-0-3-17", InstanceID: "i-0b66",
		StartTime: time.Now().UTC().Add(2 * time.Minute).Truncate(time.Second),
	}
	answer := s.call(http.StatusAccepted, http.MethodPost, "/v1/integrations/aws-nth", rendered(t, event))
	assert.Len(t, answer["drained"], 2)
	peer := s.get("/v1/peers/w1")
	assert.Equal(t, "draining", peer["status"])
	note := shutdownOf(t, peer)
	assertDeadline(t, event.StartTime, note)
	assert.Equal(t, "preemption", note["intent"])
	assert.Equal(t, []any{"invoices"}, note["subscriptions"])
	assert.Equal(t, "i-0b66", note["metadata"].(object)["ec2_instance_id"])
	assert.Equal(t, "healthy", s.status("w3"))

	// The eviction that comes with it joins the drain; the more urgent intent stays.
	w.signal(syscall.SIGTERM)
	w.awaitLine("stopping")
	peer = s.get("/v1/peers/w1")
	assert.Equal(t, "preemption", shutdownOf(t, peer)["intent"])
	assert.Equal(t, 70*time.Second, window(t, peer), "the worker's own word counts")
	w.letFinish()
	code, _ := w.awaitExit()
	assert.Zero(t, code)
	assert.Len(t, about(s.events("peer.draining"), "w1"), 1)

	s.kill()
	s = serve(t, dir)
	other := s.get("/v1/peers/w2?group=other")
	assert.Equal(t, "draining", other["status"], "what was answered is durable")
	assert.Equal(t, "preemption", shutdownOf(t, other)["intent"])
}

// The queue mode sends when the notice was given, and nothing where there is no time; the handler's own check renders
// an empty event.
func TestTheTemplateOfTheGuideIsTakenWhateverTheEvent(t *testing.T) {
	t.Parallel()
	s := serve(t, t.TempDir())
	s.beat("w1", object{"labels": object{"node": `a "quoted" node`}})
	s.call(http.StatusUnprocessableEntity, http.MethodPost, "/v1/integrations/aws-nth", rendered(t, nodeEvent{}))
	s.call(http.StatusAccepted, http.MethodPost, "/v1/integrations/aws-nth", rendered(t, nodeEvent{
		Kind: "REBALANCE_RECOMMENDATION", NodeName: `a "quoted" node`,
	}))
	assert.Equal(t, "healthy", s.status("w1"))
	given := time.Now().UTC().Add(-20 * time.Second).Truncate(time.Second)
	s.call(http.StatusAccepted, http.MethodPost, "/v1/integrations/aws-nth", rendered(t, nodeEvent{
		Kind: "SQS_TERMINATE", NodeName: `a "quoted" node`, StartTime: given,
	}))
	assertDeadline(t, given.Add(2*time.Minute), shutdownOf(t, s.get("/v1/peers/w1"))) // the notice is that long
}

func TestWebhookHeadersOfTheGuideGetPastATokenFile(t *testing.T) {
	t.Parallel()
	guide := quoted(t, "docs/integrate/aws.md", `svc:8080(.*)\nwebhookHeaders: '(.*)'(?s:.*)--scope (\w+)`)
	file := filepath.Join(t.TempDir(), "tokens.yaml")
	var headers map[string]string
	require.NoError(t,
		json.Unmarshal([]byte(strings.Replace(guide[1], "TOKEN", newToken(t, file, guide[2]), 1)), &headers))
	s := serve(t, t.TempDir(), "--auth-file", file)
	req, err := http.NewRequestWithContext(t.Context(), http.MethodPost, s.url+guide[0],
		strings.NewReader(`{"kind":"SPOT_ITN","node_name":"n"}`))
	require.NoError(t, err)
	for name, value := range headers {
		req.Header.Set(name, value)
	}
	resp, err := s.client.Do(req)
	require.NoError(t, err)
	defer resp.Body.Close()
	assert.Equal(t, http.StatusAccepted, resp.StatusCode)
}
