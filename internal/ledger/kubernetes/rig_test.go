//go:build engines

package kubernetes

import (
	"context"
	"crypto/rand"
	"errors"
	"net/http"
	"os"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/elector"
	"github.com/coordsvc/coordsvc/internal/ledger"
	"github.com/coordsvc/coordsvc/internal/ports"
	"github.com/coordsvc/coordsvc/internal/transport/kube"
	"github.com/coordsvc/coordsvc/test/engine"
)

func TestMain(m *testing.M) { os.Exit(engine.Main{M: m}.Run()) }

// place is a namespace in which the replicas of one test have the shipped Role.
type place struct {
	*engine.Kubernetes

	t                                   *testing.T
	url, namespace, accountDir, cluster string
	lease, silenceLimit                 time.Duration
}

func newPlace(t *testing.T) *place {
	t.Helper()
	server := engine.SharedKubernetes(t)
	p := &place{
		Kubernetes: server, t: t, url: server.URL(), cluster: "team.test", lease: 2 * time.Second,
		silenceLimit: time.Minute,
	}
	p.namespace, p.accountDir = server.Namespace(t)
	return p
}

func (p *place) open() *Store {
	p.t.Helper()
	api, err := kube.Open(p.url, p.accountDir, p.silenceLimit)
	require.NoError(p.t, err)
	s := New(Options{API: api, Namespace: p.namespace, Cluster: p.cluster, Lease: p.lease})
	p.t.Cleanup(func() { _ = s.Close() })
	return s
}

// admin changes one of the store's objects behind its back.
func (p *place) admin(method string, c collection, suffix string, body engine.Object) engine.Object {
	p.t.Helper()
	return p.Call(p.t, method, c.path+"/"+c.name(suffix), body)
}

func (p *place) secrets(s *Store) []any {
	p.t.Helper()
	items, _ := p.Call(p.t, http.MethodGet, s.secrets.path, nil)["items"].([]any)
	return items
}

// seize gives the Lease to a new session, also if it is held.
func seize(ctx context.Context, s *Store) (session string, err error) {
	session = rand.Text()
	for {
		held, err := s.readLease(ctx)
		if err == nil {
			err = s.writeLease(ctx, leaseState{session: session, version: held.version})
		}
		if !errors.Is(err, errOutdated) {
			return session, err
		}
	}
}

func term(t *testing.T, s *Store) string {
	t.Helper()
	session, err := seize(t.Context(), s)
	require.NoError(t, err)
	return session
}

// writer is one term at work.
type writer struct {
	*Store

	t       *testing.T
	session string
	number  uint64
	found   map[string][]byte
}

func lead(t *testing.T, s *Store) *writer {
	t.Helper()
	w := &writer{Store: s, t: t, session: term(t, s)}
	var err error
	w.found, w.number, err = s.Load(t.Context(), w.session)
	require.NoError(t, err)
	return w
}

// write tries the next entry once.
func (w *writer) write(ctx context.Context, key string, value []byte) error {
	err := w.Append(ctx, w.session, ledger.Entry{Number: w.number + 1, Writes: map[string][]byte{key: value}})
	if err == nil {
		w.number++
	}
	return err
}

func counter() ports.EpochSource {
	var last atomic.Uint64
	return func(context.Context, string) (uint64, error) { return last.Add(1), nil }
}

func (p *place) elector(identity string, epoch ports.EpochSource) *elector.Elector {
	e := p.open().Elector(elector.Options{Identity: identity, Epoch: epoch, RequestTimeout: time.Minute})
	p.t.Cleanup(func() { _ = e.Release(context.WithoutCancel(p.t.Context())) })
	return e
}
