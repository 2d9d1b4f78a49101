//go:build engines

package kv_test

import (
	"context"
	"crypto/rand"
	"log/slog"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/ledger"
	"github.com/coordsvc/coordsvc/internal/ledger/etcd"
	"github.com/coordsvc/coordsvc/internal/ledger/kv"
	"github.com/coordsvc/coordsvc/internal/ledger/redis"
	"github.com/coordsvc/coordsvc/internal/ledger/zookeeper"
	"github.com/coordsvc/coordsvc/internal/transport/endpoint"
	"github.com/coordsvc/coordsvc/test/engine"
)

func TestMain(m *testing.M) { os.Exit(engine.Main{M: m}.Run()) }

// place is where the replicas of one test meet.
type place struct {
	kv.Options

	t *testing.T
}

// newPlace has a lease so long that a slow engine ends no term.
func newPlace(t *testing.T, url string) place {
	t.Helper()
	return place{t: t, Options: kv.Options{
		Access: endpoint.Access{URL: url}, Cluster: "a/{é} " + rand.Text(), Lease: 5 * time.Minute,
		WrapDialer: func(d endpoint.Dialer) endpoint.Dialer { return d }, Logger: slog.New(slog.DiscardHandler),
	}}
}

func (p place) engine() kv.Engine {
	newEngine := map[byte]func(kv.Options) (kv.Engine, error){'e': etcd.New, 'z': zookeeper.New, 'r': redis.New}
	e, err := newEngine[p.URL[0]](p.Options)
	require.NoError(p.t, err)
	p.t.Cleanup(e.Close)
	return e
}

func (p place) open() *kv.Store { return kv.New(p.engine(), p.Options) }

func eventually(t *testing.T, works func() error) {
	t.Helper()
	deadline, ticks := time.Now().Add(time.Minute), time.Tick(20*time.Millisecond)
	for err := works(); err != nil; err = works() {
		require.True(t, time.Now().Before(deadline), "%v", err)
		<-ticks
	}
}

// settle lets a replica with a short lease meet a new primary of Redis first, and waits that lease out.
func (p place) settle() {
	if !strings.HasPrefix(p.URL, "redis") {
		return
	}
	for p.Lease = 50 * time.Millisecond; ; p.Lease *= 2 {
		s, err := p.engine().ReadState(p.t.Context())
		if err == nil && s.Session != "unknown" {
			return
		}
		require.Less(p.t, p.Lease, time.Minute, "%v", err)
		time.Sleep(p.Lease)
	}
}

// term gives the lock to a new session, whoever has it.
func (p place) term() (session string) {
	p.settle()
	e := p.engine()
	eventually(p.t, func() error {
		seen, err := e.ReadState(p.t.Context())
		if err == nil && seen.Session != "" {
			err = e.Free(p.t.Context(), seen.Session)
		}
		if err != nil {
			return err
		}
		var taken bool
		if session, taken, err = e.Take(p.t.Context(), "{}"); err == nil && !taken {
			return assert.AnError
		}
		return err
	})
	return session
}

// writer is one term at work.
type writer struct {
	*kv.Store

	session string
	number  uint64
	found   map[string][]byte
}

func (p place) lead() *writer {
	w := &writer{Store: p.open(), session: p.term()}
	eventually(p.t, func() (err error) {
		w.found, w.number, err = w.Load(p.t.Context(), w.session)
		return err
	})
	return w
}

// write tries the next entry once.
func (w *writer) write(ctx context.Context, key string) error {
	err := w.Append(ctx, w.session, ledger.Entry{Number: w.number + 1, Writes: map[string][]byte{key: {1}}})
	if err == nil {
		w.number++
	}
	return err
}
