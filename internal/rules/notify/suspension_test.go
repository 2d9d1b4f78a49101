package notify

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/coordsvc/coordsvc/internal/state"
)

func TestNoteSuspension_AddsUpInterruptionsUntilDetectionHasWorked(t *testing.T) {
	t.Parallel()
	const day = 24 * 3600
	every := func(seconds, until int) func(int) bool {
		return func(s int) bool { return s%seconds == 0 && s <= until }
	}
	for name, c := range map[string]struct {
		interrupted func(second int) bool
		// steady is how long detection must work. skipAt is a second after which no replica runs for a day.
		steady, skipAt int
		busIsDown      bool
		want           []string
	}{
		"one failover":        {interrupted: every(1000, 0), steady: 17},
		"just under a minute": {interrupted: every(1, 59), steady: 17},
		"a minute": {
			interrupted: every(1, 60), steady: 17,
			want: []string{"60 detection.suspended", "77 detection.suspended_ended"},
		},
		"a term every ten seconds": {
			interrupted: every(10, 100), steady: 17,
			want: []string{"60 detection.suspended", "117 detection.suspended_ended"},
		},
		"terms in which timeouts expire": {interrupted: every(20, 300), steady: 17},
		"an upgrade, with long timeouts": {interrupted: every(40, 120), steady: 180},
		"terms that a long timeout outlasts": {
			interrupted: every(40, 400), steady: 180, want: []string{"160 detection.suspended"},
		},
		"a day without a replica": {interrupted: func(s int) bool { return s == 0 || s == 6 }, steady: 17, skipAt: 5},
		"the bus": {
			interrupted: every(1, 400), steady: 15, busIsDown: true, want: []string{"30 bus.unavailable"},
		},
	} {
		d := &state.Draft{State: state.New()}
		var newest Interruption
		var got []string
		now := time.Unix(1000, 0)
		for second := range 300 {
			if c.interrupted(second) {
				if now.Sub(newest.To) > time.Second {
					newest.From = now
				}
				newest.To = now
				newest.WorksAt = now.Add(time.Duration(c.steady) * time.Second)
			}
			d.Open(now)
			UpdateBusAlarm(d, map[bool]error{true: assert.AnError}[c.busIsDown])
			UpdateSuspensionAlarm(d, newest)
			for _, e := range d.Emitted() {
				got = append(got, fmt.Sprint(second, " ", e.Type))
				assert.Equal(t, !RaisesAlarm(e.Type), CanWarnPeople(&d.State), name)
			}
			now = now.Add(time.Second)
			if second == c.skipAt && second > 0 {
				now = now.Add(day * time.Second)
			}
		}
		assert.Equal(t, c.want, got, name)
	}
}
