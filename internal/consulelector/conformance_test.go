//go:build engines

package consulelector

import (
	"context"
	"fmt"
	"sync/atomic"
	"testing"
	"time"

	"github.com/hashicorp/consul/api"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/elector"
	"github.com/coordsvc/coordsvc/internal/ports"
	"github.com/coordsvc/coordsvc/test/conformance"
	"github.com/coordsvc/coordsvc/test/engine"
)

// clientOf is a client of the Consul that tests share, with connections of its own.
func clientOf(t *testing.T) *api.Client {
	t.Helper()
	c := engine.SharedConsul(t)
	return clientAt(t, c.Addr(1), c.Token())
}

// keyOf is a key that no other test uses.
func keyOf(t *testing.T) string {
	return fmt.Sprintf("test/%x/%d/leader", t.Name(), time.Now().UnixNano())
}

// counter counts epochs of one key.
func counter() ports.EpochSource {
	var last atomic.Uint64
	return func(context.Context, string) (uint64, error) { return last.Add(1), nil }
}

func open(t *testing.T, options Options) *Elector {
	t.Helper()
	e, err := New(options)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = e.Release(context.WithoutCancel(t.Context())) })
	return e
}

// seize gives the key to a new session, also if it is held. That causes no lock-delay.
func seize(t *testing.T, client *api.Client, key string) (free func()) {
	t.Helper()
	session, _, err := client.Session().CreateNoChecks(nil, nil)
	require.NoError(t, err)
	done, response, _, err := client.Txn().Txn(api.TxnOps{
		{KV: &api.KVTxnOp{Verb: api.KVDelete, Key: key}},
		{KV: &api.KVTxnOp{Verb: api.KVLock, Key: key, Session: session, Value: []byte("{}")}},
	}, nil)
	require.NoError(t, err)
	require.True(t, done, response.Errors)
	admin := &lock{options: Options{Client: client, Key: key}}
	return func() { require.NoError(t, admin.Free(t.Context(), session, elector.Holder{})) }
}

func TestElectorConformance(t *testing.T) {
	conformance.Elector(t, func(t *testing.T) conformance.ElectorBackend {
		client, key, epochs := clientOf(t), keyOf(t), counter()
		return conformance.ElectorBackend{
			New: func(t *testing.T, identity string, epoch ports.EpochSource) conformance.Candidate {
				if epoch == nil {
					epoch = epochs
				}
				return open(t, Options{ // a slow Consul must end no term
					Client: client, Key: key, Identity: identity, Epoch: epoch, RequestTimeout: testTimeout,
					SessionTTL: 5 * time.Minute, TrustWindow: 59 * time.Second, LockDelay: time.Minute,
				})
			},
			Seize:  func(t *testing.T, _ conformance.Candidate) func() { return seize(t, client, key) },
			Within: testTimeout,
			Rounds: 10,
		}
	})
}
