package cluster

import (
	"context"
	"log/slog"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/ports"
	"github.com/coordsvc/coordsvc/test/conformance"
)

func TestElectorConformance(t *testing.T) {
	conformance.Elector(t, func(*testing.T) conformance.ElectorBackend {
		var last atomic.Uint64
		return conformance.ElectorBackend{
			New: func(_ *testing.T, identity string, epoch ports.EpochSource) conformance.Candidate {
				if epoch == nil {
					epoch = func(context.Context, string) (uint64, error) { return last.Add(1), nil }
				}
				return NewStandalone(identity, "", epoch, slog.New(slog.DiscardHandler))
			},
			Seize: func(t *testing.T, e conformance.Candidate) func() {
				t.Helper()
				require.NoError(t, e.Release(t.Context()))
				return func() {}
			},
			Alone: true,
		}
	})
}
