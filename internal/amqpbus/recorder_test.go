package amqpbus

import (
	"context"

	"github.com/coordsvc/coordsvc/internal/model"
)

// recorder is a receiver that hands on what it hears, where the test set a channel. refuse, when set, decides about a
// message first.
type recorder struct {
	heartbeats  chan model.Heartbeat
	shutdowns   chan model.Shutdown
	assignments chan model.Assignment
	up          chan struct{}
	down        chan error
	refuse      func(id string) error
}

// newRecorder hands on everything.
func newRecorder() *recorder {
	const room = 10_000
	return &recorder{
		heartbeats: make(chan model.Heartbeat, room), shutdowns: make(chan model.Shutdown, room),
		assignments: make(chan model.Assignment, room), up: make(chan struct{}, room),
		down: make(chan error, room),
	}
}

func (r *recorder) refusal(id string) error {
	if r.refuse == nil {
		return nil
	}
	return r.refuse(id)
}

func (r *recorder) ReceiveHeartbeat(_ context.Context, hb model.Heartbeat) error {
	err := r.refusal(hb.InstanceID)
	if err == nil && r.heartbeats != nil {
		r.heartbeats <- hb
	}
	return err
}

func (r *recorder) ReceiveShutdown(_ context.Context, n model.Shutdown) error {
	err := r.refusal(n.InstanceID)
	if err == nil && r.shutdowns != nil {
		r.shutdowns <- n
	}
	return err
}

func (r *recorder) ReceiveAssignment(_ context.Context, a model.Assignment) error {
	err := r.refusal(a.TargetInstanceID)
	if err == nil && r.assignments != nil {
		r.assignments <- a
	}
	return err
}

func (r *recorder) ReceiveMessageError(context.Context, model.MessageError) {}

func (r *recorder) BusUp() {
	if r.up != nil {
		r.up <- struct{}{}
	}
}

func (r *recorder) BusDown(reason error) {
	if r.down != nil {
		select {
		case r.down <- reason:
		default:
		}
	}
}
