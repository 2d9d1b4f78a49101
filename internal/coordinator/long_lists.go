package coordinator

import (
	"slices"
	"sync"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
)

// A worker responds to each new subscription list with a heartbeat that repeats all its subscriptions. In a mass start,
// every ledger entry adds a few to each list, and those heartbeats would overload the writer. So long lists are
// rate-limited, and a worker that has to wait gets the changes of many entries at once.
const (
	longList = 100
	// nameCost is the rate limiter's cost for one name in a list, which allows 10,000 names a second.
	nameCost = 100 * time.Microsecond
	// listBurst is how much unused budget is kept, so that a single crash in a large fleet moves its work at once.
	listBurst = 5 * time.Second
	// longestListWait is the longest that a list is delayed. It is well below a heartbeat timeout.
	longestListWait = 5 * time.Second
)

type listLimiter struct {
	mu sync.Mutex
	// spentUntil is the time at which the budget will have recovered from all lists so far.
	spentUntil time.Time
	// turns has the time at which each waiting worker may get its list. It is kept across requests, because a busy
	// worker keeps replacing its request.
	turns map[string]time.Time
}

// reserve returns how long a worker must wait for its list, and reserves a slot if it has none. A result of 0 consumes
// the reservation.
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

// rateLimitedListSize returns the length of a worker's subscription list if that list is rate-limited, and otherwise 0.
// Under when_cut_off: stop, no list is delayed, because each response lets the worker run its last list for another
// timeout.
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
	// Never delay the list of a draining worker, which has a deadline.
	if names == 0 || reply.Outcome == model.OutcomeIgnoredStale || reply.Status == model.StatusDraining {
		return 0
	}
	return c.lists.reserve(c.opts.Now(), reply.name, names)
}

// omitKnownList replaces a long list in the reply by its revision, if the worker's etag shows that it has the list and
// it has asked for that. The revision is still needed to detect a restore of the store. A list with starts or stops, or
// from a new leader, is always sent, because the etag does not cover those details.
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
