package web

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc"
	"github.com/coordsvc/coordsvc/internal/api/contract"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/query"
	"github.com/coordsvc/coordsvc/internal/state"
)

func (s *stage) Audit(query.AuditQuery) (model.List[state.AuditRecord], error) {
	return listOf(s.audit, len(s.audit)), nil
}

func audited() *stage {
	s := rollout()
	add := func(by string, via model.Via, action, group string, changes ...model.Change) {
		s.audit = append(s.audit, state.AuditRecord{
			Author: model.Author{By: by, Address: "192.0.2.7", Via: via, Action: action},
			ID:     action, At: ago(time.Duration(len(s.audit)+1) * 7 * time.Minute), Group: group, Changes: changes,
		})
	}
	add("ann", model.ViaDashboard, "peer.cordon", "orders", model.Change{
		Kind: "peer", Name: "orders-worker-7d9f4-9bbrt", Before: []byte(`{"cordoned":false,"cordon_reason":null}`),
		After: []byte(`{"cordoned":true,"cordon_reason":"<b>bad</b> disk"}`),
	})
	added := func(name string) model.Change {
		return model.Change{Kind: "member", Name: name, After: []byte(`{"config":"{\"every\":5}"}`)}
	}
	add("deploy", model.ViaAPI, "member.edit", "billing", added("tenant-a"), added("tenant-b"),
		model.Change{Kind: "member", Name: "tenant-c", Partial: true}, added("tenant-d"))
	add("", model.ViaAPI, "webhook.delete", "", model.Change{
		Kind: "webhook", Name: "wh_1",
		Before: []byte(`{"url":"https://hooks.example.com/[redacted]","secret":"[redacted]","event_types":["orphan.*"],` +
			`"groups":["r\u0026d","\u003cb\u003e","\\u003c"]}`),
	})
	return s
}

func TestActions_HaveTheAPIsNamesInTheAudit(t *testing.T) {
	t.Parallel()
	api, err := contract.Read(coordsvc.OpenAPI)
	require.NoError(t, err)
	names := []string{"subscription.unpin"} // in the API, resuming a subscription unpins it
	for _, call := range api.Calls {
		names = append(names, call.Audit)
	}
	for action, kind := range actions() {
		assert.Contains(t, names, kind.audit, action)
	}
}
