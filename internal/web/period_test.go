package web

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestParsePeriod(t *testing.T) {
	text := func(at time.Time) string { return pick(at.IsZero(), "", at.UTC().Format("2 15:04:05")) }
	for _, c := range []struct{ from, to, wantFrom, wantTo string }{
		{"", "now", "", ""},
		{"2h", "", "14 10:03:11", ""},
		{" 7d ago", "-1h 30m", "7 12:03:11", "14 10:33:11"},
		{"3:00", "04:00:30 UTC", "14 03:00:00", "14 04:00:30"},
		{"23:00", "01:00", "13 23:00:00", "14 01:00:00"},
		{"12:00", "13:00", "14 12:00:00", "14 13:00:00"},
		{"03:00+02:00", "", "14 01:00:00", ""},
		{"", "03:00", "", "14 03:00:00"},
		{"2026-03-12", "2026-03-12 03:00", "12 00:00:00", "12 03:00:00"},
		{"2026-03-12T03:00:00.5Z", "03:30", "12 03:00:00", "12 03:30:00"},
	} {
		period, err := parsePeriod(c.from, c.to, now)
		require.NoError(t, err, c)
		assert.Equal(t, []string{c.wantFrom, c.wantTo}, []string{text(period.From), text(period.To)}, c)
	}
	for _, c := range [][3]string{
		{"90", "", "is no time"}, {"", "25:00", "is no time"}, {"1h", "2h", "must be after"},
	} {
		period, err := parsePeriod(c[0], c[1], now)
		require.ErrorContains(t, err, c[2])
		assert.Zero(t, period)
	}
}

func TestPeriod_NarrowsTheJournalAndTheTimeline(t *testing.T) {
	withCrew(t, func(t *testing.T, c *crew) {
		c.join("early", "s")
		c.work(2 * time.Minute)
		c.workers = nil
		c.join("late", "s")
		c.work(2 * time.Minute)
		for address, want := range map[string][2]string{"?to=00:01": {"early", "late"}, "?from=1m": {"late", "early"}} {
			timeline := c.reads("/groups/default" + address + "#timeline")
			assert.Contains(t, timeline, want[0]+" for ")
			assert.NotContains(t, timeline, want[1]+" for ")
		}
		c.shows("/events?type=peer.joined&from=00:01&to=00:03#events",
			"from 00:01:00 to 00:03:00 1 ", "late joined.")
		c.shows("/events?type=peer.joined&to=3m#events", " 1 ", "early joined.")
		c.shows("/events?type=peer.joined&from=soon", "The time range is ignored", "early joined.")
	})
}
