//go:build e2e && engines

package tour_test

import (
	"testing"

	"github.com/coordsvc/coordsvc/test/engine"
)

func TestPageOfThreeReplicasShowsWhatItsCommandsPrint(t *testing.T) {
	t.Parallel()
	db := engine.StartPostgres(t, 1)
	access := blocks(t, "docs/run/access.md", "sh")
	tokens, certificate := access[0], access[1]
	play(t, "docs/run/replicas.md", tokens+certificate+"echo '"+db.URL(db.Addr(1))+"' >postgres.url")
}
