package cli

import (
	"net/http"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestWorkloadSet_KeepsTheOtherSettings(t *testing.T) {
	service := newFakeService(t, answer{status: http.StatusOK, body: `{"group": "g", "subscriptions": ["a"],
		"alert_after_seconds": 60, "dismiss_after_seconds": 30, "place": true, "when_cut_off": "stop",
		"of_a_later_release": {"limit": 7}}`})
	code, _, errOut := execute(t, nil, "workload", "set", "g", "Shared-Subscriptions=true", "stuck_after=off",
		"dismiss_after=", "heartbeat_timeout= 1m", "--server", service.URL)
	require.Equal(t, exitOK, code, errOut)
	assert.Subset(t, service.bodies[len(service.bodies)-1], map[string]any{
		"subscriptions": []any{"a"}, "alert_after_seconds": 60.0, "when_cut_off": "stop",
		"shared_subscriptions": true, "stuck_after_seconds": 0.0, "heartbeat_timeout_seconds": 60.0,
		"of_a_later_release": map[string]any{"limit": 7.0},
	})
	assert.NotContains(t, service.bodies[len(service.bodies)-1], "dismiss_after_seconds")
}

func TestWorkloadSet_RefusesASettingInPlaceOfTheGroup(t *testing.T) {
	code, _, errOut := execute(t, nil, "workload", "set", "alert_after=6m", "stuck_after=2m")
	assert.Equal(t, exitUsage, code)
	assert.Contains(t, errOut, "name the group before alert_after=6m")
}

func TestReadAssignments_NamesTheMistake(t *testing.T) {
	for arg, want := range map[string]string{
		"alert_after":                "is not KEY=VALUE",
		"alert_afer=1m":              "did you mean alert_after?",
		"alert_after=soon":           "is not a duration",
		"shared_subscriptions=maybe": "is not true or false",
		"subscriptions=a":            "workload apply",
	} {
		_, err := readAssignments([]string{arg})
		assert.ErrorContains(t, err, want, arg)
	}
}

func TestWorkloadSet_ReadsAgainAfterAnotherClientsWrite(t *testing.T) {
	first := answer{status: http.StatusOK, body: `{"group": "g", "subscriptions": ["a"], "updated_at": null}`}
	conflict := answer{status: http.StatusConflict, body: `{"type": "urn:coordsvc:problem:workload-changed"}`}
	second := answer{
		status: http.StatusOK, body: `{"group": "g", "subscriptions": ["b"], "updated_at": "2026-07-27T12:00:00Z"}`,
	}
	// An attempt reads, makes a dry run, reads the settings that it will print, and writes.
	changed := answer{status: http.StatusOK, body: `{"group": "g", "alert_after_seconds": 60}`}
	service := newFakeService(t, first, changed, first, conflict, second, changed, second, changed)
	code, _, errOut := execute(t, nil, "workload", "set", "g", "alert_after=1m", "--server", service.URL)
	require.Equal(t, exitOK, code, errOut)
	require.Len(t, service.bodies, 8)
	assert.Subset(t, service.bodies[3], map[string]any{"if_updated_at": ""})
	assert.Subset(t, service.bodies[7], map[string]any{
		"subscriptions": []any{"b"}, "alert_after_seconds": 60.0, "if_updated_at": "2026-07-27T12:00:00Z",
	})
}
