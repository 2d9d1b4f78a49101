package bus

import (
	"context"
	"strconv"
	"time"

	"golang.org/x/time/rate"

	"github.com/coordsvc/coordsvc/internal/model"
)

// Dispatcher passes one connection's messages to the receiver. It is for messages that the broker does not redeliver.
type Dispatcher struct {
	core     *Core
	receiver Receiver
	lanes    *Lanes
	commits  *ShutdownQueue
}

// NewDispatcher returns a Dispatcher, which delivers heartbeats and assignments only once Run is called. It reports
// backlogs to outages.
func (c *Core) NewDispatcher(r Receiver, outages *Outages) *Dispatcher {
	warnings := &rate.Sometimes{Interval: time.Minute}
	return &Dispatcher{core: c, receiver: r, commits: c.NewShutdownQueue(r), lanes: NewLanes(LaneOptions{
		MaxAge: c.options.HeartbeatTimeout, BacklogAfter: c.options.BacklogAfter, OnBacklog: outages.setBacklog,
		OnDrop: func() { c.Counts.Dropped.Add(1) },
		OnFlood: func(sender string) {
			warnings.Do(func() {
				c.options.Logger.Warn("worker sends heartbeats faster than they are stored; keeping its newest",
					"sender", sender)
			})
		},
	})}
}

// Run delivers messages until ctx ends.
func (l *Dispatcher) Run(ctx context.Context) {
	l.lanes.Run(ctx)
	l.commits.Wait()
}

// Dispatch queues a message on which Open has been called. If the message is rejected, it calls refuse, now or later.
// refuse must not block.
func (l *Dispatcher) Dispatch(ctx context.Context, m *Message, refuse func(reason error)) {
	done := func(err error) {
		if isPoison(err) {
			refuse(err)
		}
	}
	if m.Topic == model.TopicShutdown {
		l.commits.Enqueue(ctx, m, done)
		return
	}
	if l.core.isEcho(m) {
		return
	}
	in, err := l.core.read(m)
	if err != nil {
		l.core.reportInvalid(ctx, l.receiver, m, err)
		refuse(err)
		return
	}
	handle := func() { done(l.core.deliver(ctx, l.receiver, m, in)) }
	if hb := in.heartbeat; hb != nil {
		process := strconv.Quote(hb.Group) + " " + strconv.Quote(hb.InstanceID) + " " + hb.Incarnation
		l.lanes.PushNewest(ctx, hb.InstanceID, process, len(m.Body), handle)
	} else {
		l.lanes.Push(ctx, in.instanceID(), len(m.Body), handle)
	}
}
