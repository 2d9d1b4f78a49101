package incidents

import (
	"fmt"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// night is a draft whose time can pass.
type night struct{ *state.Draft }

func newNight(subs ...string) night {
	n := night{&state.Draft{State: state.New(), Size: state.LargeEntries}}
	n.Open(time.Date(2027, 1, 10, 23, 0, 0, 0, time.UTC))
	n.PutPeer(&state.Peer{Group: "g", ID: "w", Status: model.StatusHealthy, Serves: subs, Reported: subs})
	UpdateTotals(n.Draft)
	return n
}

func (n night) pass(d time.Duration) {
	n.Close()
	n.Open(n.Now.Add(d))
}

// stall raises an alarm, and returns its incident.
func (n night) stall(worker, sub string) string {
	s := &state.Stall{Group: "g", InstanceID: worker, Subscription: sub, Since: n.Now}
	n.PutStall(s.Name(), s)
	o := &state.Outage{
		Group: "g", Subscription: sub, Worker: worker, Cause: state.Stalled, Event: model.EventSubscriptionStalled,
		Since: n.Now,
	}
	o.InIncident = Join(n.Draft, o)
	n.PutOutage(o.Name(), o)
	return o.Incident
}

func TestJoin_AppliesEachRuleUpToItsDeadline(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		subs  []string
		after time.Duration
		next  string
		joins bool
	}{
		"another subscription, at the deadline": {[]string{"a", "b", "c"}, JoinWithin, "b", true},
		"another subscription, after it":        {[]string{"a", "b", "c"}, JoinWithin + 1, "b", false},
		"the same subscription, much later":     {[]string{"a", "b"}, 24 * time.Hour, "a", true},
		"the group goes down, at the deadline":  {[]string{"a", "b"}, DownWithin, "b", true},
		"the group goes down, after it":         {[]string{"a", "b"}, DownWithin + 1, "b", false},
		"the group was down from the start":     {[]string{"a"}, time.Hour, "a", true},
	} {
		n := newNight(tc.subs...)
		first := n.stall("w", "a")
		n.pass(tc.after)
		assert.Equal(t, tc.joins, n.stall("other", tc.next) == first, name)
	}
}

func TestJoin_AnAlarmAboutTheServiceSharesNoIncidentWithAnotherKind(t *testing.T) {
	t.Parallel()
	n := newNight("a")
	broken := func() string {
		return Join(n.Draft, &state.Webhook{OfTeam: true, Groups: []string{"g"}, BrokenSince: n.Now}).Incident
	}
	first := broken()
	all := []string{
		first, n.stall("w", "a"), Join(n.Draft, &state.ServiceAlarm{Since: n.Now}).Incident,
		Join(n.Draft, &state.BusAlarm{Since: n.Now}).Incident,
	}
	assert.Len(t, state.Set(all), len(all))
	n.pass(24 * time.Hour)
	assert.Equal(t, first, broken())
}

func TestJoin_ListsSomeSubscriptionsAndCountsAll(t *testing.T) {
	t.Parallel()
	var subs []string
	for i := range 50 {
		subs = append(subs, fmt.Sprintf("s-%02d", i))
	}
	n := newNight(subs...)
	var id string
	for _, sub := range subs {
		n.stall("w", sub)
		id = n.stall("other", sub)
	}
	r := n.Incidents.Get(id)
	assert.Equal(t, subs[:state.SubscriptionsListed], r.Subscriptions)
	assert.Equal(t, len(subs), r.Count)
}

func TestForget_KeepsOpenIncidentsAndTakesFromTheLargestGroup(t *testing.T) {
	t.Parallel()
	n := newNight("a")
	open := n.stall("w", "a")
	add := func(group, id string) {
		n.pass(time.Second)
		n.PutIncident(&state.Incident{ID: id, Group: group, OpenedAt: n.Now, EndedAt: n.Now})
	}
	add("quiet", "only")
	for i := range KeptInGroup + 1 {
		add("g", strconv.Itoa(i))
	}
	Forget(n.Draft)
	assert.Nil(t, n.Incidents.Get("0"))
	assert.Equal(t, KeptInGroup+2, n.Incidents.Len())

	n.pass(n.Incidents.Get("only").EndedAt.Add(KeptFor - 1).Sub(n.Now))
	Forget(n.Draft)
	require.NotNil(t, n.Incidents.Get("only"))
	n.pass(1)
	Forget(n.Draft)
	assert.Nil(t, n.Incidents.Get("only"))
	assert.NotNil(t, n.Incidents.Get(open))
}

func TestAddMessage_KeepsTheEndOfALongTimeline(t *testing.T) {
	t.Parallel()
	n := newNight("a")
	id := n.stall("w", "a")
	add := func(kind state.MessageKind, result state.MessageResult) {
		AddMessage(n.Draft, id, state.Message{WebhookID: "wh", Kind: kind, Result: result})
	}
	for range 100 {
		add(state.MessageReminder, state.MessageDelivered)
		add(state.MessageReminder, state.MessageFailed)
	}
	add(state.MessageEnd, state.MessageDelivered)
	all := n.Incidents.Get(id).Messages
	calls := 0
	for _, m := range all {
		calls += 1 + m.Repeats
	}
	assert.LessOrEqual(t, len(all), MessagesKept)
	assert.Equal(t, 201, calls)
	assert.Equal(t, state.MessageEnd, all[len(all)-1].Kind)
}

func TestReportOn_SplitsAnOutageAtMidnightAndSaysWhatItCovers(t *testing.T) {
	t.Parallel()
	n := newNight("a", "b")
	began := n.Now
	n.pass(3 * time.Hour)
	CountStops(n.Draft, &state.Outage{Group: "g", Subscription: "a"},
		state.Period{From: began.Add(30 * time.Minute), To: n.Now})
	n.pass(time.Hour)
	r := ReportOn(&n.State, n.Now, "g", 30)
	assert.Equal(t, began, r.Since)
	assert.Equal(t, []state.Day{
		{Date: DateOf(began), Wanted: 2 * 3600, Down: 1800},
		{Date: DateOf(began) + 1, Wanted: 2 * 3 * 3600, Down: 2 * 3600},
	}, r.Days)

	n.pass(30 * day)
	r = ReportOn(&n.State, n.Now, "g", 30)
	assert.Len(t, r.Days, 30)
	assert.Zero(t, r.Total.Down)
	assert.EqualValues(t, 1800+2*3600, ReportOn(&n.State, n.Now, "g", DaysKept).Total.Down)
}

func TestUpdateTotals_CountsEachSizeForItsOwnTime(t *testing.T) {
	t.Parallel()
	n := newNight("a")
	n.pass(20 * time.Minute)
	n.PutPeer(&state.Peer{Group: "g", ID: "more", Status: model.StatusHealthy, Serves: []string{"b", "c"}})
	UpdateTotals(n.Draft)
	n.pass(10 * time.Second)
	n.PutPeer(&state.Peer{Group: "g", ID: "more", Status: model.StatusHealthy, Serves: []string{"b"}})
	UpdateTotals(n.Draft)
	n.pass(10 * time.Minute)
	assert.EqualValues(t, 20*60+3*10+2*10*60, ReportOn(&n.State, n.Now, "g", 1).Total.Wanted)
}

func TestEnd_CountsNothingAsDownThatRunsAgain(t *testing.T) {
	t.Parallel()
	n := newNight("a", "b", "c")
	End(n.Draft,
		&state.Incident{ID: "i", Group: "g", Subscriptions: []string{"a"}, Count: 3, Outcome: state.Outcome{Down: 2}})
	assert.Equal(t, state.Outcome{Running: 3}, n.Incidents.Get("i").Outcome)
}
