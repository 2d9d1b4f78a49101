package monitor

import (
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/ports"
	"github.com/coordsvc/coordsvc/internal/rules"
	"github.com/coordsvc/coordsvc/internal/state"
)

// A worker gives up a held heartbeat that a paused leader does not answer.
func TestTick_AConnectionThatClosedDuringAPauseShowsNoCrash(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct{ pause, silentAfter time.Duration }{
		"without a pause": {0, 3 * time.Second},
		"after a pause":   {2 * time.Second, 15 * time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				m, d := leading("a")
				m.Held.Add(state.Name("g", "other"), "1") // it shows that the proxy works
				m.ConnectionBroke(Link{Name: state.Name("g", "a"), Received: time.Now()})
				time.Sleep(c.pause)

				assert.InDelta(t, c.silentAfter, untilStale(m, d), float64(2*TickEvery))
			})
		})
	}
}

// A worker that always seemed disconnected would keep a crashed worker's subscriptions waiting for ever.
func TestIsDisconnected_IsFalseForAClientThatClosesAfterEveryReply(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		m, _ := leading("a")
		name := state.Name("g", "a")
		for _, isFirst := range []bool{true, false} {
			time.Sleep(time.Second)
			link := Link{Name: name, Received: time.Now()}
			m.Reconnected(name)
			m.ConnectionClosedAfterReply(link)
			assert.Equal(t, isFirst, m.isDisconnected(name))
		}
	})
}

// untilStale returns how long it takes until a peer times out.
func untilStale(m *Monitor, d *state.Draft) time.Duration {
	began := time.Now()
	for m.Presence.UntilExpiry(time.Hour) > 0 {
		time.Sleep(TickEvery)
		m.Tick()
		d.Open(time.Now())
		m.expireDisconnected(d)
	}
	return time.Since(began)
}

func TestJudge_TakesNoneOfSeveralBreaksForACrashWhileAllAreAway(t *testing.T) {
	t.Parallel()
	for held, want := range map[int]breakVerdict{10: undecided, 9: usualTimeout} {
		var all breaks
		at := time.Now()
		for _, l := range []Link{{Name: "a"}, {Name: "b"}} {
			all.add(&linkBreak{Link: l, at: at, until: at.Add(time.Minute), held: held})
		}
		got, _ := all.classify("a", at.Add(6*time.Second))
		assert.Equal(t, want, got, "of %d", held)
	}
}

// leading returns a monitor of healthy peers in the group g.
func leading(ids ...string) (*Monitor, *state.Draft) {
	m := New(Options{
		View:  func() *state.State { return new(state.New()) },
		Rules: &rules.Rules{Config: model.DefaultConfig()}, Now: time.Now,
		Logger: slog.New(slog.DiscardHandler), Metrics: ports.NoMetrics{},
	})
	d := &state.Draft{State: state.New()}
	d.Open(time.Now())
	for _, id := range ids {
		d.PutPeer(&state.Peer{Group: "g", ID: id, Incarnation: "1", Status: model.StatusHealthy})
	}
	m.Begin(d.View())
	m.Tick()
	return m, d
}

func TestNoteRemoval_ShortensTheTimeoutOnlyIfTheBreakShowsACrash(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		broken []string
		want   time.Duration
	}{
		"no break":     {nil, 15 * time.Second},
		"a lone break": {[]string{"a"}, 3 * time.Second},
		"a mass break": {[]string{"a", "b", "c"}, 15 * time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				m, d := leading("a", "b", "c")
				m.Presence.Record(time.Now(), state.Name("g", "a"), &model.Heartbeat{}, 15*time.Second, false)
				m.Held.Add(state.Name("g", "other"), "1") // it shows that the proxy works
				for _, id := range c.broken {
					m.ConnectionBroke(Link{Name: state.Name("g", id), Received: time.Now()})
				}
				m.RecordTimeoutOfRemoved(d, state.Name("g", "a"))
				assert.Equal(t, c.want, time.Until(d.TimeoutsOfRemoved[state.Name("g", "a")]))
			})
		})
	}
}
