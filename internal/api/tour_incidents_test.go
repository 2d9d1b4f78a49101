package api

import (
	"strings"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/api/apigen"
)

// openIncident declares work that nobody runs, and returns the id of its incident.
func (h *harness) openIncident(group string, headers ...string) string {
	h.t.Helper()
	r := h.do("PUT", "/v1/workloads/"+group, `{"subscriptions":["never"],"alert_after_seconds":1}`, headers...)
	require.Less(h.t, r.status, 300, "%s", r.body)
	var list apigen.IncidentList
	require.Eventually(h.t, func() bool {
		h.want(200, "GET", "/v1/incidents?open=true&group="+group, nil, headers...).decode(h.t, &list)
		return list.Total > 0
	}, testTimeout, 10*time.Millisecond)
	return list.Items[0].ID
}

func tourIncidents(h *harness) {
	path := "/v1/incidents/" + h.openIncident("night")
	h.want(422, "POST", path+"/ack", fields{"note": strings.Repeat("ä", 1000)})
	h.want(200, "POST", path+"/ack", `{"note":"looking"}`)
	h.want(200, "GET", "/v1/groups?reliability_days=30", nil)
	h.want(422, "GET", "/v1/groups?reliability_days=91", nil)
	h.want(204, "DELETE", "/v1/workloads/night", nil)
	var r apigen.Incident
	h.want(200, "GET", path, nil).decode(h.t, &r)
	assert.Equal(h.t, []string{"ended", "looking"}, []string{r.State, *r.Acknowledgement.Note})
	h.want(409, "POST", path+"/ack", nil)
	var list apigen.IncidentList
	h.want(200, "GET", "/v1/incidents?group=night&until=2001-01-01T00:00:00Z", nil).decode(h.t, &list)
	assert.Zero(h.t, list.Total)
}
