//go:build e2e && engines

package e2e

import (
	"testing"
	"time"
)

// The same of leaders on a shared store, whose callers ask another replica.
func TestKilledLeadersLoseNothingThatWasAcknowledged(t *testing.T) {
	t.Parallel()
	for name, store := range stores {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			killLeaders(t, (killsOr(t, 4)+1)/2, store(t))
		})
	}
}

func killLeaders(t *testing.T, kills int, store string, args ...string) {
	t.Helper()
	l := newLoad(t)
	l.clustered = true
	c, hook := startCluster(t, store, 3, args...), newReceiver(t)
	hook.register(c.replicas[0], "peer.draining")
	for round := range kills {
		old, began := c.leader(), len(l.facts)
		asked := c.replicas[(old+1)%3]
		l.fresh = map[string]time.Time{}
		l.rush(asked, c.replicas[old], rushTime(l.random, round))
		killed := time.Now()
		c.leader() // on a busy machine, that can take longer than a replica holds a request
		l.verify(asked, l.facts[began:])
		l.verifyPeers(asked, killed)
		if t.Failed() {
			t.Logf("round %d\n%s", round, asked.logged())
			return
		}
		c.replicas[old] = c.start(old)
	}
	s := c.replicas[c.leader()]
	l.verify(s, l.facts)
	l.verifyEvents(s, hook, kills)
}
