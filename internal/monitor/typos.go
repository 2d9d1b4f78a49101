package monitor

import (
	"maps"
	"slices"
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
}

// maxTypos bounds the memory and the log lines for one peer.
const maxTypos = 8

// NoteTypos remembers the warnings about an accepted message. It logs each of them once for the peer.
func (m *Monitor) NoteTypos(k model.PeerKey, typos []string) {
	if len(typos) == 0 {
		return
	}
	name := state.Name(k.Group, k.InstanceID)
	m.typos.mu.Lock()
	defer m.typos.mu.Unlock()
	seen := m.typos.byPeer[name]
	if seen == nil {
		seen = map[string]time.Time{}
	}
	for _, typo := range typos {
		if _, logged := seen[typo]; !logged {
			if len(seen) == maxTypos {
				continue
			}
			m.opts.Logger.Warn("worker sends a mistyped key", "group", k.Group, "instance_id", k.InstanceID,
				"detail", typo)
		}
		seen[typo] = m.opts.Now()
	}
	if m.Peer(name) != nil { // a job's last message removes its record
		m.typos.byPeer[name] = seen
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
