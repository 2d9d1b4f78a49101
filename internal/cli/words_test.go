package cli

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/client/rest"
)

func TestWorkerWord_IsWhatFilterByStatusTakes(t *testing.T) {
	failed := &rest.ShutdownNotification{Intent: "health_failure"}
	workers := map[string]*rest.Peer{
		"stale":   {Status: rest.PeerStatusStale},
		"stopped": {Status: rest.PeerStatusTerminated, Shutdown: &rest.ShutdownNotification{Intent: "preemption"}},
		"crashed": {Status: rest.PeerStatusTerminated, Shutdown: failed},
	}
	for word, p := range workers {
		assert.Equal(t, word, workerWord(p))
		statuses, isWanted := filterByStatus([]string{word})
		assert.Equal(t, []string{string(p.Status)}, statuses)
		assert.True(t, isWanted(p), word)
	}
	_, isStopped := filterByStatus([]string{"stopped"})
	assert.False(t, isStopped(workers["crashed"]))
	_, isTerminated := filterByStatus([]string{"terminated"})
	assert.True(t, isTerminated(workers["crashed"]) && isTerminated(workers["stopped"]))
}

func TestInAnyOf_TakesTheTablesWordsAndTheAPIsValues(t *testing.T) {
	waiting := &rest.Placement{State: new("waiting"), Condition: rest.ConditionUnserved}
	for word, want := range map[string]bool{
		"without-a-worker": true, "Without a worker": true, "waiting": true, "unserved": true,
		"running": false, "handing-over": false, "served": false,
	} {
		matches, err := inAnyOf([]string{word})
		require.NoError(t, err)
		assert.Equal(t, want, matches(waiting), word)
	}
	_, err := inAnyOf([]string{"broken"})
	assert.ErrorContains(t, err, `"broken" is none of running, handing-over`)
}
