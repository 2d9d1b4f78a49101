package webhook

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// The guide's function runs in this module, which requires its library.
func TestGuideVerifiesSignatures(t *testing.T) {
	t.Parallel()
	text, err := os.ReadFile("../../docs/integrate/webhooks.md")
	require.NoError(t, err)
	_, snippet, found := strings.Cut(string(text), "\n```go\n")
	require.True(t, found)
	snippet, _, _ = strings.Cut(snippet, "\n```\n")
	source := filepath.Join(t.TempDir(), "main.go")
	require.NoError(t, os.WriteFile(source, []byte("package main\nimport \"os\"\n"+snippet+`
func main() {
	for a := os.Args[1:]; len(a) > 0; a = a[5:] {
		header := http.Header{"Webhook-Id": {a[2]}, "Webhook-Timestamp": {a[3]}, "Webhook-Signature": {a[4]}}
		println(verify(a[0], header, []byte(a[1])) == nil)
	}
}`), 0o600))

	const body = `{"id":"evt_1","data":{"subscriptions":["ünïcode <1>"]}}`
	newer, older, now := newSecret(), newSecret(), time.Now()
	signed := func(at time.Time, signers ...string) [3]string {
		signature, err := signAll(signers, "msg_1", at, []byte(body))
		require.NoError(t, err)
		return [3]string{"msg_1", strconv.FormatInt(at.Unix(), 10), signature}
	}
	cases := []struct {
		name, secret, body string
		headers            [3]string
		good               bool
	}{
		{"as sent", newer, body, signed(now, newer), true},
		{"new secret of two", newer, body, signed(now, newer, older), true},
		{"old secret of two", older, body, signed(now, newer, older), true},
		{"another secret", newSecret(), body, signed(now, newer, older), false},
		{"another body", newer, " " + body, signed(now, newer), false},
		{"too old", newer, body, signed(now.Add(-10*time.Minute), newer), false},
		{"too new", newer, body, signed(now.Add(10*time.Minute), newer), false},
		{"no headers", newer, body, [3]string{}, false},
	}
	args := []string{"run", source}
	for _, c := range cases {
		args = append(args, c.secret, c.body, c.headers[0], c.headers[1], c.headers[2])
	}
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	out, err := exec.CommandContext(ctx, "go", args...).CombinedOutput()
	require.NoError(t, err, "%s", out)
	verdicts := strings.Fields(string(out))
	require.Len(t, verdicts, len(cases))
	for i, c := range cases {
		assert.Equal(t, strconv.FormatBool(c.good), verdicts[i], c.name)
	}
}

// The guide names the settings as they are.
func TestWithDefaults(t *testing.T) {
	t.Parallel()
	o := Options{}.withDefaults()
	assert.Equal(t, DefaultRetrySchedule(), o.RetrySchedule)
	assert.Equal(t, []time.Duration{15 * time.Second, time.Hour, 120 * time.Hour, 24 * time.Hour},
		[]time.Duration{o.Timeout, o.RetryAfterLimit, o.DisableAfter, o.SecretOverlap})
	assert.Equal(t, []int{10_000, 1000, 4}, []int{o.QueueLimit, o.LogLimit, o.AttemptsPerEndpoint})
}
