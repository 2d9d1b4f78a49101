package webhook

import (
	"cmp"
	"io"
	"net/http"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/rules/health"
	"github.com/coordsvc/coordsvc/internal/rules/notify"
	"github.com/coordsvc/coordsvc/internal/state"
)

// office has several receivers in virtual time, each named by its URL's path. The service has its default schedule.
type office struct {
	*rig

	mu sync.Mutex
	// status is a receiver's response, 200 unless set. A 503 asks for a pause of an hour.
	status map[string]int
	bodies map[string][]string
}

func withOffice(t *testing.T, story func(*testing.T, *office)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		o := &office{status: map[string]int{}, bodies: map[string][]string{}}
		o.rig = newRig(t, func(options *Options) {
			options.Transport = o
			options.AllowNetworks = parsePrefixes("127.0.0.1/32")
			options.RetrySchedule = nil
		})
		story(t, o)
	})
}

func (o *office) RoundTrip(r *http.Request) (*http.Response, error) {
	body, err := io.ReadAll(cmp.Or(r.Body, io.ReadCloser(http.NoBody)))
	name := strings.TrimPrefix(r.URL.Path, "/secret-")
	o.mu.Lock()
	defer o.mu.Unlock()
	response := &http.Response{StatusCode: cmp.Or(o.status[name], http.StatusOK), Body: http.NoBody}
	switch response.StatusCode {
	case http.StatusOK:
		o.bodies[name] = append(o.bodies[name], string(body))
	case http.StatusServiceUnavailable:
		response.Header = http.Header{"Retry-After": {"3600"}}
	}
	return response, err
}

func urlOf(name string) string { return "http://127.0.0.1:9/secret-" + name }

func (o *office) add(name string, status int, req Registration) Webhook {
	o.responds(name, status)
	req.URL = urlOf(name)
	return o.create(req)
}

func (o *office) responds(name string, status int) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.status[name] = status
}

// after lets time pass, and returns what a receiver has accepted meanwhile.
func (o *office) after(d time.Duration, name string) []string {
	o.mu.Lock()
	before := len(o.bodies[name])
	o.mu.Unlock()
	time.Sleep(d)
	synctest.Wait()
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.bodies[name][before:]
}

func (o *office) patch(id string, p Patch) {
	_, err := o.w.Patch(o.t.Context(), id, p)
	require.NoError(o.t, err)
}

func TestAnnounceBrokenWebhooks_TellsTheOtherChatsAfterTwoMinutes(t *testing.T) {
	t.Parallel()
	withOffice(t, func(t *testing.T, o *office) {
		broken := o.add("broken", http.StatusNotFound, Registration{Format: "slack"})
		o.add("other", 0, Registration{Format: "slack"})
		o.declare("g", "s") // its alarm follows after a second
		assert.Len(t, o.after(state.BrokenAfter, "other"), 1)
		told := o.after(3*time.Second, "other")
		require.Len(t, told, 1)
		assert.Contains(t, told[0], "The slack webhook "+broken.ID+" has not accepted an alarm")
		assert.NotContains(t, told[0], "127.0.0.1")
		assert.True(t, notify.CanWarnPeople(o.c.View()))

		o.responds("broken", http.StatusOK)
		assert.Contains(t, strings.Join(o.after(time.Minute, "other"), ""), "Resolved: no alarm is held up")
		assert.Len(t, o.bodies["broken"], 1, "it gets the alarm, and nothing about itself")
	})
}

func TestAnnounceBrokenWebhooks_NamesTheNewest(t *testing.T) {
	t.Parallel()
	withOffice(t, func(t *testing.T, o *office) {
		o.add("archived", http.StatusGone, Registration{Format: "slack"})
		later := o.add("deleted", http.StatusNotFound, Registration{Format: "slack"})
		o.add("other", 0, Registration{Format: "slack"})
		o.declare("g", "s")
		o.after(time.Minute, "other")
		assert.Contains(t, strings.Join(o.after(state.BrokenAfter, "other"), ""), later.ID)
	})
}

func TestCanWarnPeople_ThePingsStopIfEveryWebhookForPeopleIsBroken(t *testing.T) {
	t.Parallel()
	const template = `{"text": "{{text}}"}`
	slack := Registration{Format: "slack"}
	for name, c := range map[string]struct {
		failing Registration
		status  int
		working *Registration
		pings   bool
	}{
		"an archived channel": {slack, http.StatusGone, nil, false},
		"a deleted channel":   {slack, http.StatusNotFound, nil, false},
		"a long Retry-After":  {slack, http.StatusServiceUnavailable, nil, false},
		"a template":          {Registration{Template: template}, http.StatusGone, nil, false},
		"beside a team's chat": {
			slack, http.StatusGone, &Registration{Format: "slack", Groups: []string{"g"}}, false,
		},
		"beside a program":       {slack, http.StatusGone, &Registration{EventTypes: []string{"*"}}, false},
		"beside a disabled chat": {slack, http.StatusGone, &Registration{Format: "slack", Disabled: true}, false},
		"beside a chat of no alarms": {
			slack, http.StatusGone, &Registration{Format: "slack", EventTypes: []string{"orphan.*"}}, false,
		},
		"beside a chat for rollouts": {
			slack, http.StatusGone,
			&Registration{Format: "slack", EventTypes: []string{"subscription.rollout_failing"}}, false,
		},
		"beside a pager for one kind": {
			slack, http.StatusGone,
			&Registration{Format: "slack", EventTypes: []string{"subscription.unserved"}}, false,
		},
		"beside a pager": {
			slack, http.StatusGone, &Registration{Format: "pagerduty", RoutingKey: routingKey}, true,
		},
		"only a team's chat": {Registration{Format: "slack", Groups: []string{"g"}}, http.StatusGone, nil, true},
		"only a program":     {Registration{EventTypes: []string{"*"}}, http.StatusGone, nil, true},
		"a template for a program": {
			Registration{Template: template, EventTypes: []string{"*"}}, http.StatusGone, nil, true,
		},
	} {
		withOffice(t, func(t *testing.T, o *office) {
			o.add("switch", 0, Registration{Format: "ping"})
			failing := o.add("failing", c.status, c.failing)
			if c.working != nil {
				o.add("working", 0, *c.working)
			}
			o.declare("g", "s")
			o.after(state.BrokenAfter+2*time.Second, "switch")
			assert.Equal(t, c.pings, len(o.after(2*time.Minute, "switch")) > 0, name)
			o.patch(failing.ID, Patch{Enabled: new(false)})
			assert.NotEmpty(t, o.after(2*time.Minute, "switch"), "%s: a person has disabled it", name)
		})
	}
}

func TestAlarmWaitsSince_OnlyAnAcceptedCallEndsTheAlarm(t *testing.T) {
	t.Parallel()
	withOffice(t, func(t *testing.T, o *office) {
		o.add("switch", 0, Registration{Format: "ping"})
		o.add("chat", http.StatusNotFound, Registration{Format: "slack"})
		o.declare("g", "s")
		o.after(state.BrokenAfter+2*time.Second, "switch")
		o.declare("g")
		assert.Empty(t, o.after(10*time.Minute, "switch"), "the outage is over, but the chat is still broken")
		o.responds("chat", 0)
		told := o.after(2*time.Minute, "chat")
		require.Len(t, told, 1)
		assert.Contains(t, told[0], "it missed the alarm subscription.unserved that began at")
		assert.NotEmpty(t, o.after(time.Minute, "switch"))
	})
}

func TestHearsOfBroken_ATeamHearsOnlyOfItsOwnWebhooks(t *testing.T) {
	t.Parallel()
	withOffice(t, func(t *testing.T, o *office) {
		shop, other := model.Team{Groups: []string{"shop"}}, model.Team{Groups: []string{"other"}}
		addFor := func(team model.Team, name string, status int) Webhook {
			o.responds(name, status)
			w, err := o.w.For(team).Create(t.Context(), Registration{URL: urlOf(name), Format: "slack"})
			require.NoError(t, err)
			return w
		}
		shops := addFor(shop, "shop-broken", http.StatusGone)
		addFor(shop, "shop", 0)
		addFor(other, "other", 0)
		admins := o.add("admin-broken", http.StatusGone, Registration{Format: "slack"})
		o.add("admin", 0, Registration{Format: "slack"})
		o.add("added-for-other", 0, Registration{Format: "slack", Groups: []string{"other"}})
		o.declare("shop", "s")
		o.after(time.Minute, "shop")

		named := func(text string) []bool {
			return []bool{strings.Contains(text, shops.ID), strings.Contains(text, admins.ID)}
		}
		for name, want := range map[string][]bool{
			"shop": {true, false}, "admin": {true, true}, "other": {false, false}, "added-for-other": {false, false},
		} {
			assert.Equal(t, want, named(strings.Join(o.bodies[name], "")), name)
		}
		assert.Len(t, health.OfService(o.c.View(), time.Now(), model.Team{}), 2)
		assert.Equal(t, []bool{true, false}, named(health.OfService(o.c.View(), time.Now(), shop)[0].Cause))
		assert.Empty(t, health.OfService(o.c.View(), time.Now(), other))
	})
}

func TestPatch_OnlyANewURLEndsThePauseOfRetryAfter(t *testing.T) {
	t.Parallel()
	withOffice(t, func(t *testing.T, o *office) {
		hook := o.add("old", http.StatusServiceUnavailable, Registration{})
		o.raise(1)
		o.after(time.Second, "old")
		o.responds("old", http.StatusOK)
		o.restart()
		o.patch(hook.ID, Patch{Description: new("renamed")})
		o.raise(2)
		assert.Empty(t, o.after(10*time.Minute, "old"))
		assert.NotZero(t, o.webhook(hook.ID).PausedUntil)

		o.patch(hook.ID, Patch{URL: new(urlOf("new"))})
		o.after(2*time.Second, "new")
		assert.Len(t, o.bodies["new"], 2)
		assert.Zero(t, o.webhook(hook.ID).PausedUntil)
	})
}
