package presence

import (
	"container/list"
	"iter"
	"sync"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
)

// Presence is safe for concurrent use. What a heartbeat does in it takes constant time.
type Presence struct {
	now   func() time.Time
	mu    sync.Mutex
	peers map[string]*sighting
	// silent are the peers that are expected, by their timeouts, the longest silent first.
	silent map[time.Duration]*list.List
	// awake is a clock that stands still while this process does.
	awake time.Duration
	last  time.Time
	// doubted: until then what is heard may have waited somewhere.
	doubted time.Time
	// busAway: who was heard over the bus cannot be.
	busAway bool
}

// sighting is what is remembered of a peer.
type sighting struct {
	name string
	// expected is its place among the silent; nil: it is not expected. at is when it was heard, by the awake clock.
	expected *list.Element
	timeout  time.Duration
	at       time.Duration
	lastSeen time.Time

	beat    Beat
	overBus bool
	stamped bool
	// excused: a pause of this process has restarted its timeout since its newest heartbeat.
	excused bool
	clock   clock
	work    work
	// intervals are those between its newest heartbeats.
	intervals intervals
}

// work is what a peer reported of it.
type work struct {
	ever bool
	// After its time was up: since when it reports subscriptions and no work, and when it last reported work.
	idleSince, busyAt time.Time
}

// Beat is what the newest heartbeat said that is not recorded.
type Beat struct {
	Timestamp     time.Time
	ReceivedAt    time.Time
	InFlightCount int64
	LoadFactor    float64
	Progress      int64
	// ProgressAt is when the count moved last, or the work began.
	ProgressAt  time.Time
	HasProgress bool
	IsLeader    bool
}

// New knows nobody. now is the clock whose time Look and Hear are given.
func New(now func() time.Time) *Presence {
	return &Presence{now: now, peers: map[string]*sighting{}, silent: map[time.Duration]*list.List{}}
}

// Forget is for a new term: nobody looked at the clock since the last one, which was no pause.
func (p *Presence) Forget() {
	p.mu.Lock()
	defer p.mu.Unlock()
	clear(p.peers)
	clear(p.silent)
	p.last = time.Time{}
}

// ownPause is the longest time between two looks at the clock that is not taken for a pause of this process.
const ownPause = 500 * time.Millisecond

// Tick is called at least every ownPause, and not by the writer. It returns for how long this process stood
// still, if it did.
func (p *Presence) Tick(now time.Time) (missed time.Duration) {
	p.mu.Lock()
	defer p.mu.Unlock()
	gap := now.Sub(p.last)
	switch {
	case p.last.IsZero():
	case gap > ownPause:
		missed = gap
	case gap > 0:
		p.awake += gap
	}
	p.last = now
	return missed
}

// at is the awake clock at an instant after the last look: nobody's timeout begins before it was heard.
func (p *Presence) at(now time.Time) time.Duration {
	if p.last.IsZero() {
		return p.awake
	}
	return p.awake + min(max(now.Sub(p.last), 0), ownPause)
}

// awakeNow is the awake clock now. While nobody looks, this process may stand still, and nobody's time passes.
func (p *Presence) awakeNow() time.Duration {
	if gap := p.now().Sub(p.last); !p.last.IsZero() && gap > 0 && gap <= ownPause {
		return p.awake + gap
	}
	return p.awake
}

// BusDown says that nobody is heard over the bus, and so cannot be silent there.
func (p *Presence) BusDown() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.busAway = true
}

// BusUp says that the bus is consumed again: until an instant what is heard may have waited in a queue, and who was
// heard over it has a full timeout.
func (p *Presence) BusUp(doubted time.Time) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.doubted = doubted
	if !p.busAway {
		return
	}
	p.busAway = false
	p.renewAll(func(s *sighting) bool { return s.overBus })
}

// Excuse gives every peer a full timeout after a pause of this process. Short pauses do so once between two
// heartbeats: a process that stalls every few seconds must still detect crashes. It reports whether all got one.
func (p *Presence) Excuse(pause time.Duration) (all bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	all = true
	p.renewAll(func(s *sighting) bool {
		full := !s.excused || pause > s.timeout/2
		s.excused, all = true, all && full
		return full
	})
	return all
}

func (p *Presence) renewAll(which func(*sighting) bool) {
	for _, waiting := range p.silent {
		next := waiting.Front()
		for range waiting.Len() { // those that are renewed go to the back, in their order
			e := next
			next = e.Next()
			if s, _ := e.Value.(*sighting); which(s) {
				p.renew(s)
			}
		}
	}
}

// renew counts the timeout of who is expected anew.
func (p *Presence) renew(s *sighting) {
	s.at = p.at(p.now())
	p.waiting(s.timeout).MoveToBack(s.expected)
}

// Expect adds a peer that is to be heard within a timeout from now on, if it is not expected already.
func (p *Presence) Expect(name string, timeout time.Duration) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if s := p.of(name); s.expected == nil {
		s.timeout, s.at = timeout, p.at(p.now())
		s.expected = p.waiting(timeout).PushBack(s)
	}
}

// Resume restarts an expired timer if a heartbeat has arrived since, and reports whether one has.
func (p *Presence) Resume(name string) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	s := p.peers[name]
	if s == nil || s.expected == nil && p.awakeNow()-s.at > s.timeout {
		return false
	}
	if s.expected == nil {
		s.expected = p.waiting(s.timeout).PushBack(s)
	}
	return true
}

func (p *Presence) of(name string) *sighting {
	s := p.peers[name]
	if s == nil {
		s = &sighting{name: name}
		p.peers[name] = s
	}
	return s
}

func (p *Presence) waiting(timeout time.Duration) *list.List {
	l := p.silent[timeout]
	if l == nil {
		l = list.New()
		p.silent[timeout] = l
	}
	return l
}

// Record notes a heartbeat. expected is false if the peer has no running timer, so the writer must judge it. waited:
// the heartbeat is older than a timeout, and proves nothing.
func (p *Presence) Record(
	now time.Time, name string, hb *model.Heartbeat, timeout time.Duration, overBus bool,
) (seen model.Seen, expected, waited bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	s := p.of(name)
	seen = model.Seen{Worked: s.work.ever, IdleSince: s.work.idleSince, BusyAt: s.work.busyAt}
	if now.Before(p.doubted) && s.clock.late(now, hb.Timestamp, timeout) {
		return seen, s.expected != nil, true
	}
	seen.Newest = s.newest(now, hb.Timestamp, timeout)
	if s.expected != nil {
		p.waiting(s.timeout).MoveToBack(s.expected)
	}
	if !s.lastSeen.IsZero() {
		s.intervals.add(now.Sub(s.lastSeen))
	}
	s.at, s.lastSeen, s.overBus, s.excused = p.at(now), now, overBus, false
	if seen.Newest {
		seen.Progressed = !s.beat.HasProgress || s.beat.InFlightCount == 0 || s.beat.Progress != hb.Progress
		s.take(now, hb)
		if seen.Progressed {
			s.beat.ProgressAt = now
		}
	}
	return seen, s.expected != nil, false
}

// newest decides whether a heartbeat's content replaces what is held, by the sender's own clock.
func (s *sighting) newest(now, stamp time.Time, timeout time.Duration) bool {
	if stamp.IsZero() || !s.stamped || !stamp.Before(s.beat.Timestamp) {
		return true
	}
	return s.beat.Timestamp.Sub(stamp) > timeout && s.clock.suspect(stampedBeat{now, stamp}, timeout)
}

func (s *sighting) take(now time.Time, hb *model.Heartbeat) {
	s.stamped = !hb.Timestamp.IsZero()
	s.beat = Beat{
		ProgressAt: s.beat.ProgressAt,
		Timestamp:  hb.Timestamp, ReceivedAt: now, InFlightCount: hb.InFlightCount, IsLeader: hb.IsLeader,
		LoadFactor: hb.LoadFactor, Progress: hb.Progress, HasProgress: hb.HasProgress,
	}
	if s.stamped {
		s.clock.sample(now.Sub(hb.Timestamp))
	} else {
		s.beat.Timestamp = now
	}
	s.work.record(now, hb)
}

func (w *work) record(now time.Time, hb *model.Heartbeat) {
	w.ever = w.ever || hb.InFlightCount > 0 || len(hb.Subscriptions) > 0
	switch {
	case hb.InFlightCount > 0, len(hb.Pending) > 0:
		w.busyAt, w.idleSince = now, time.Time{}
	case len(hb.Subscriptions) == 0:
		w.idleSince = time.Time{}
	case w.idleSince.IsZero():
		w.idleSince = now
	}
}

// Renew restarts a running timer. It returns false if there is none, or if it has expired.
func (p *Presence) Renew(name string) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	s := p.peers[name]
	if s == nil || s.expected == nil {
		return false
	}
	s.lastSeen = p.now()
	p.renew(s)
	return true
}

// Expire ends a running timer now, unless a heartbeat arrived after an instant.
func (p *Presence) Expire(name string, silentSince time.Time) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if s := p.peers[name]; s != nil && s.expected != nil && !s.lastSeen.After(silentSince) {
		s.at = p.awakeNow() - s.timeout - ownPause - 1 // the awake clock steps back by less than a pause
		p.waiting(s.timeout).MoveToFront(s.expected)
	}
}

// Restart forgets what belongs to an earlier process of a peer, or to its life before it left.
func (p *Presence) Restart(name string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if s := p.peers[name]; s != nil {
		s.work.idleSince, s.work.busyAt = time.Time{}, time.Time{}
	}
}

// Remove forgets a peer.
func (p *Presence) Remove(name string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if s := p.peers[name]; s != nil {
		p.drop(s)
		delete(p.peers, name)
	}
}

func (p *Presence) drop(s *sighting) {
	if s.expected != nil {
		p.waiting(s.timeout).Remove(s.expected)
		s.expected = nil
		if p.waiting(s.timeout).Len() == 0 { // leases come in any length, and every turn visits each list
			delete(p.silent, s.timeout)
		}
	}
}

// PopExpired yields each name whose timer has expired once, oldest first.
func (p *Presence) PopExpired() iter.Seq[string] {
	return func(yield func(string) bool) {
		for {
			name, some := p.next()
			if !some || !yield(name) {
				return
			}
		}
	}
}

// UntilExpiry returns the time until the next timer expires, up to most.
func (p *Presence) UntilExpiry(most time.Duration) time.Duration {
	p.mu.Lock()
	defer p.mu.Unlock()
	awake := p.awakeNow()
	for timeout, waiting := range p.silent {
		if s := p.first(waiting, awake); s != nil {
			most = min(most, timeout-(awake-s.at))
		}
	}
	return most
}

func (p *Presence) next() (string, bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	awake := p.awakeNow()
	var longest *sighting
	for timeout, waiting := range p.silent {
		s := p.first(waiting, awake)
		if s == nil {
			continue
		}
		if awake-s.at > timeout &&
			(longest == nil || s.at < longest.at || s.at == longest.at && s.name < longest.name) {
			longest = s
		}
	}
	if longest == nil {
		return "", false
	}
	p.drop(longest)
	return longest.name, true
}

// first is the longest silent of those with one timeout, but for who cannot be heard; nil for none.
func (p *Presence) first(waiting *list.List, awake time.Duration) *sighting {
	for range waiting.Len() {
		s, _ := waiting.Front().Value.(*sighting)
		if !p.busAway || !s.overBus || awake-s.at <= s.timeout {
			return s
		}
		p.renew(s)
	}
	return nil
}
