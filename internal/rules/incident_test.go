package rules

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/rules/notify"
	"github.com/coordsvc/coordsvc/internal/state"
)

// checkIncidents demands that each open alarm is in an open incident, and that each of those has an alarm or waits.
func checkIncidents(t testing.TB, s *state.State) {
	t.Helper()
	for _, r := range s.Incidents.All() {
		if s.OpenAlarms.Any(r.ID) != (r.IsOpen() && r.CalmSince.IsZero()) {
			require.Failf(t, "an incident disagrees with its alarms", "%+v", r)
		}
	}
	for _, group := range s.Groups().From("") {
		for _, a := range notify.Alarms() {
			counted := 0
			for _, r := range s.Incidents.NewestIn(group, true).From("") {
				counted += a.CountIn(s, state.AlarmKey{Incident: r.ID, Group: group})
			}
			if !a.IsAboutService() && counted < a.Open(s, group) {
				require.Failf(t, "an alarm has no incident", "%s in %s", a.Raised, group)
			}
		}
	}
}
