package cluster

import (
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/coordsvc/coordsvc/internal/model"
)

func statusOf(identity, run string) Status {
	return Status{Identity: identity, Run: run, URL: "http://" + run, SentAt: time.Now()}
}

func names(views []model.ReplicaView) (list []string) {
	for _, v := range views {
		list = append(list, v.Identity)
	}
	return list
}

func TestReceive_WhoTellsOfItselfIsListedUntilItFallsSilent(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRegistry(statusOf("b", "1"), slog.New(slog.DiscardHandler))
		assert.Equal(t, 2, r.receive(statusOf("a", "2")).Replicas)
		assert.Equal(t, 3, r.receive(statusOf("c", "3")).Replicas)
		assert.Equal(t, []string{"a", "b", "c"}, names(r.Views()))
		assert.Equal(t, 3, r.Count())
		time.Sleep(replicaTimeout)
		r.receive(statusOf("c", "3"))
		time.Sleep(time.Second)
		assert.Equal(t, []string{"b", "c"}, names(r.Views()))
		r.reset()
		assert.Equal(t, []string{"b"}, names(r.Views()))
	})
}

func TestHasTwin_ATwinIsToldToBoth(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		leader, standby := newRegistry(statusOf("a", "1"), slog.New(slog.DiscardHandler)),
			newRegistry(statusOf("a", "2"), slog.New(slog.DiscardHandler))
		standby.recordReply(leader.receive(statusOf("a", "2")))
		assert.True(t, leader.HasTwin())
		assert.True(t, standby.HasTwin())
		assert.Nil(t, leader.receive(statusOf("b", "3")).Twin)
		assert.NotNil(t, leader.receive(statusOf("b", "4")).Twin, "two others may have one name as well")
		time.Sleep(replicaTimeout + 1)
		assert.False(t, leader.HasTwin())
		assert.False(t, standby.HasTwin())
	})
}
