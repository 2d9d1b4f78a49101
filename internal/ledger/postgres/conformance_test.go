//go:build engines

package postgres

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

func TestConformance(t *testing.T) {
	t.Parallel()
	db := shared(t)
	for way, url := range map[string]string{"direct": direct(db), "PgBouncer": db.URL(db.Bouncer(t))} {
		t.Run(way+"/ledger", func(t *testing.T) {
			t.Parallel()
			conformance.Ledger(t, func(t *testing.T) conformance.LedgerBackend {
				t.Helper()
				p := newPlace(t, url)
				return conformance.LedgerBackend{
					Open: func(*testing.T) ledger.Store { return p.open() },
					Term: func(*testing.T) string { return term(t, p.open()) },
				}
			})
		})
		t.Run(way+"/elector", func(t *testing.T) {
			t.Parallel()
			conformance.Elector(t, func(t *testing.T) conformance.ElectorBackend {
				t.Helper()
				return electors(newPlace(t, url))
			})
		})
	}
}

func electors(p *place) conformance.ElectorBackend {
	p.lease = 5 * time.Minute // a slow database must end no term
	epochs, admin := counter(), p.open()
	return conformance.ElectorBackend{
		New: func(t *testing.T, identity string, epoch ports.EpochSource) conformance.Candidate {
			t.Helper()
			if epoch == nil {
				epoch = epochs
			}
			e := elector.New(elector.Options{
				Lock: &lease{db: p.open(), length: p.lease}, Kind: "postgres", Identity: identity, Epoch: epoch,
				RenewEvery: 250 * time.Millisecond, TrustWindow: p.lease / 2, Abstain: elector.DefaultAbstain,
				RequestTimeout: time.Minute,
			})
			t.Cleanup(func() { _ = e.Release(context.WithoutCancel(t.Context())) })
			return e
		},
		Seize: func(t *testing.T, _ conformance.Candidate) func() {
			t.Helper()
			_, err := admin.exec(t.Context(), `UPDATE {leases} SET term = 'revoked' WHERE cluster = $1`, p.cluster)
			require.NoError(t, err)
			return func() { require.NoError(t, (&lease{db: admin}).Free(t.Context(), "revoked", elector.Holder{})) }
		},
		Within: time.Minute,
		Rounds: 10,
	}
}
