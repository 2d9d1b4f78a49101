package peers

import (
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// A silence that all workers share is nobody's fault, because one proxy is as likely to have failed as all of them.
// They turn stale, and their alarms come on time. But their work waits for them, and for a process that returns, the
// silence is no flap and no stop. Package monitor detects such a silence.
//
//	from         to           when
//	-----------  -----------  ---------------------------------------------------------------------------------
//	(no record)  silent       a worker times out, and its scope has been silent for half of a heartbeat timeout
//	(no record)  heard again  the same, if the scope has been heard since
//	silent       heard again  a request arrives, or another process asks for a silent worker's work
//	heard again  silent       the scope falls silent again, in the first ten minutes of the cut
//	heard again  (no record)  a heartbeat timeout passes
//	silent       (no record)  its group has no stale worker left

// relapsesWithin limits for how long a proxy that comes and goes continues one cut. Otherwise the runs of a job, which
// are heard only now and then, would keep the cut of dead workers going for ever.
const relapsesWithin = 10 * time.Minute

// RecordCut stores a silence as a cut, or merges it into the one that its scope still has.
func RecordCut(d *state.Draft, c state.Cut) {
	c.SilentSince = c.Since
	old := d.Cuts.Get(c.Scope.Name())
	if old != nil {
		if c.Since.Before(old.HeardAt) { // it is the same silence
			c.HeardAt = old.HeardAt
		}
		c.Since = model.Earlier(c.Since, old.Since)
		c.Timeout = max(c.Timeout, old.Timeout)
	}
	if state.Differs(old, &c) {
		d.PutCut(c.Scope, &c)
	}
}

// UpdateCut applies the table above to a stored cut. lastHeard is when this leader last heard its scope, or zero.
// The scope should have been heard again within unusual.
func UpdateCut(d *state.Draft, old *state.Cut, lastHeard time.Time, unusual time.Duration) {
	c := *old
	lastHeard = model.Later(lastHeard, c.HeardAt).UTC()
	waitEndsAt := c.HeardAt.Add(c.Timeout)
	// The bus has its own grace period, and the process that has asked for the work is not on it.
	mayRelapse := c.Scope.Transport != model.TransportBus && d.Now.Sub(c.Since) < relapsesWithin
	switch {
	case c.HeardAt.IsZero() && lastHeard.After(c.SilentSince):
		c.HeardAt = lastHeard
		d.PutCut(c.Scope, &c)
	case c.HeardAt.IsZero():
		if c.Scope.Group != "" && d.Peers.CountWithStatus(c.Scope.Group, model.StatusStale) == 0 {
			d.PutCut(c.Scope, nil)
		}
	case !lastHeard.Before(waitEndsAt), !mayRelapse && !d.Now.Before(waitEndsAt):
		d.PutCut(c.Scope, nil)
	case mayRelapse && d.Now.Sub(lastHeard) >= unusual:
		c.SilentSince, c.HeardAt = lastHeard, time.Time{}
		d.PutCut(c.Scope, &c)
	}
}

// AwaitReturn returns until when the work of a peer must wait for it, because it may only be cut off. It returns zero
// for any other peer, and for nil. Call it only for a process that is ready to take the work, because it starts the
// wait if the peer's scope is still silent. Otherwise nobody would ever follow workers that have all died on the bus.
func (r Rules) AwaitReturn(d *state.Draft, p *state.Peer) time.Time {
	return r.awaitEnd(d, p, d.Cuts.Of(p)...)
}

// AwaitReturnOrSuccessor is like AwaitReturn for a replacement. That also waits for the successor of a peer that had
// left before the cut ended, as in a deploy.
func (r Rules) AwaitReturnOrSuccessor(d *state.Draft, p *state.Peer) time.Time {
	if c := d.Cuts.After(p); c != nil {
		return r.awaitEnd(d, p, c)
	}
	return r.AwaitReturn(d, p)
}

func (r Rules) awaitEnd(d *state.Draft, p *state.Peer, cuts ...*state.Cut) (until time.Time) {
	for _, old := range cuts {
		c := *old
		if c.HeardAt.IsZero() {
			c.HeardAt = d.Now.UTC()
			d.PutCut(c.Scope, &c)
		}
		until = model.Later(until, c.HeardAt.Add(r.TimeoutOf(d, p)))
	}
	return until
}

// RecordClosedLifeline records that a peer's lifeline has closed. Call it before the timeout is applied.
func RecordClosedLifeline(d *state.Draft, old *state.Peer) {
	p := *old
	p.LifelineClosed = true
	putPeer(d, &p)
}

// excuseSilence reports whether a peer that is heard again has only been cut off, and then marks its orphans.
func excuseSilence(d *state.Draft, p *state.Peer) (wasCutOff bool) {
	old := d.Peers.Get(p.Name())
	if !d.Cuts.Explain(old) || isReplaced(old, p) {
		return false
	}
	p.Episode = cloneEpisode(p.Episode)
	for i := range p.Episode.Orphans {
		p.Episode.Orphans[i].WasCutOff = !p.Episode.Orphans[i].Dropped
	}
	return true
}

// fellSilentWith reports whether a process was already running when an earlier one fell silent in a cut. The two have
// then not crashed one after the other, although the earlier one's last heartbeat came before this one's first.
func fellSilentWith(d *state.Draft, streak *state.CrashStreak, end *state.ProcessEnd) bool {
	// A first heartbeat is stored a moment after it has been heard.
	const stored = time.Second
	last := d.Peers.LookUp(streak.Group, streak.Last.ID)
	cuts := d.Cuts.Of(last)
	return len(cuts) > 0 && !end.Announced && last.Incarnation == streak.Last.Incarnation &&
		end.BeganAt.Before(cuts[0].Since.Add(stored))
}
