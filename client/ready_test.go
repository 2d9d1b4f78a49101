package client_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/coordsvc/coordsvc/client"
)

func TestReady_FollowsTheAnswersUntilItHasLastedTenMinutes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newNetwork()
		w, _ := n.worker(t, client.Options{}, "a")
		pass(time.Minute)
		assert.False(t, w.Ready(), "no heartbeat was answered")
		for i, step := range []struct {
			failing bool
			lasts   time.Duration
			ready   bool
		}{
			{true, time.Minute, false},
			{false, 9 * time.Minute, true},
			{true, time.Minute, false},
			{false, 11 * time.Minute, true},
			{true, time.Hour, true},
		} {
			n.set("a", serving(func() object { return object{"version_failing": step.failing} }))
			pass(step.lasts)
			assert.Equal(t, step.ready, w.Ready(), "step %d", i)
		}
	})
}
