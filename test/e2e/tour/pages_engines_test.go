//go:build e2e && engines

package tour_test

import (
	"context"
	"os"
	"os/exec"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/coordsvc/coordsvc/test/engine"
	"github.com/coordsvc/coordsvc/test/program"
)

func TestPageOfThreeReplicasShowsWhatItsCommandsPrint(t *testing.T) {
	t.Parallel()
	db := engine.StartPostgres(t, 1)
	access := blocks(t, "docs/run/access.md", "sh")
	tokens, certificate := access[0], access[1]
	play(t, "docs/run/replicas.md", tokens+certificate+"echo '"+db.URL(db.Addr(1))+"' >postgres.url")
}

func TestPageOfHeartbeatsEndsOnConsulAndRabbitMQ(t *testing.T) {
	t.Parallel()
	program.Need(t, "amqp-publish")
	services := "SERVICES_DIR=" + t.TempDir()
	t.Cleanup(func() { // the terminal's end kills the script that would stop them
		down := exec.CommandContext(context.WithoutCancel(t.Context()), program.Path(t, "scripts/services"), "down")
		down.Env = append(os.Environ(), services)
		out, err := down.CombinedOutput()
		assert.NoError(t, err, "%s", out)
	})
	playScenes(t, "docs/run/consul-and-rabbitmq.md", "export '"+services+"'\ncat >worker.sh <<'END'\n"+
		blocks(t, "docs/watch.md", "bash")[0]+"END", needsCluster)
}
