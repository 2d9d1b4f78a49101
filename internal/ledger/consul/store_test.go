//go:build engines

package consul

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/hashicorp/consul/api"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"go.uber.org/goleak"

	"github.com/coordsvc/coordsvc/internal/ledger"
	"github.com/coordsvc/coordsvc/test/conformance"
	"github.com/coordsvc/coordsvc/test/engine"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(engine.Main{M: m}) }

// shared serves all tests that leave it running.
var shared = engine.SharedConsul

var places atomic.Int64

// place is where one test keeps its ledger.
type place struct {
	t      *testing.T
	client *api.Client
	way    *way
	prefix string
	leader string
}

// way is that to Consul. It may lose answers, or validate keys as newer versions do.
type way struct {
	*http.Transport
	lose, validates atomic.Bool
}

// RoundTrip implements http.RoundTripper.
func (w *way) RoundTrip(r *http.Request) (*http.Response, error) {
	if w.validates.Load() && slices.ContainsFunc(keysOf(r), isInvalid) {
		const text = "Invalid key in transaction: invalid key name, path traversal is not allowed"
		body := io.NopCloser(strings.NewReader(text))
		return &http.Response{StatusCode: http.StatusBadRequest, Header: http.Header{}, Body: body}, nil
	}
	resp, err := w.Transport.RoundTrip(r)
	if err == nil && w.lose.Load() {
		_, _ = io.Copy(io.Discard, resp.Body)
		return nil, errors.Join(errors.New("the answer is lost"), resp.Body.Close())
	}
	return resp, err
}

func newPlace(t *testing.T, consul *engine.Consul) *place {
	t.Helper()
	way := &way{Transport: &http.Transport{}}
	t.Cleanup(way.CloseIdleConnections)
	client, err := api.NewClient(&api.Config{
		Address: consul.Addr(1), Token: consul.Token(), HttpClient: &http.Client{Transport: way},
	})
	require.NoError(t, err)
	root := fmt.Sprintf("test-%d/", places.Add(1))
	return &place{t, client, way, root + "ledger/", root + "leader"}
}

func (p *place) open() *Store {
	p.t.Helper()
	s, err := New(Options{Client: p.client, Prefix: p.prefix, LeaderKey: p.leader})
	require.NoError(p.t, err)
	return s
}

// term gives the leader key to a new session.
func (p *place) term() string {
	p.t.Helper()
	if lock, _, err := p.client.KV().Get(p.leader, nil); err == nil && lock != nil && lock.Session != "" {
		_, err = p.client.Session().Destroy(lock.Session, nil)
		require.NoError(p.t, err)
	}
	// A millisecond: the client takes 0 for the default, of 15 s.
	session, _, err := p.client.Session().CreateNoChecks(&api.SessionEntry{TTL: "30s", LockDelay: time.Millisecond},
		nil)
	require.NoError(p.t, err)
	require.Eventually(p.t, func() bool {
		held, _, err := p.client.KV().Acquire(&api.KVPair{Key: p.leader, Session: session}, nil)
		return err == nil && held
	}, time.Minute, time.Millisecond)
	return session
}

func TestConformance(t *testing.T) {
	t.Parallel()
	for name, validates := range map[string]bool{"any key": false, "validated keys": true} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			conformance.Ledger(t, func(t *testing.T) conformance.LedgerBackend {
				t.Helper()
				p := newPlace(t, shared(t))
				p.way.validates.Store(validates)
				return conformance.LedgerBackend{
					Open: func(*testing.T) ledger.Store { return p.open() },
					Term: func(*testing.T) string { return p.term() },
				}
			})
		})
	}
}

func TestLoad_WhoeverDoesNotLeadReadsNothing(t *testing.T) {
	t.Parallel()
	p := newPlace(t, shared(t))
	_, _, err := p.open().Load(t.Context(), "nobody")
	require.ErrorIs(t, err, ledger.ErrDeposed)
	p.term()
	_, _, err = p.open().Load(t.Context(), "nobody")
	require.ErrorIs(t, err, ledger.ErrDeposed)
}

// An older snapshot takes back what was written since, and the numbers that were given out may stand anywhere.
func TestLoad_NumbersGoOnAfterAnOlderSnapshotIsRestored(t *testing.T) {
	t.Parallel()
	consul := engine.StartConsul(t, 1)
	p := newPlace(t, consul)
	s, term := p.open(), p.term()
	_, newest, err := s.Load(t.Context(), term)
	require.NoError(t, err)
	require.NoError(t, s.Append(t.Context(), term, ledger.Entry{
		Number: newest + 1, Writes: map[string][]byte{"a": []byte("kept")},
	}))
	saved, _, err := p.client.Snapshot().Save(nil)
	require.NoError(t, err)
	defer saved.Close()
	snapshot, err := io.ReadAll(saved)
	require.NoError(t, err)
	last := newest + 1
	for range 200 {
		last++
		require.NoError(t, s.Append(t.Context(), term, ledger.Entry{
			Number: last, Writes: map[string][]byte{"a": []byte("lost")},
		}))
	}
	require.NoError(t, s.VerifyHead(t.Context()))
	require.NoError(t, p.client.Snapshot().Restore(nil, bytes.NewReader(snapshot)))
	require.ErrorIs(t, s.VerifyHead(t.Context()), ledger.ErrDeposed)
	require.ErrorIs(t, s.Append(t.Context(), term, ledger.Entry{Number: last + 1, Writes: map[string][]byte{"a": nil}}),
		ledger.ErrDeposed)
	fresh := *p
	fresh.client = newPlace(t, engine.StartConsul(t, 1)).client
	require.NoError(t, fresh.client.Snapshot().Restore(nil, bytes.NewReader(snapshot)))
	for where, at := range map[string]*place{"in place": p, "in a new cluster": &fresh} {
		found, newest, err := at.open().Load(t.Context(), term) // the session is in the snapshot
		require.NoError(t, err, where)
		assert.Equal(t, map[string][]byte{"a": []byte("kept")}, found, where)
		assert.Greater(t, newest, last, where)
	}
}

func TestLoadReportsATokenThatMayNotWrite(t *testing.T) {
	t.Parallel()
	p := newPlace(t, shared(t))
	term := p.term()
	policy, _, err := p.client.ACL().PolicyCreate(&api.ACLPolicy{
		Name: term, Rules: fmt.Sprintf(`key_prefix %q { policy = "read" }`, p.prefix),
	}, nil)
	require.NoError(t, err)
	token, _, err := p.client.ACL().TokenCreate(&api.ACLToken{Policies: []*api.ACLLink{{ID: policy.ID}}}, nil)
	require.NoError(t, err)
	p.client, err = api.NewClient(&api.Config{
		Address: shared(t).Addr(1), Token: token.SecretID,
		Transport: p.way.Transport,
	})
	require.NoError(t, err)
	l := ledger.New(ledger.Options{Store: p.open()})
	_, err = l.Begin(t.Context(), term)
	require.ErrorIs(t, err, ledger.ErrUnavailable)
	assert.ErrorContains(t, l.StoreOutage().Reason, "needs write access")
}

func TestTransactTakesConsulsLimitsForFinal(t *testing.T) {
	t.Parallel()
	s := newPlace(t, shared(t)).open()
	for n, size := range map[int]int{129: 1, 1: 600 << 10} {
		op := &api.TxnOp{KV: &api.KVTxnOp{Verb: api.KVSet, Key: "large", Value: make([]byte, size)}}
		require.Eventually(t, func() bool { // Consul may close the connection before the body is sent
			_, err := s.transact(t.Context(), slices.Repeat(api.TxnOps{op}, n))
			return errors.Is(err, ledger.ErrTooLarge)
		}, time.Minute, time.Millisecond)
	}
}

func TestTransactNamesNamespaceAndPartitionInEachOperation(t *testing.T) {
	t.Parallel()
	s, op := newPlace(t, shared(t)).open(), &api.KVTxnOp{Verb: api.KVSet, Key: "a"}
	s.opts.Namespace, s.opts.Partition = "team", "eu"
	_, _ = s.transact(t.Context(), api.TxnOps{{KV: op}}) // only Consul Enterprise has them
	assert.Equal(t, "team/eu", op.Namespace+"/"+op.Partition)
}

func TestAppend_AnEntryIsWrittenOnceThoughItsAnswerIsLostOrConsulDies(t *testing.T) {
	t.Parallel()
	consul := engine.StartConsul(t, 1)
	p := newPlace(t, consul)
	s, term := p.open(), p.term()
	_, newest, err := s.Load(t.Context(), term)
	require.NoError(t, err)
	first := ledger.Entry{Number: newest + 1, Writes: map[string][]byte{"a": []byte("1")}}
	p.way.lose.Store(true)
	require.ErrorIs(t, s.Append(t.Context(), term, first), ledger.ErrUnavailable)
	p.way.lose.Store(false)
	require.NoError(t, s.Append(t.Context(), term, first))

	second := ledger.Entry{Number: newest + 2, Writes: map[string][]byte{"a": []byte("2")}}
	consul.Kill(1)
	require.ErrorIs(t, s.Append(t.Context(), term, second), ledger.ErrUnavailable)
	consul.Start(1)
	require.Eventually(t, func() bool { return s.Append(t.Context(), term, second) == nil }, time.Minute,
		10*time.Millisecond)
}

func TestLoad_AStoreOfAnEarlierFormatIsRefusedAndLeftAsItIs(t *testing.T) {
	t.Parallel()
	p := newPlace(t, shared(t))
	_, err := p.client.KV().Put(&api.KVPair{Key: p.prefix + "peer/default/a", Value: []byte("{}")}, nil)
	require.NoError(t, err)
	_, _, err = p.open().Load(t.Context(), p.term())
	require.ErrorIs(t, err, ledger.ErrCorrupt)
	require.ErrorContains(t, err, "delete "+p.prefix)
	kept, _, err := p.client.KV().Get(p.prefix+"peer/default/a", nil)
	require.NoError(t, err)
	require.NotNil(t, kept)
}
