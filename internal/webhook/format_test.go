package webhook

import (
	"encoding/json"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/santhosh-tekuri/jsonschema/v6"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/coordinator"
	"github.com/coordsvc/coordsvc/internal/failures"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

const routingKey = "0123456789abcdef0123456789abcdef"

// schemaOf compiles our account of what a service documents, for the parts that we send.
func schemaOf(t *testing.T, format state.Format) *jsonschema.Schema {
	t.Helper()
	compiler := jsonschema.NewCompiler()
	compiler.AssertFormat()
	schema, err := compiler.Compile("testdata/formats/" + string(format) + ".schema.json")
	require.NoError(t, err)
	return schema
}

// withAllAlarms returns a state in which a group has each kind of alarm. All names and errors have the given text.
func withAllAlarms(text string) *state.State {
	d := &state.Draft{State: state.New()}
	d.Open(time.Now())
	d.PutRollout(&state.Rollout{Group: text, NewVersion: failures.NewVersion{Version: text}, FailingSince: d.Now})
	for _, suffix := range []string{"1", "2", "3", "4"} {
		x := &state.Placement{Group: text, Subscription: text + suffix, Phase: model.PhaseFree}
		x.DownSince = d.Now
		alarm := state.OutageAlarm{Cause: state.NoWorker, Since: d.Now, Event: model.EventSubscriptionUnserved}
		d.PutOutage(x.Name(), &state.Outage{Group: text, Subscription: x.Subscription, OutageAlarm: alarm})
		x.History = failures.History{FailedOn: text, Failure: text + text}
		x.NotBefore = d.Now
		d.PutPlacement(x.Name(), x)
		stall := &state.Stall{Group: text, InstanceID: text, Subscription: text + suffix}
		d.PutStall(stall.Name(), stall)
		d.PutConflict(&state.Conflict{Group: text, Subscription: text + suffix, Announced: true})
	}
	return &d.State
}

func TestCompose_EveryEventFitsEachServiceAndUsersTextStaysText(t *testing.T) {
	t.Parallel()
	for format, maxBytes := range map[state.Format]int{
		state.FormatSlack: 40_000, state.FormatTeams: 28_000, state.FormatPagerDuty: 512_000,
	} {
		schema := schemaOf(t, format)
		for _, text := range []string{
			"x", "<!channel> <@U1> <http://a|b> @here\n[a](http://b) {{{DATE(1)}}", strings.Repeat("&", 255),
			strings.Repeat("\x01", 255), strings.Repeat("🙂", 63),
		} {
			v := withAllAlarms(text)
			for _, kind := range append(model.EventTypes(), model.EventWebhookTest) {
				all := []string{text, text, text, text, text}
				e := model.Event{ID: "evt_1", Type: kind, Timestamp: time.Now(), Data: model.EventData{
					Group: text, InstanceID: text, Subscriptions: all, Peers: all, Reason: text, Detail: text,
				}}
				d := &state.Delivery{Manual: true, Reminder: true} // so that no message is dropped as needless
				var err error
				d.Event, err = json.Marshal(e)
				require.NoError(t, err)
				w := &state.Webhook{Format: format, RoutingKey: routingKey, EventTypes: []string{"*"}}
				sent := compose(v, w, d, "https://c.example/", e.Timestamp)
				require.NoError(t, sent.err)
				require.NotEmpty(t, sent.bodies)
				for _, body := range sent.bodies {
					var payload any
					require.NoError(t, json.Unmarshal(body, &payload))
					require.NoError(t, schema.Validate(payload), "%s %s", format, body)
					require.Less(t, len(body), maxBytes)
				}
			}
		}
	}
}

func (r *rig) declare(group string, names ...string) {
	r.t.Helper()
	w := model.DefaultWorkload(group)
	w.Subscriptions = names
	w.AlertAfter = time.Second
	_, err := r.c.Declare(r.t.Context(), w, coordinator.DeclareOptions{})
	require.NoError(r.t, err)
}

func (r *rig) serves(group string, names ...string) {
	r.t.Helper()
	_, err := r.c.Heartbeat(r.t.Context(), model.Heartbeat{Group: group, InstanceID: "w", Subscriptions: names})
	require.NoError(r.t, err)
}

func (r *rig) silence() (end func()) {
	r.t.Helper()
	s, err := r.w.CreateSilence(r.t.Context(), SilenceCreate{Subscription: "*", Duration: new(time.Hour), Reason: "x"})
	require.NoError(r.t, err)
	return func() { require.NoError(r.t, r.w.EndSilence(r.t.Context(), s.ID)) }
}

func TestLines_AnAlarmHasItsCountItsCauseAndALink(t *testing.T) {
	t.Parallel()
	rc := newReceiver(t, nil)
	r := newRig(t, func(o *Options) { o.DashboardURL = "https://c.example/base/?group=x" })
	r.create(Registration{URL: rc.URL, Format: "Slack"})
	r.declare("eu/orders", "p-{1..5}")
	lines := slackLines(t, rc.next(t).body)
	id := r.events(model.EventSubscriptionUnserved)[0].Data.Incident
	assert.Equal(t, []string{
		"eu/orders is down: 5 subscriptions are without a worker.",
		"Cause: no healthy worker offers this work.",
		"Subscriptions: p-1, p-2, p-3 and 2 more.", "Running: 0 of 5.",
		"`coordsvc workload show eu/orders` gives the reason for each subscription.",

		"<https://c.example/base/incidents/" + id + "|Open the dashboard>",
	}, lines)
}

func slackLines(t *testing.T, body []byte) (lines []string) {
	t.Helper()
	var got struct {
		Blocks []struct{ Text struct{ Text string } }
	}
	require.NoError(t, json.Unmarshal(body, &got))
	for _, block := range got.Blocks {
		lines = append(lines, block.Text.Text)
	}
	return lines
}

func TestPauseAfter_SlackGetsOneMessageASecond(t *testing.T) {
	t.Parallel()
	withChannel(t, state.FormatSlack, func(t *testing.T, c *channel) {
		c.alarms("a", 1)
		c.after(200 * time.Millisecond)
		c.alarms("b", 1)
		assert.Len(t, c.after(1700*time.Millisecond), 1)
		assert.Len(t, c.after(200*time.Millisecond), 2)
	})
	assert.Equal(t, 30*time.Second, pauseAfter(state.FormatPagerDuty, http.StatusTooManyRequests))
	assert.Zero(t, pauseAfter("", http.StatusTooManyRequests))
}

type page struct {
	Action string `json:"event_action"`
	Key    string `json:"dedup_key"`
}

func (rc *receiver) nextPage(t *testing.T) (p page) {
	t.Helper()
	body := rc.next(t).body
	var payload any
	require.NoError(t, json.Unmarshal(body, &payload))
	require.NoError(t, schemaOf(t, state.FormatPagerDuty).Validate(payload))
	require.NoError(t, json.Unmarshal(body, &p))
	return p
}

func TestPagerDuty_ResolvesWhatItTriggeredWhenTheLastAlarmEndsEvenInASilence(t *testing.T) {
	t.Parallel()
	rc := newReceiver(t, nil)
	r := newRig(t, nil)
	r.create(Registration{
		URL: rc.URL, Format: "pagerduty", RoutingKey: routingKey, EventTypes: []string{"subscription.unserved"},
	})
	r.declare("orders", "a", "b")
	triggered := rc.nextPage(t)
	assert.Equal(t, "trigger", triggered.Action)
	r.serves("orders", "a")
	r.await("the first end", func() bool { return len(r.events(model.EventSubscriptionServed)) == 1 })
	assert.Empty(t, rc.requests, "b is still unserved")
	r.silence()
	r.serves("orders", "a", "b")
	assert.Equal(t, page{"resolve", triggered.Key}, rc.nextPage(t))
}

func TestPagerDuty_ALateRetryDoesNotReopenAnAlert(t *testing.T) {
	t.Parallel()
	rc := newReceiver(t, nil)
	r := newRig(t, nil)
	hook := r.create(Registration{URL: rc.URL, Format: "pagerduty", RoutingKey: routingKey})
	r.declare("orders", "a")
	trigger := rc.next(t).header.Get("webhook-id")
	r.serves("orders", "a")
	assert.Equal(t, "resolve", rc.nextPage(t).Action)
	_, err := r.w.Retry(t.Context(), trigger)
	require.NoError(t, err)
	assert.Equal(t, "resolve", rc.nextPage(t).Action)

	_, err = r.w.Test(t.Context(), hook.ID)
	require.NoError(t, err)
	test := rc.nextPage(t)
	assert.Equal(t, page{"resolve", test.Key}, rc.nextPage(t))
}

func TestPagerDuty_ResolvesWhenItIsEnabledAgain(t *testing.T) {
	t.Parallel()
	rc := newReceiver(t, nil)
	r := newRig(t, nil)
	hook := r.create(Registration{URL: rc.URL, Format: "pagerduty", RoutingKey: routingKey})
	r.declare("orders", "a")
	triggered := rc.nextPage(t)
	_, err := r.w.Patch(t.Context(), hook.ID, Patch{Enabled: new(false)})
	require.NoError(t, err)
	r.serves("orders", "a")
	r.await("the end", func() bool { return len(r.events(model.EventSubscriptionServed)) == 1 })
	_, err = r.w.Patch(t.Context(), hook.ID, Patch{Enabled: new(true)})
	require.NoError(t, err)
	assert.Equal(t, page{"resolve", triggered.Key}, rc.nextPage(t))
}

func TestEndSilence_SendsTheAlarmsThatBeganInItAndStillLast(t *testing.T) {
	t.Parallel()
	rc := newReceiver(t, nil)
	r := newRig(t, nil)
	hook := r.create(Registration{URL: rc.URL, EventTypes: []string{"subscription.*"}})
	end := r.silence()
	r.declare("orders", "a", "b")
	r.declare("mail", "c")
	r.await("the alarms", func() bool { return r.c.View().Placements.CountIn("", state.Unserved) == 3 })
	r.serves("orders", "a")
	r.serves("mail", "c")
	r.await("two ends", func() bool { return r.c.View().Placements.CountIn("", state.Unserved) == 1 })
	r.restart()
	end()
	var e model.Event
	require.NoError(t, json.Unmarshal(rc.next(t).body, &e))
	assert.Equal(t, model.EventSubscriptionUnserved, e.Type)
	assert.Equal(t, []string{"b"}, e.Data.Subscriptions)
	assert.Len(t, r.deliveries(hook.ID), 1)
}

func TestShownURL_TheURLOfAFormatIsASecret(t *testing.T) {
	t.Parallel()
	rc := newReceiver(t, statuses(http.StatusGone))
	r := newRig(t, nil)
	hook := r.create(Registration{URL: rc.URL + "/services/hush?sig=hush", Format: "teams"})
	assert.Equal(t, rc.URL+"/[redacted]", hook.URL)
	assert.Equal(t, []string{"subscription.*"}, hook.EventTypes)
	_, err := r.w.Patch(t.Context(), hook.ID, Patch{URL: &hook.URL, Format: &hook.Format})
	require.NoError(t, err)
	_, err = r.w.Patch(t.Context(), hook.ID, Patch{Format: new("")})
	require.ErrorContains(t, err, "cannot be changed")
	_, err = r.w.Test(t.Context(), hook.ID)
	require.NoError(t, err)
	assert.Equal(t, "/services/hush?sig=hush", rc.next(t).path)
	r.declare("orders", "a")
	r.await("it to be disabled", func() bool { return !r.webhook(hook.ID).Enabled })
	shown, err := json.Marshal([]any{r.webhook(hook.ID), r.deliveries(hook.ID), r.events(model.EventWebhookDisabled)})
	require.NoError(t, err)
	assert.NotContains(t, string(shown)+r.logs.String(), "hush")
}

func TestCheckFormat_NamesTheMistake(t *testing.T) {
	t.Parallel()
	r := newRig(t, nil)
	for want, req := range map[string]Registration{
		"is not slack, teams": {Format: "discord"},
		`needs "format"`:      {Format: "slack", RoutingKey: routingKey},
		"32 characters":       {Format: "pagerduty"},
		"has no alarm":        {Format: "pagerduty", RoutingKey: routingKey, EventTypes: []string{"orphan.*"}},
	} {
		req.URL = "http://127.0.0.1:9/"
		_, err := r.w.Create(t.Context(), req)
		assert.ErrorContains(t, err, want)
	}
}

func TestDescribeOrphans_UsesTheDashboardsWords(t *testing.T) {
	both := []string{"a", "b"}
	for want, d := range map[string]model.EventData{
		"a in g is handing over.":         {Cause: model.StatusDraining, Uncovered: both[:1]},
		"a, b in g are without a worker.": {Cause: model.StatusStale, Uncovered: both},
		"a, b in g have other workers.":   {Cause: model.StatusStale},
	} {
		d.Group, d.Subscriptions = "g", both
		assert.Equal(t, want, describeOrphans(&d))
	}
}
