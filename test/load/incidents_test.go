//go:build load

package load

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/ledger"
	"github.com/coordsvc/coordsvc/internal/ledger/file"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/rules/incidents"
	"github.com/coordsvc/coordsvc/internal/state"
)

// timeViews times what a person reads about a group, and about all groups.
func (p process) timeViews(b *testing.B, group string) {
	b.Helper()
	for name, path := range map[string]string{
		"overview": "/", "alarms": "/alarms", "group": "/groups/" + group, "events": "/events?q=nothing",
		"api-incidents": "/v1/incidents", "api-groups": "/v1/groups", "api-audit": "/v1/audit?q=nothing",
		"metrics": "/metrics",
	} {
		p.timePage(b, name, path)
	}
	p.timeCommand(b, "cli-status", "status")
	p.timeCommand(b, "cli-alarms", "alarms")
	p.timeCommand(b, "cli-incidents", "incidents")
	p.timeCommand(b, "cli-groups", "groups", "--since", "90d")
	p.timeCommand(b, "cli-show", "workload", "show", group)
	p.timeCommand(b, "cli-audit", "audit")
}

func (p process) awaitAlarms(b *testing.B, n int) {
	b.Helper()
	require.Eventually(b, func() bool { return p.metric(b, "coordsvc_subscriptions_orphaned") == n }, 5*time.Minute,
		200*time.Millisecond)
}

// BenchmarkOutagesAtOnce loses all workers of a group, each with 50 subscriptions, and starts new ones. A chat is told.
func BenchmarkOutagesAtOnce(b *testing.B) {
	atATenthToo(b, 50_000, func(b *testing.B, n int) {
		b.Helper()
		const each = 50
		var names []string
		for i := range each {
			names = append(names, fmt.Sprintf(`"s%%[1]d-%d"`, i))
		}
		work := `"group":"g","subscriptions":[` + strings.Join(names, ",") + "]"
		var messages atomic.Int64
		chat := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { messages.Add(1) }))
		defer chat.Close()
		s := spawn(b)
		s.timeCommand(b, "add", "webhook", "add", chat.URL, "--format", "slack")
		s.timeCommand(b, "set", "workload", "set", "g", "alert_after=1s")
		s.postEach(b, n/each, "/v1/heartbeats", `{"instance_id":"old%[1]d",`+work+"}")
		reportTime(b, "raise", func() {
			s.postEach(b, n/each, "/v1/shutdowns", `{"instance_id":"old%[1]d","intent":"preemption","finished":true,`+work+"}")
			s.awaitAlarms(b, n)
		})
		b.ReportMetric(s.coresDuring(b, 5*time.Second), "cores-meanwhile")
		s.timeViews(b, "g")
		reportTime(b, "end", func() {
			s.postEach(b, n/each, "/v1/heartbeats", `{"instance_id":"new%[1]d",`+work+"}")
			s.awaitAlarms(b, 0)
		})
		b.ReportMetric(float64(messages.Load()), "messages")
		b.ReportMetric(s.mebibytes(b, "VmHWM"), "MiB-peak")
	})
}

// BenchmarkPastIncidents reads 400 days in which each group has had ten incidents. In full, no more would be kept.
func BenchmarkPastIncidents(b *testing.B) {
	atATenthToo(b, 1000, func(b *testing.B, n int) {
		b.Helper()
		dir := storeWithIncidents(b, n)
		var s process
		reportTime(b, "start", func() { s = spawn(b, "--data-dir", dir) })
		s.postEach(b, n, "/v1/heartbeats", `{"group":"g%[1]d","instance_id":"w","subscriptions":["s"]}`)
		await(b, s.address, "/v1/incidents?limit=1", 10*n)
		s.timeViews(b, "g0")
		s.timePage(b, "incident", "/incidents/inc_0")
		s.timePage(b, "api-period", "/v1/incidents?until="+time.Now().AddDate(0, 0, -390).UTC().Format(time.RFC3339))
		b.ReportMetric(s.coresDuring(b, 5*time.Second), "cores-at-rest")
	})
}

func storeWithIncidents(b *testing.B, groups int) (dir string) {
	b.Helper()
	dir = b.TempDir()
	store, err := file.Open(b.Context(), file.Options{Dir: dir})
	require.NoError(b, err)
	_, number, err := store.Load(b.Context(), "1")
	require.NoError(b, err)
	now := time.Now().UTC()
	d := state.Draft{State: state.New()}
	d.Number = number
	d.Open(now)
	for i := range 10 * groups {
		at := now.Add(-time.Hour - 399*24*time.Hour/time.Duration(10*groups)*time.Duration(i))
		told := state.Message{At: at, Kind: state.MessageAlarm, Name: "chat", Result: state.MessageDelivered}
		d.PutIncident(&state.Incident{
			ID: fmt.Sprint("inc_", i), Group: fmt.Sprint("g", i%groups), StoppedAt: at, OpenedAt: at,
			CalmSince: at.Add(time.Minute), EndedAt: at.Add(time.Minute), Outcome: state.Outcome{Running: 1},
			Kinds: []model.EventType{model.EventSubscriptionOrphaned}, Subscriptions: []string{"s"}, Count: 1,
			Findings: []state.Finding{{
				At: at, Kind: model.EventSubscriptionOrphaned, Count: 1,
				What: "s has no worker", Cause: "w has crashed",
			}},
			Messages: []state.Message{told, told},
		})
	}
	for i := range groups {
		totals := &state.Reliability{Group: fmt.Sprint("g", i), Since: now.AddDate(0, 0, -400), CountedTo: now}
		for ago := int64(incidents.DaysKept - 1); ago >= 0; ago-- {
			day := state.Day{Date: incidents.DateOf(now) - ago, Wanted: 86_400, Down: ago % 2}
			totals.Days = append(totals.Days, day)
		}
		d.PutReliability(totals.Group, totals)
	}
	require.NoError(b, store.Append(b.Context(), "1", ledger.Entry{Number: number + 1, Writes: d.Close()}))
	require.NoError(b, store.Close())
	return dir
}
