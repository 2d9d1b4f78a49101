package bus

import (
	"context"
	"strconv"
	"time"

	"golang.org/x/time/rate"

	"github.com/coordsvc/coordsvc/internal/model"
)

// Live delivers the messages of one connection that the broker will not send again.
type Dispatcher struct {
	core     *Core
	receiver Receiver
	lanes    *Lanes
	commits  *ShutdownQueue
}

// NewLive returns a Live that delivers no heartbeat until Run. It reports backlogs to outages.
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

// Run delivers until ctx ends.
func (l *Dispatcher) Run(ctx context.Context) {
	l.lanes.Run(ctx)
	l.commits.Wait()
}

// Take queues an opened message. If the message is rejected, it calls refuse, now or later, which must not block.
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
