package peers

import (
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// WaitsSince returns the newest time from which a peer's drain or its orphans are waiting, or zero if none is.
func WaitsSince(p *state.Peer) (since time.Time) {
	if p.Leaving() || p.HasOrphans() || len(p.Drops) > 0 {
		since = model.Later(p.Since, p.LastSeen)
	}
	for o := range p.Episode.Open() {
		since = model.Later(since, o.OpenedAt)
	}
	return since
}

// ShiftTimes moves the times from which a peer's deadlines and alarms count, after a step of the service's clock.
func ShiftTimes(d *state.Draft, name string, by time.Duration) {
	old := d.Peers.Get(name)
	if old == nil {
		return
	}
	p := *old
	model.Shift(by, &p.Since, &p.LastSeen, &p.SilentSince)
	p.Drops = slices.Clone(p.Drops)
	for i := range p.Drops {
		model.Shift(by, &p.Drops[i].Due)
	}
	if p.Drain != nil {
		p.Drain = new(*p.Drain)
		model.Shift(by, &p.Drain.Deadline, &p.Drain.FinishedAt, &p.Drain.StoppedAt, &p.Drain.ResumedAt)
	}
	if p.Episode != nil {
		a := cloneEpisode(p.Episode)
		model.Shift(by, &a.OpenedAt, &a.Deadline, &a.LastSeen, &a.DelayedUntil)
		for i := range a.Orphans {
			model.Shift(by, &a.Orphans[i].OpenedAt)
		}
		if a.Absence != nil {
			a.Absence = new(*a.Absence)
			model.Shift(by, &a.Absence.LeftAt, &a.Absence.StoppedAt, &a.Absence.ReturnedAt)
		}
		p.Episode = a
	}
	d.PutPeer(&p)
}
