package webhook

import (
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
	text, err := os.ReadFile("../../docs/guides/webhooks.md")
	require.NoError(t, err)
	_, snippet, found := strings.Cut(string(text), "\n```go\n")
	require.True(t, found)
	snippet, _, _ = strings.Cut(snippet, "\n```\n")
	source := filepath.Join(t.TempDir(), "main.go")
	require.NoError(t, os.WriteFile(source, []byte("package main\nimport \"os\"\n"+snippet+`
func main() {
	a := os.Args
	header := http.Header{"Webhook-Id": {"msg_1"}, "Webhook-Timestamp": {a[1]}, "Webhook-Signature": {a[2]}}
	for i := 3; i < len(a); i += 2 {
		println(verify(a[i], header, []byte(a[i+1])) == nil)
	}
}`), 0o600))

	const body = `{"subscriptions":["ünïcode <1>"]}`
	newer, older, now := newSecret(), newSecret(), time.Now()
	signature, err := signAll([]string{newer, older}, "msg_1", now, []byte(body))
	require.NoError(t, err)
	out, err := exec.CommandContext(t.Context(), "go", "run", source, strconv.FormatInt(now.Unix(), 10), signature,
		newer, body, older, body, newSecret(), body, newer, " "+body).CombinedOutput()
	require.NoError(t, err, "%s", out)
	assert.Equal(t, []string{"true", "true", "false", "false"}, strings.Fields(string(out)))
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
