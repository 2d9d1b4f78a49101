//go:build e2e && engines

package e2e

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// Each store is backed up under load, and the next one is restored from that file.
func TestABackupUnderLoadRestoresWholeAndTokensKeepGrowing(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "coordsvc.backup")
	cluster := []string{"--cluster", fmt.Sprintf("backup-%d", time.Now().UnixNano())}
	dir := t.TempDir()
	s := serve(t, dir, slices.Concat(cluster, timeless)...)
	l := newLoad(t)
	l.fresh = map[string]time.Time{}
	for _, next := range [][]string{
		{"--postgres-url", postgresURL(t)}, {"--consul-addr", consulOf(t).Addr(1)}, {"--replace"},
	} {
		promised := afterARestore(l.backUp(s, file))
		lastToken := s.token(l.name("late"))
		s.terminate()

		restore := []string{"store", "restore", file, "--data-dir", dir}
		restored := operate(t, "", slices.Concat(restore, cluster, next)...)
		require.Zero(t, restored.code, restored.err)
		next = slices.DeleteFunc(next, func(flag string) bool { return flag == "--replace" })
		s = serve(t, dir, slices.Concat(cluster, timeless, next)...)
		assert.Greater(t, s.token(l.name("first")), lastToken)
		l.verify(s, promised)
		l.facts = promised
	}
}

// afterARestore rewrites the facts about running peers. A restore forgets their records, and keeps their history.
func afterARestore(facts []fact) (kept []fact) {
	for _, f := range facts {
		if peer := f.event; peer != "" {
			f.holds = func(s *service) error {
				if len(items(s.t, s.get("/v1/events?type=peer.draining&instance_id="+peer))) == 0 {
					return errors.New("the journal lacks it")
				}
				return nil
			}
		}
		if !strings.HasPrefix(f.what, "cancelled drain") {
			kept = append(kept, f)
		}
	}
	return kept
}

// backUp returns what the service had acknowledged when the backup began.
func (l *load) backUp(s *service, file string) []fact {
	before := l.acknowledgedFacts()
	ctx, cancel := context.WithCancel(l.t.Context())
	var all sync.WaitGroup
	defer all.Wait()
	defer cancel()
	for worker := range 3 {
		all.Go(func() {
			for kind := worker; ctx.Err() == nil; kind++ {
				l.act(s, kind%9)
			}
		})
	}
	eventually(l.t, "the load is a load", func() bool { return l.acknowledgedFacts() > before+30 })
	l.mu.Lock()
	promised := slices.Clone(l.facts)
	l.mu.Unlock()
	s.prints("store", "backup", file)
	return promised
}
