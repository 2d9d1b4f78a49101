package workercheck

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
)

func TestStoppedSince_IgnoresAnOlderHeartbeatThatArrivesLate(t *testing.T) {
	t.Parallel()
	serving := &message{Timestamp: "2026-01-01T00:00:01Z", Subscriptions: []string{"s"}, at: time.Now()}
	for timestamp, want := range map[string]bool{
		"2026-01-01T00:00:00.98Z": false, "2026-01-01T00:00:01Z": true, "2026-01-01T00:00:01.02Z": true, "": true,
	} {
		empty := &message{Timestamp: timestamp, kind: heartbeat, at: serving.at.Add(2 * time.Second)}
		s := &scene{process: &process{}, proxy: &proxy{messages: []*message{serving, empty}}}
		_, stopped := s.stoppedSince(serving)
		assert.Equal(t, want, stopped, timestamp)
	}
}
