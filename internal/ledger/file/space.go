package file

import (
	"os"
	"sync"
	"time"

	"github.com/coordsvc/coordsvc/internal/ledger"
	"github.com/coordsvc/coordsvc/internal/model"
)

var _ ledger.Inspector = (*Store)(nil)

// minFree is the free space that even a small store needs. A large one needs twice its size, for a compaction and a
// backup.
const minFree = 256 << 20

// space caches the newest measurement, because the writer asks for it in every entry.
type space struct {
	mu   sync.Mutex
	at   time.Time
	fill model.Fill
}

// Caution implements ledger.Inspector.
func (*Store) Caution() string { return "" }

// Forgets implements ledger.Inspector.
func (*Store) Forgets() bool { return false }

// Fill implements ledger.Inspector.
func (s *Store) Fill() model.Fill {
	s.space.mu.Lock()
	defer s.space.mu.Unlock()
	if time.Since(s.space.at) >= time.Second {
		s.space.at = time.Now()
		s.space.fill = model.Fill{Unknown: true}
		info, err := os.Stat(s.dir.Database())
		if free, known := freeBytes(s.dir.path); known && err == nil {
			s.space.fill = fillOf(info.Size(), free)
		}
	}
	return s.space.fill
}

func fillOf(size, free int64) model.Fill {
	return model.Fill{
		Free: free, NeedsFree: max(minFree, 2*size), Remedy: "Make room on the disk of --data-dir, or enlarge it.",
	}
}
