package model

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
)

func TestLogsOf_EscapesWhatItFillsIn(t *testing.T) {
	t.Parallel()
	w := Workload{LogsURL: `https://logs.example/{group}?q={pod="{instance_id}"}&s={subscription}&t={from}..{to_ms}`}
	run := LoggedRun{
		Group: "a/b", InstanceID: "{version}", Subscription: "x y&z", From: time.Unix(0, 0), To: time.Unix(1, 0),
	}
	assert.Empty(t, logsURLProblem(w.LogsURL))
	assert.Equal(t, `https://logs.example/a%2Fb?q={pod="%7Bversion%7D"}&s=x%20y%26z&t=1970-01-01T00:00:00Z..1000`,
		w.LogsOf(&run))
}

func TestLogsURLFault(t *testing.T) {
	t.Parallel()
	for template, want := range map[string]string{
		"https://logs.example/{pod}":                        "unknown placeholder {pod}",
		"javascript:alert(1)":                               "must be a URL",
		"logs.example/{group}":                              "must be a URL",
		"https://{instance_id}.example/":                    "must be a URL",
		"https://ann@logs.example/":                         "has a user",
		"https://logs.example/" + strings.Repeat("x", 2048): "it may have 2048",
	} {
		assert.Contains(t, logsURLProblem(template), want)
	}
}
