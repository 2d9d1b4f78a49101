package state

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/coordsvc/coordsvc/internal/model"
)

func TestTables_EachSaysWhetherItsTimesMove(t *testing.T) {
	t.Parallel()
	s := New()
	for _, table := range s.tables() {
		assert.Contains(t, []clockStep{timesMove, timesStay}, table.onStep, table.Family())
	}
}

func TestShifted_MovesTheServicesTimesInACopy(t *testing.T) {
	t.Parallel()
	sent := time.Unix(5000, 0)
	peerAt := func(at time.Time) *Peer {
		return &Peer{
			ID: "a", Since: at, RestartStamp: sent, RecoveryTimes: []time.Time{at},
			Drain:   &Drain{Deadline: at, InitiatedAt: sent, ExpectedCompletionAt: sent},
			Episode: &Episode{Orphans: []Orphan{{Subscription: "orders", OpenedAt: at}}},
		}
	}
	stored := peerAt(sent)
	assert.Equal(t, peerAt(sent.Add(-time.Hour)), shifted(stored, stored, -time.Hour))
	assert.Equal(t, peerAt(sent), stored)
}

func TestShifts_LeaveHistoryAndNewTimesAlone(t *testing.T) {
	t.Parallel()
	before := time.Unix(50_000, 0)
	moved, after := before.Add(-time.Hour), before.Add(time.Second-time.Hour)
	d := &Draft{State: New()}
	d.Open(before)
	d.PutClaim(&Claim{Subscription: "active", State: model.ClaimActive, ClaimedAt: before})
	d.PutClaim(&Claim{Subscription: "ended", State: model.ClaimExpired, ClaimedAt: before})
	d.PutSilence(&Silence{ID: "s", Until: before})
	d.PutWebhook(&Webhook{ID: "w", CreatedAt: before, FailingSince: before})
	shifts := d.View().Shifts(-time.Hour)
	d.PutWebhook(&Webhook{ID: "w", CreatedAt: before, FailingSince: before, BrokenSince: after})
	for _, shift := range shifts {
		shift(d)
	}
	assert.Equal(t, moved, d.Claims.Get(Name("", "active")).ClaimedAt)
	assert.Equal(t, before, d.Claims.Get(Name("", "ended")).ClaimedAt)
	assert.Equal(t, before, d.Silences.Get("s").Until)
	assert.Equal(t, &Webhook{ID: "w", CreatedAt: before, FailingSince: moved, BrokenSince: after}, d.Webhooks.Get("w"))
}
