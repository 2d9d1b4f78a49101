//go:build e2e && engines

package e2e

import (
	"testing"

	"github.com/coordsvc/coordsvc/test/engine"
)

func onPostgres(t *testing.T, args ...string) *restorable {
	t.Helper()
	db := engine.StartPostgres(t, 1)
	s := startCluster(t, db.URL(db.Addr(1)), 1, args...).replicas[0]
	return &restorable{s, func() func() { return db.BackUp(t) }}
}

func TestAfterARestoreOfPostgresFormerOwnersAndLeadersStartWithHigherTokens(t *testing.T) {
	t.Parallel()
	checkTokensAfterARestore(t, onPostgres)
}
