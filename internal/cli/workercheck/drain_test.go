package workercheck

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
)

func TestJudgeDrain(t *testing.T) {
	t.Parallel()
	signalled := time.Now()
	at := func(second int) time.Time { return signalled.Add(time.Duration(second) * time.Second) }
	beat := func(second int) message {
		return message{Group: "g", InstanceID: "w", Incarnation: "1", Subscriptions: []string{"s"}, at: at(second)}
	}
	notice := func(second int, finished bool, change ...func(*message)) message {
		m := beat(second)
		m.kind, m.Finished = shutdown, finished
		for _, f := range change {
			f(&m)
		}
		return m
	}
	for _, test := range []struct {
		messages []message
		ended    int
		want     string
	}{
		{[]message{notice(0, false), beat(6), notice(12, true)}, 18, ""},
		{[]message{notice(0, true)}, 0, ""},
		{[]message{beat(1)}, 1, "without POST /v1/shutdowns"},
		{[]message{notice(0, false)}, 1, `without "finished"`},
		{[]message{notice(0, true, func(m *message) { m.Group = "" })}, 1, "another instance_id or group"},
		{[]message{notice(0, true, func(m *message) { m.InstanceID = "x" })}, 1, "another instance_id or group"},
		{[]message{notice(0, true, func(m *message) { m.Incarnation = "" })}, 1, "another incarnation"},
		{[]message{beat(4), notice(7, true)}, 7, "no notification within 6s"},
		{[]message{notice(0, false), notice(7, true)}, 7, "Keep sending heartbeats"},
		{[]message{notice(0, true), beat(1)}, 1, "Send that last"},
		{[]message{notice(0, true)}, 7, "when the work has stopped"},
	} {
		err := checkDrain(new(beat(0)), test.messages, signalled, at(test.ended), 0)
		if test.want == "" {
			assert.NoError(t, err)
		} else {
			assert.ErrorContains(t, err, test.want)
		}
	}
}
