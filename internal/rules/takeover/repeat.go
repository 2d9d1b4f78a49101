package takeover

import (
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/rules/peers"
	"github.com/coordsvc/coordsvc/internal/state"
)

// A receiver's command may have failed, or the receiver may be newer than the orphan. So orphan.detected is repeated
// for as long as a replacement could start. The times follow from the orphans' age, so nothing is stored for them.

// The interval between two repeats doubles from the first to the longest.
const firstRepeatAfter, longestRepeatAfter = time.Minute, time.Hour

// repeatAfter returns the number and the time of a peer's first repeat after a given time. The number is 0 if the peer
// has no open orphan. The peer may be nil.
func repeatAfter(p *state.Peer, after time.Time) (number int, at time.Time) {
	if !p.IsWatched() {
		return 0, at
	}
	for o := range p.Episode.Open() {
		at = model.Later(at, model.Later(o.OpenedAt, p.Episode.DelayedUntil))
	}
	if at.IsZero() {
		return 0, at
	}
	for interval := firstRepeatAfter; interval < longestRepeatAfter; interval *= 2 {
		number++
		at = at.Add(interval)
		if at.After(after) {
			return number, at
		}
	}
	passed := after.Sub(at).Truncate(longestRepeatAfter) + longestRepeatAfter
	return number + int(passed/longestRepeatAfter), at.Add(passed)
}

// ScheduleRepeat schedules the next repeat for a changed peer, which may be nil.
func ScheduleRepeat(d *state.Draft, p *state.Peer) {
	if number, at := repeatAfter(p, d.Now); number > 0 {
		d.RepeatOrphansAt(p.Name(), at)
	}
}

// RepeatDetected passes the repeats whose time has come to send.
func RepeatDetected(d *state.Draft, send func(*state.Draft, model.EventType, model.EventData)) {
	for name, due := range d.DueRepeats() {
		p := d.Peers.Get(name)
		ScheduleRepeat(d, p)
		number, at := repeatAfter(p, due.Add(-1))
		if number == 0 || !at.Equal(due) { // its orphans have changed since
			continue
		}
		if subs := replaceable(d, p); len(subs) > 0 {
			data := peers.OrphanData(d, p, subs)
			data.Repeat = number
			send(d, model.EventOrphanDetected, data)
		}
		if d.Full() {
			return
		}
	}
}

// replaceable returns the subscriptions that a peer has left last, and that a replacement could start.
func replaceable(d *state.Draft, p *state.Peer) (subs []string) {
	for o := range p.Episode.Open() {
		k := model.SubscriptionKey{Group: p.Group, Subscription: o.Subscription}
		if peers.PeerWithOrphan(d, k) == p && decideSubscription(d, k).Outcome == model.ReplacementStarts {
			subs = append(subs, o.Subscription)
		}
	}
	return subs
}
