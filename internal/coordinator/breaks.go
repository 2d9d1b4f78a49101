package coordinator

import (
	"sort"
	"sync"
	"time"

	"github.com/coordsvc/coordsvc/internal/state"
)

// A broken connection proves nothing: a proxy may have dropped it. So a break is judged by the others around it.
const (
	// together is how close two breaks must be to have one cause.
	together = time.Second
	// If more than one in massShare of the held connections breaks, the usual timeout applies.
	massShare = 10
	// Otherwise half of the others must be back, and none for backFor. That is asked every askAgain.
	backFor, askAgain = 2 * time.Second, 500 * time.Millisecond
)

// linkBreak is the end of a held heartbeat's connection.
type linkBreak struct {
	name, incarnation string
	// received is when that heartbeat arrived, back when the next held one did. After until, the break is forgotten.
	received, at, back, until time.Time
	// held is how many connections there were before the breaks began.
	held int
}

type breaks struct {
	mu sync.Mutex
	// recent are in the order of time. newest has the last one of each peer.
	recent []*linkBreak
	newest map[string]*linkBreak
}

func (bs *breaks) add(b *linkBreak) {
	bs.mu.Lock()
	defer bs.mu.Unlock()
	for len(bs.recent) > 0 && b.at.After(bs.recent[0].until) {
		if old := bs.recent[0]; bs.newest[old.name] == old {
			delete(bs.newest, old.name)
		}
		bs.recent = bs.recent[1:]
	}
	if n := len(bs.recent); n > 0 && b.at.Sub(bs.recent[n-1].at) <= together {
		b.held = max(b.held, bs.recent[n-1].held)
	}
	if bs.newest == nil {
		bs.newest = map[string]*linkBreak{}
	}
	bs.recent, bs.newest[b.name] = append(bs.recent, b), b
}

func (bs *breaks) reconnected(name string, now time.Time) {
	bs.mu.Lock()
	defer bs.mu.Unlock()
	if b := bs.newest[name]; b != nil && b.back.IsZero() {
		b.back = now
	}
}

type verdict int

const (
	usualTimeout verdict = iota
	undecided
	crashed
)

// judge says what the newest break of a peer means, and when the heartbeat arrived that it broke.
func (bs *breaks) judge(name string, now time.Time) (verdict, time.Time) {
	bs.mu.Lock()
	defer bs.mu.Unlock()
	own := bs.newest[name]
	if own == nil || !own.back.IsZero() || now.After(own.until) {
		return usualTimeout, time.Time{}
	}
	others, back, lastBack := 0, 0, time.Time{}
	first := sort.Search(len(bs.recent), func(i int) bool { return own.at.Sub(bs.recent[i].at) <= together })
	for _, b := range bs.recent[first:] {
		if b.at.Sub(own.at) > together {
			break
		}
		if b.name == name || own.incarnation != "" && b.incarnation == own.incarnation { // the same process
			continue
		}
		if others++; others*massShare > own.held {
			return usualTimeout, time.Time{}
		}
		if !b.back.IsZero() {
			back, lastBack = back+1, latest(lastBack, b.back)
		}
	}
	if 2*back < others || now.Sub(lastBack) < backFor {
		return undecided, time.Time{}
	}
	return crashed, own.received
}

// maxBreakAge bounds how long breaks are kept where the heartbeat timeout is long.
const maxBreakAge = 2 * time.Minute

// noteBreak gives a peer the disconnect timeout to come back.
func (c *Coordinator) noteBreak(name, incarnation string, received time.Time) {
	p, now := c.term.peers.get(name), c.opts.Now()
	if p == nil || incarnation != "" && incarnation != p.Incarnation {
		return
	}
	c.breaks.add(&linkBreak{
		name: name, incarnation: incarnation, received: received, at: now, held: c.HeldHeartbeats() + 1,
		until: now.Add(min(c.rules.Timeout(p.Group), maxBreakAge)),
	})
	if within := c.rules.DisconnectTimeout(p.Group); within > 0 {
		c.disconnects.Remove(name)
		c.disconnects.Expect(name, within)
	}
}

// expireDisconnected ends the heartbeat timeout of the peers whose broken connections show a crash.
func (c *Coordinator) expireDisconnected(d *state.Draft) {
	for name := range c.disconnects.PopExpired() {
		switch verdict, received := c.breaks.judge(name, d.Now); {
		case verdict == undecided:
			c.disconnects.Expect(name, askAgain)
			continue
		// A worker that is cut off stops by its own clock, and its successor must wait for that.
		case verdict == crashed && !d.Workloads.Of(state.Parts(name)[0]).StopWhenCutOff:
			c.presence.Expire(name, received)
		}
		c.disconnects.Remove(name)
	}
}
