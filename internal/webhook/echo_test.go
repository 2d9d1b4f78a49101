package webhook

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/coordsvc/coordsvc/internal/state"
)

func TestWithoutSecrets_HidesOnlyWhatTheAPINeverShows(t *testing.T) {
	t.Parallel()
	w := &state.Webhook{
		URL: "https://example.com/hooks/T0/x9kL?sig=4wZ7Qm", Format: state.FormatPagerDuty, RoutingKey: "r0ut1ngk3y",
		Headers: map[string]string{"X-Key": "a1b2c3d4e5", "X-Env": "prod"},
	}
	assert.Equal(t, "no prod key [redacted] or [redacted] at [redacted]?[redacted]",
		withoutSecrets(w, "no prod key a1b2c3d4e5 or r0ut1ngk3y at /hooks/T0/x9kL?sig=4wZ7Qm"))
}

func TestExcerpt_HidesASecretThatTheCutWouldSplit(t *testing.T) {
	t.Parallel()
	body := strings.Repeat(".", excerptBytes-8) + "r0ut1ngk3y"
	assert.NotContains(t, excerpt(&state.Webhook{RoutingKey: "r0ut1ngk3y"}, strings.NewReader(body)), "r0ut")
}

func TestSentText_HasNoRoutingKey(t *testing.T) {
	t.Parallel()
	pager := &state.Webhook{Format: state.FormatPagerDuty, RoutingKey: "key"}
	assert.JSONEq(t, `{"routing_key":"[redacted]"}`, sentText(pager, [][]byte{[]byte(`{"routing_key":"key"}`)}))
	assert.Empty(t, sentText(&state.Webhook{}, [][]byte{[]byte(`{}`)}), "a program's body is the stored event")
}
