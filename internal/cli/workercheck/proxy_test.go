package workercheck

import (
	"context"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestAdmit_AReplicaHangsFromItsNextVitalMessageOn(t *testing.T) {
	t.Parallel()
	p := &proxy{open: map[*message]context.CancelFunc{}}
	p.set(hanging)
	for i, step := range []struct {
		kind    kind
		replica int
		want    fault
	}{{otherCall, 0, noFault}, {heartbeat, 1, hanging}, {otherCall, 1, hanging}, {heartbeat, 0, noFault}} {
		got, _ := p.admit(&message{kind: step.kind, replica: step.replica}, func() {})
		assert.Equal(t, step.want, got, "message %d", i)
	}
}
