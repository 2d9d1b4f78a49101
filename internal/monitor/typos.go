package monitor

import (
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// typoLog has the warnings about each peer's mistyped keys, with the time of the last message that had each. A peer's
// entry is deleted with the peer.
type typoLog struct {
	mu     sync.Mutex
	byPeer map[string]map[string]time.Time
	// inGroups has the time of the last message with each warning, by group and warning.
	inGroups map[string]time.Time
}

const (
	// maxTypos bounds the memory for one peer, and maxGroupTypos that for all groups.
	maxTypos, maxGroupTypos = 8, 10_000
	// typoMendedAfter is how long a group must go without a typo before the same typo is logged again.
	typoMendedAfter = 24 * time.Hour
)

func (l *typoLog) isNew(inGroup string, now time.Time) bool {
	last := l.inGroups[inGroup]
	if l.inGroups == nil || len(l.inGroups) > maxGroupTypos {
		l.inGroups = map[string]time.Time{}
	}
	l.inGroups[inGroup] = now
	return now.Sub(last) > typoMendedAfter
}

// RecordTypos remembers the warnings about mistyped keys in an accepted message. It logs each only once for the group,
// because all its workers run the same code.
func (m *Monitor) RecordTypos(k model.PeerKey, typos []string) {
	if len(typos) > 0 { // this much is inlined
		m.recordTypos(k, typos)
	}
}

func (m *Monitor) recordTypos(k model.PeerKey, typos []string) {
	name := state.Name(k.Group, k.InstanceID)
	m.typos.mu.Lock()
	defer m.typos.mu.Unlock()
	seen := m.typos.byPeer[name]
	if seen == nil {
		seen = map[string]time.Time{}
	}
	for _, typo := range typos {
		if _, known := seen[typo]; !known && len(seen) == maxTypos {
			continue
		}
		seen[typo] = m.opts.Now()
		if m.typos.isNew(state.Name(k.Group, typo), seen[typo]) {
			m.opts.Logger.Warn("worker sends a mistyped key", "group", k.Group, "instance_id", k.InstanceID,
				"detail", typo)
		}
	}
	if m.Peer(name) != nil { // a job's last message removes its record
		m.typos.byPeer[name] = seen
	}
}

// LogRefusal logs why a worker's message was refused, once for the group and the reason.
func (m *Monitor) LogRefusal(r *model.MessageError) {
	m.typos.mu.Lock()
	defer m.typos.mu.Unlock()
	// A reason may quote a value or an offset that differs in each message, so compare only the field that it names.
	field, _, _ := strings.Cut(r.Reason, " ")
	if m.typos.isNew(state.Name(r.Group, string(r.Message), field), m.opts.Now()) {
		m.opts.Logger.Warn("worker's message refused", "group", r.Group, "instance_id", r.InstanceID,
			"message", r.Message, "reason", r.Reason)
	}
}

// Typos returns the warnings about the messages that a peer has sent from a time on, sorted.
func (m *Monitor) Typos(name string, from time.Time) []string {
	m.typos.mu.Lock()
	defer m.typos.mu.Unlock()
	seen := m.typos.byPeer[name]
	if seen == nil {
		return nil
	}
	return slices.DeleteFunc(slices.Sorted(maps.Keys(seen)), func(typo string) bool { return seen[typo].Before(from) })
}

func (l *typoLog) remove(name string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	delete(l.byPeer, name)
}

func (l *typoLog) reset() {
	l.mu.Lock()
	defer l.mu.Unlock()
	clear(l.byPeer)
}
