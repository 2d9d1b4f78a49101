package state

import (
	"reflect"
	"testing"
	"time"
)

func TestAShiftMovesTheServicesTimesInACopy(t *testing.T) {
	sent := time.Unix(5000, 0)
	peerAt := func(at time.Time) *Peer {
		return &Peer{
			ID: "a", Since: at, RestartStamp: sent, RecoveryTimes: []time.Time{at},
			Drain:   &Drain{Deadline: at, InitiatedAt: sent, ExpectedCompletionAt: sent},
			Episode: &Episode{Orphans: []Orphan{{Subscription: "orders", OpenedAt: at}}},
		}
	}
	stored := peerAt(sent)
	if got := shifted(stored, -time.Hour); !reflect.DeepEqual(got, peerAt(sent.Add(-time.Hour))) {
		t.Errorf("the shifted peer is %+v", got)
	}
	if !reflect.DeepEqual(stored, peerAt(sent)) {
		t.Errorf("the stored peer has changed to %+v", stored)
	}
}
