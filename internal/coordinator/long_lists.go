package coordinator

import (
	"slices"
	"sync"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
)

// A worker answers each new list with a heartbeat that repeats all its names. In a mass start, each ledger entry gives
// every worker a few more names, so whole lists would crowd out the writer. Long lists therefore share a budget, and
// a worker that waits for its turn gets the changes of many entries at once.
const (
	longList = 100
	// nameCost allows 10,000 names a second.
	nameCost = 100 * time.Microsecond
	// listBurst is how much unused budget is kept, so that a single crash in a large fleet moves its work at once.
	listBurst = 5 * time.Second
	// longestListWait is short against a heartbeat timeout.
	longestListWait = 5 * time.Second
)

type listLimiter struct {
	mu sync.Mutex
	// spentUntil is when the budget will have paid for all turns so far.
	spentUntil time.Time
	// turns has the times that workers wait for. A turn outlasts a request, which a busy worker keeps replacing.
	turns map[string]time.Time
}

// until books a turn unless the worker has one, and returns how far off it is. A result of 0 uses the turn up.
func (p *listLimiter) reserve(now time.Time, worker string, names int) time.Duration {
	p.mu.Lock()
	defer p.mu.Unlock()
	if earliest := now.Add(-listBurst); p.spentUntil.Before(earliest) {
		p.spentUntil = earliest
		p.turns = map[string]time.Time{}
	}
	turn, booked := p.turns[worker]
	if !booked {
		turn = model.Earlier(p.spentUntil, now.Add(longestListWait))
		p.spentUntil = turn.Add(time.Duration(names) * nameCost)
	}
	if !turn.After(now) {
		delete(p.turns, worker)
		return 0
	}
	p.turns[worker] = turn
	return turn.Sub(now)
}

// longListOf returns how many subscriptions a worker owns, or 0 if every reply must have its list. Under
// when_cut_off: stop, each reply lets the worker run its last list for another timeout.
func (c *Coordinator) rateLimitedListSize(hb *model.Heartbeat) int {
	v := c.View()
	names := v.Placements.Count(hb.Group, hb.InstanceID)
	if names < longList || hb.CanServe == nil || v.Workloads.Of(hb.Group).StopWhenCutOff {
		return 0
	}
	return names
}

// untilListIsDue returns how long a worker must wait for a list that may have changed.
func (c *Coordinator) untilListIsDue(hb *model.Heartbeat, reply *HeartbeatReply) time.Duration {
	if c.monitor.HasList(reply.name, hb.Incarnation) {
		return 0
	}
	names := c.rateLimitedListSize(hb)
	// A draining worker has a deadline.
	if names == 0 || reply.Outcome == model.OutcomeIgnoredStale || reply.Status == model.StatusDraining {
		return 0
	}
	return c.lists.reserve(c.opts.Now(), reply.name, names)
}

// omitKnownList leaves only the revision of a list whose etag the worker has quoted. The worker must ask for that,
// because it must still follow the revision: that is how a restore of the store shows. The etag does not cover the
// details of starts and stops, or what a new leader supports, so those lists are sent again.
func (c *Coordinator) omitKnownList(hb *model.Heartbeat, seen string, reply *HeartbeatReply) {
	list := reply.List
	if !hb.KeepsList || reply.ETag != seen || list == nil || uint64(hb.Follows) <= reply.term ||
		c.rateLimitedListSize(hb) == 0 {
		return
	}
	starts := func(g model.Grant) bool { return g.Checkpoint != nil }
	settled := len(list.Stops)+len(list.Prepare) == 0 && len(hb.Subscriptions) == len(list.Grants)
	if settled && !slices.ContainsFunc(list.Grants, starts) {
		reply.Revision = list.Revision
		reply.List = nil
	}
}
