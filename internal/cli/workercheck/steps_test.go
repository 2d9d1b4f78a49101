package workercheck

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestLastSave(t *testing.T) {
	t.Parallel()
	running := message{Subscriptions: []string{"s"}}
	last := []save{{Subscription: "s", Sequence: 2, JSON: "7"}}
	for name, c := range map[string]struct {
		sent  []message
		fails bool
	}{
		"pending until it is stored": {[]message{running, {Pending: []string{"s"}, Checkpoints: last}, {}}, false},
		"with the stop":              {[]message{running, {Checkpoints: last}}, true},
		"after the stop":             {[]message{running, {}, {Checkpoints: last}}, true},
	} {
		got, err := lastSave(c.sent, "s")
		assert.Equal(t, "7", got.JSON, name)
		assert.Equal(t, c.fails, err != nil, name)
	}
}
