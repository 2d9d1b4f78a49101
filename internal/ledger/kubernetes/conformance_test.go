//go:build engines

package kubernetes

import (
	"context"
	"testing"
	"time"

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
		epochs, admin := counter(), p.open()
		// A slow API server must end no term. Frequent renewals, and the admin's short lease, keep a revocation quick.
		p.lease = 5 * time.Minute
		return conformance.ElectorBackend{
			New: func(_ *testing.T, identity string, epoch ports.EpochSource) conformance.Candidate {
				if epoch == nil {
					epoch = epochs
				}
				e := elector.New(elector.Options{
					Lock: &lease{store: p.open()}, Kind: "kubernetes", Identity: identity, Epoch: epoch,
					RenewEvery: 400 * time.Millisecond, TrustWindow: p.lease / 2, Abstain: elector.DefaultAbstain,
				})
				t.Cleanup(func() { _ = e.Release(context.WithoutCancel(t.Context())) })
				return e
			},
			ForceLose: func(t *testing.T, _ conformance.Candidate) { t.Helper(); term(t, admin) },
			Within:    time.Minute,
			Rounds:    6,
		}
	})
}
