package rules

import (
	"fmt"
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/rules/health"
)

// timeline lets watched workers send heartbeats while time passes, and reads the alarms from the journal.
type timeline struct {
	*crew

	alive map[string]*model.Heartbeat
}

func newTimeline(t *testing.T) *timeline {
	t.Helper()
	l := &timeline{crew: newCrew(t), alive: map[string]*model.Heartbeat{}}
	l.draft.Heard = l.presence.LastSeen
	return l
}

// starts begins a process that is the only one with its id.
func (l *timeline) starts(id string, change func(*model.Heartbeat), subs ...string) {
	hb := &model.Heartbeat{
		Group: model.DefaultGroup, InstanceID: id, Incarnation: id, Subscriptions: subs, HasSubscriptions: true,
	}
	if change != nil {
		change(hb)
	}
	l.alive[id] = hb
	l.beat(hb)
}

func onVersion(version string) func(*model.Heartbeat) {
	return func(hb *model.Heartbeat) { hb.Labels = map[string]string{model.VersionLabel: version} }
}

// vanishes ends a process's heartbeats, and returns the last.
func (l *timeline) vanishes(id string) *model.Heartbeat {
	hb := l.alive[id]
	delete(l.alive, id)
	return hb
}

// exits ends a process with a final notification.
func (l *timeline) exits(id string, intent model.Intent) {
	hb := l.vanishes(id)
	n := &model.Shutdown{
		Group: model.DefaultGroup, InstanceID: id, Incarnation: hb.Incarnation, Intent: intent, Finished: true,
		HasDrainTimeout: true, NextRunWithin: hb.NextRunWithin,
	}
	if intent == model.IntentHealthFailure {
		n.Metadata = []byte(`{"exit_code": 3}`)
	}
	l.announce(n)
}

// passes lets time pass in steps of five seconds.
func (l *timeline) passes(d time.Duration) {
	for end := l.now.Add(d); l.now.Before(end); {
		l.at(l.now.Add(min(end.Sub(l.now), timeout/3)))
		for _, id := range slices.Sorted(maps.Keys(l.alive)) {
			l.beat(l.alive[id])
		}
		l.tick()
	}
}

// journal returns the events that match a pattern, with their times.
func (l *timeline) journal(pattern string) (lines []string) {
	for _, entry := range l.draft.Events.All() {
		for _, stored := range entry.Events {
			if e := stored.Decode(); model.MatchEventType(pattern, e.Type) {
				names := slices.Concat(e.Data.SubscriptionNames(), e.Data.Peers)
				lines = append(lines, fmt.Sprint(e.Timestamp.Sub(start), " ", e.Type[len(pattern)-1:], " ", names))
			}
		}
	}
	return lines
}

func (l *timeline) pages() []string { return l.journal("subscription.*") }

// summary returns the group's health, with the advice of its first alarm.
func (l *timeline) summary() string {
	g := health.OfGroup(&l.draft.State, l.now, model.DefaultGroup)
	text := g.Level.String() + ": " + g.Reason
	if len(g.Problems) > 0 {
		text += ". " + g.Problems[0].Advice
	}
	return text
}

// timelineCase is a story, with the alarms that it must cause, and a pattern for the summary at its end.
type timelineCase struct {
	story   func(*timeline)
	pages   []string
	summary string
}

func playTimelines(t *testing.T, cases map[string]timelineCase) {
	t.Helper()
	for name, c := range cases {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			l := newTimeline(t)
			c.story(l)
			assert.Equal(t, c.pages, l.pages())
			assert.Regexp(t, c.summary, l.summary())
		})
	}
}
