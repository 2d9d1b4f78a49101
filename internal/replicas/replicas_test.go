package replicas

import (
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/coordsvc/coordsvc/internal/model"
)

func word(identity, run string) func() Word {
	return func() Word { return Word{Identity: identity, Run: run, URL: "http://" + run, SaidAt: time.Now()} }
}

func names(views []model.ReplicaView) (list []string) {
	for _, v := range views {
		list = append(list, v.Identity)
	}
	return list
}

func TestWhoTellsOfItselfIsListedUntilItFallsSilent(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := New(word("b", "1"), slog.New(slog.DiscardHandler))
		assert.Equal(t, 2, r.Hear(word("a", "2")()).Replicas)
		assert.Equal(t, 3, r.Hear(word("c", "3")()).Replicas)
		assert.Equal(t, []string{"a", "b", "c"}, names(r.Views()))
		assert.Equal(t, 3, r.Count())
		time.Sleep(forgotten)
		r.Hear(word("c", "3")())
		time.Sleep(time.Second)
		assert.Equal(t, []string{"b", "c"}, names(r.Views()))
		r.Lead()
		assert.Equal(t, []string{"b"}, names(r.Views()))
	})
}

func TestATwinIsToldToBoth(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		leader, standby := New(word("a", "1"), slog.New(slog.DiscardHandler)),
			New(word("a", "2"), slog.New(slog.DiscardHandler))
		standby.Answered(leader.Hear(word("a", "2")()))
		assert.True(t, leader.HasTwin())
		assert.True(t, standby.HasTwin())
		assert.Nil(t, leader.Hear(word("b", "3")()).Twin)
		assert.NotNil(t, leader.Hear(word("b", "4")()).Twin, "two others may have one name as well")
		time.Sleep(forgotten + 1)
		assert.False(t, leader.HasTwin())
		assert.False(t, standby.HasTwin())
	})
}
