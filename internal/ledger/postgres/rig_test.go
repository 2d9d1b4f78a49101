//go:build engines

package postgres

import (
	"context"
	"crypto/rand"
	"os"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/elector"
	"github.com/coordsvc/coordsvc/internal/ledger"
	"github.com/coordsvc/coordsvc/internal/ports"
	"github.com/coordsvc/coordsvc/test/engine"
)

func TestMain(m *testing.M) { os.Exit(engine.Main{M: m}.Run()) }

// shared serves all tests that leave it running.
var shared = engine.SharedPostgres

// place is where the replicas of one test meet.
type place struct {
	t                    *testing.T
	url, schema, cluster string
	lease                time.Duration
}

func newPlace(t *testing.T, url string) *place {
	t.Helper()
	return &place{t: t, url: url, schema: "coordsvc", cluster: rand.Text(), lease: time.Minute}
}

func direct(server *engine.Postgres) string { return server.URL(server.Addr(1)) }

func (p *place) open() *Database {
	p.t.Helper()
	d, err := Open(p.t.Context(), Options{
		URL: func() (string, error) { return p.url, nil }, Schema: p.schema, Cluster: p.cluster, Identity: "test",
		Lease: p.lease,
	})
	require.NoError(p.t, err)
	p.t.Cleanup(func() { _ = d.Close() })
	return d
}

func eventually(t *testing.T, works func() error) {
	t.Helper()
	deadline, ticks := time.Now().Add(time.Minute), time.Tick(10*time.Millisecond)
	for err := works(); err != nil; err = works() {
		require.True(t, time.Now().Before(deadline), "%v", err)
		<-ticks
	}
}

// term gives the lease to a new session, whoever has it.
func term(t *testing.T, d *Database) (session string) {
	t.Helper()
	eventually(t, func() error {
		l := &lease{db: d, length: time.Minute}
		seen, err := l.Read(t.Context(), 0, 0)
		if err == nil {
			err = l.Free(t.Context(), seen.Session, elector.Holder{})
		}
		if err == nil {
			session, _, err = l.Take(t.Context(), elector.Holder{})
		}
		return err
	})
	return session
}

// writer is one term at work.
type writer struct {
	*Database

	t       *testing.T
	session string
	number  uint64
	found   map[string][]byte
}

func lead(t *testing.T, d *Database) *writer {
	t.Helper()
	w := &writer{Database: d, t: t, session: term(t, d)}
	eventually(t, func() (err error) {
		w.found, w.number, err = d.Load(t.Context(), w.session)
		return err
	})
	return w
}

// write tries the next entry once.
func (w *writer) write(key string) error {
	err := w.Append(w.t.Context(), w.session, ledger.Entry{Number: w.number + 1, Writes: map[string][]byte{key: {1}}})
	if err == nil {
		w.number++
	}
	return err
}

func counter() ports.EpochSource {
	var last atomic.Uint64
	return func(context.Context, string) (uint64, error) { return last.Add(1), nil }
}
