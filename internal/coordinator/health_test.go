package coordinator

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/ledger"
	"github.com/coordsvc/coordsvc/internal/model"
)

type readOnly struct{ memory }

func (*readOnly) Append(context.Context, string, ledger.Entry) error { return ledger.ErrUnavailable }

type releasing struct {
	alone

	released atomic.Bool
}

func (e *releasing) Release(context.Context) error { e.released.Store(true); return nil }
func (*releasing) CurrentLeader() string           { return "" }

func TestLead_StepsDownOnFailingWritesIfAnotherReplicaExists(t *testing.T) {
	t.Parallel()
	for replicas, want := range map[int]time.Duration{1: time.Minute, 2: stepDownAfter} {
		synctest.Test(t, func(t *testing.T) {
			e, began := &releasing{}, time.Now()
			c := New(Options{
				Store: &readOnly{}, Elector: e,
				Replicas: func() []model.ReplicaView { return make([]model.ReplicaView, replicas) },
			})
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			defer cancel()
			_, err := c.Begin(ctx, "term")
			require.NoError(t, err)
			require.ErrorIs(t, c.Lead(ctx), ledger.ErrInDoubt)
			assert.Equal(t, want, time.Since(began))
			assert.Equal(t, replicas == 2, e.released.Load())
		})
	}
}

func TestHealth_TheStoreIsNotReadyWhileItsEngineIsDown(t *testing.T) {
	t.Parallel()
	c := New(Options{StoreKind: "consul", Elector: &releasing{}, Parts: func() []model.PartHealth {
		return []model.PartHealth{{Name: "elector", Kind: "consul", Reason: "connection refused"}}
	}})
	assert.Equal(t, model.PartHealth{Name: "store", Kind: "consul", Reason: "connection refused"}, c.Health()[0])
}
