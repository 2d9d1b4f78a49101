//go:build engines

package kv_test

import (
	"context"
	"errors"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/elector"
	"github.com/coordsvc/coordsvc/internal/ledger"
	"github.com/coordsvc/coordsvc/internal/ledger/kv"
	"github.com/coordsvc/coordsvc/internal/ports"
	"github.com/coordsvc/coordsvc/internal/transport/endpoint"
	"github.com/coordsvc/coordsvc/test/conformance"
	"github.com/coordsvc/coordsvc/test/engine"
)

func TestStore_OnEachEngine(t *testing.T) {
	t.Parallel()
	for _, name := range engine.Stores() {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			server := engine.StartStore(t, name, 1)
			conforms(t, server.URL())
			t.Run("TLS and pages", func(t *testing.T) { loadsPagesOverTLS(t, server) })
			t.Run("a lost answer", func(t *testing.T) { recognisesALostAnswer(t, server) })
			t.Run("a silent holder", func(t *testing.T) { outlivesASilentHolder(t, server) })
			t.Run("a restore", func(t *testing.T) { reportsARollback(t, server) })
		})
	}
}

// candidate takes no lock during a seizure. That frees the lock for a moment, behind the back of a leader.
type candidate struct {
	kv.Engine

	seizure *sync.RWMutex
}

func (c candidate) Take(ctx context.Context, holder string) (session string, taken bool, err error) {
	c.seizure.RLock()
	defer c.seizure.RUnlock()
	return c.Engine.Take(ctx, holder)
}

func conforms(t *testing.T, url string) {
	t.Helper()
	conformance.Ledger(t, func(t *testing.T) conformance.LedgerBackend {
		t.Helper()
		p := newPlace(t, url)
		return conformance.LedgerBackend{
			Open: func(*testing.T) ledger.Store { return p.open() }, Term: func(*testing.T) string { return p.term() },
		}
	})
	conformance.Elector(t, func(t *testing.T) conformance.ElectorBackend {
		t.Helper()
		p := newPlace(t, url)
		p.settle()
		var last atomic.Uint64
		var seizure sync.RWMutex
		return conformance.ElectorBackend{
			New: func(_ *testing.T, identity string, epoch ports.EpochSource) conformance.Candidate {
				if epoch == nil {
					epoch = func(context.Context, string) (uint64, error) { return last.Add(1), nil }
				}
				e := kv.New(candidate{p.engine(), &seizure}, p.Options).Elector(
					elector.Options{Kind: "kv", Identity: identity, Epoch: epoch, RequestTimeout: time.Minute})
				t.Cleanup(func() { _ = e.Release(context.WithoutCancel(t.Context())) })
				return e
			},
			Seize: func(*testing.T, conformance.Candidate) func() {
				seizure.Lock()
				defer seizure.Unlock()
				session := p.term()
				return func() { require.NoError(t, p.engine().Free(t.Context(), session)) }
			},
			Within: time.Minute, Rounds: 6,
		}
	})
}

func loadsPagesOverTLS(t *testing.T, server engine.Store) {
	t.Helper()
	address, cert, key := server.TLS()
	p := newPlace(t, strings.Replace(server.URLAt(address), "://", "s://", 1))
	_, err := p.engine().ReadState(t.Context())
	require.ErrorContains(t, err, "unknown authority")
	plain := newPlace(t, server.URLAt(address))
	scheme, _, _ := strings.Cut(p.URL, "://")
	assert.EventuallyWithT(t, func(c *assert.CollectT) { // the error depends on when the server closes
		_, err := plain.engine().ReadState(t.Context())
		assert.ErrorContains(c, err, scheme+"://")
	}, time.Minute, 10*time.Millisecond)
	p.TLS = endpoint.TLSFiles{CAFile: cert, CertFile: cert, KeyFile: key}
	w := p.lead()
	const entries = 41
	for n := range entries {
		e := ledger.Entry{Number: w.number + 1 + uint64(n), Writes: map[string][]byte{}}
		for i := range ledger.MaxRecords {
			e.Writes[strconv.Itoa(1000*n+i)] = []byte{}
		}
		require.NoError(t, w.Append(t.Context(), w.session, e))
	}
	assert.Len(t, p.lead().found, entries*ledger.MaxRecords)
}

// unanswered loses the answer to its next commit.
type unanswered struct {
	kv.Engine

	loses bool
}

func (u *unanswered) Commit(ctx context.Context, c kv.Commit) (bool, error) {
	done, err := u.Engine.Commit(ctx, c)
	if u.loses {
		u.loses = false
		u.Close()
		return false, ledger.ErrUnavailable
	}
	return done, err
}

func recognisesALostAnswer(t *testing.T, server engine.Store) {
	t.Helper()
	p := newPlace(t, server.URL())
	through := &unanswered{Engine: p.engine()}
	w := &writer{Store: kv.New(through, p.Options), session: p.term()}
	var err error
	_, w.number, err = w.Load(t.Context(), w.session)
	require.NoError(t, err)
	through.loses = true
	require.ErrorIs(t, w.write(t.Context(), "a"), ledger.ErrUnavailable)
	require.NoError(t, w.write(t.Context(), "a"))
	require.NoError(t, w.write(t.Context(), "a"), "the next entry")

	p.term()
	require.ErrorIs(t, w.write(t.Context(), "b"), ledger.ErrDeposed, "the lock fences even before the next load")
}

func outlivesASilentHolder(t *testing.T, server engine.Store) {
	t.Helper()
	p := newPlace(t, server.URL())
	standby := p.engine()
	p.Lease = 3 * time.Second
	began := time.Now()
	silent := p.term()
	eventually(t, func() error {
		if _, taken, err := standby.Take(t.Context(), "{}"); !taken {
			return errors.Join(err, assert.AnError)
		}
		return nil
	})
	assert.GreaterOrEqual(t, time.Since(began), p.Lease)
	held, err := standby.Renew(t.Context(), silent, "")
	require.NoError(t, err)
	assert.False(t, held)
}

// The next leader is a new process, so only the old one can know of the loss.
func reportsARollback(t *testing.T, server engine.Store) {
	t.Helper()
	p := newPlace(t, server.URL())
	old := p.lead()
	require.NoError(t, old.write(t.Context(), "kept"))
	restore := server.BackUp(t)
	require.NoError(t, old.write(t.Context(), "lost"))
	restore()
	p.settle()
	for _, call := range []func() error{
		func() error { return old.write(t.Context(), "late") }, func() error { return old.VerifyHead(t.Context()) },
	} {
		eventually(t, func() error {
			if err := call(); !errors.Is(err, ledger.ErrDeposed) {
				require.Error(t, err)
				return err
			}
			return nil
		})
	}
	next := p.lead()
	assert.Equal(t, map[string][]byte{"kept": {1}}, next.found)
	assert.Greater(t, next.number, old.number)
	rollback := next.TakeRollback()
	require.NotNil(t, rollback)
	assert.Equal(t, []uint64{old.number - 1, old.number}, []uint64{rollback.Kept, rollback.Lost})
	require.NoError(t, next.write(t.Context(), "reported"))
	assert.Nil(t, p.lead().TakeRollback())
}
