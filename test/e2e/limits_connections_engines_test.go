//go:build e2e && engines && linux

package e2e

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestAWorkerThatCannotGetInToAStandbyDoesNotTurnStale(t *testing.T) {
	t.Parallel()
	c := startCluster(t, postgresURL(t), 2, "--heartbeat-timeout", "4s")
	leader := c.leader()
	keepOut(t, c.replicas[1-leader].crowd())
	assert.Contains(t, c.replicas[leader].logged(), "a standby is refusing callers")
}
