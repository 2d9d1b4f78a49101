package cli

import (
	"net/http"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestStatus_ChecksThatCoordsvcCanWarnPeople(t *testing.T) {
	for fields, want := range map[string]struct {
		code int
		says string
	}{
		`"alarms": [{"type": "detection.suspended", "reason": "Raise the TTL."}]`: {7, "crashes may go unnoticed"},
		`"alarms": [{"type": "webhook.broken", "reason": "wh_1 is disabled."}]`:   {0, "wh_1 is disabled"},
		`"reaches_nobody": true`: {7, "alarms reach nobody"},
		`"failing_webhooks": 2`:  {0, "2 webhooks are failing"},
	} {
		service := newFakeService(t, answer{status: http.StatusOK, body: "{" + fields + "}"})
		code, _, errOut := execute(t, nil, "status", "--check", "--server", service.URL)
		assert.Equal(t, want.code, code, fields)
		assert.Regexp(t, want.says, errOut, fields)

		const fine = `{"items": [{"group": "g", "health": {"state": "fine"}}]}`
		service = newFakeService(t, answer{status: http.StatusOK, body: fine},
			answer{status: http.StatusOK, body: "{" + fields + "}"})
		code, _, _ = execute(t, nil, "status", "g", "--check", "--server", service.URL)
		assert.Equal(t, want.code, code, "with a group: %s", fields)
	}
}
