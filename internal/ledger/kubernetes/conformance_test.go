//go:build engines

package kubernetes

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/elector"
	"github.com/coordsvc/coordsvc/internal/ledger"
	"github.com/coordsvc/coordsvc/internal/ports"
	"github.com/coordsvc/coordsvc/test/conformance"
)

func TestConformanceOfTheLedger(t *testing.T) {
	t.Parallel()
	conformance.Ledger(t, func(t *testing.T) conformance.LedgerBackend {
		t.Helper()
		p := newPlace(t)
		return conformance.LedgerBackend{
			Open: func(*testing.T) ledger.Store { return p.open() },
			Term: func(*testing.T) string { return term(t, p.open()) },
		}
	})
}

func TestConformanceOfTheElector(t *testing.T) {
	t.Parallel()
	conformance.Elector(t, func(t *testing.T) conformance.ElectorBackend {
		t.Helper()
		t.Parallel()
		p := newPlace(t)
		p.lease = 5 * time.Minute // a slow API server must end no term
		epochs, admin := counter(), p.open()
		return conformance.ElectorBackend{
			New: func(_ *testing.T, identity string, epoch ports.EpochSource) conformance.Candidate {
				if epoch == nil {
					epoch = epochs
				}
				e := elector.New(elector.Options{
					Lock: &lease{store: p.open()}, Kind: "kubernetes", Identity: identity, Epoch: epoch,
					RenewEvery: 400 * time.Millisecond, TrustWindow: p.lease / 2, Abstain: elector.DefaultAbstain,
					RequestTimeout: time.Minute,
				})
				t.Cleanup(func() { _ = e.Release(context.WithoutCancel(t.Context())) })
				return e
			},
			Seize: func(t *testing.T, _ conformance.Candidate) func() {
				t.Helper()
				session := term(t, admin)
				held := &lease{store: admin}
				return func() { require.NoError(t, held.Free(t.Context(), session, elector.Holder{})) }
			},
			Within: time.Minute,
			Rounds: 6,
		}
	})
}
