package bus

import (
	"context"
	"sync"
)

// Live delivers the messages of one connection that the broker will not send again.
type Live struct {
	core     *Core
	receiver Receiver
	// lanes has heartbeats and assignments. shutdowns is apart, because a notification may be held for seconds.
	lanes, shutdowns *Lanes
}

// NewLive returns a Live that delivers nothing until Run. It reports backlogs to outages.
func (c *Core) NewLive(r Receiver, outages *Outages) *Live {
	options := LaneOptions{
		MaxAge: c.options.HeartbeatTimeout, BacklogAfter: c.options.BacklogAfter, OnBacklog: outages.lags,
		OnDrop: func() { c.Counts.Dropped.Add(1) },
	}
	l := &Live{core: c, receiver: r, lanes: NewLanes(options)}
	options.OnBacklog = func(bool) {}
	l.shutdowns = NewLanes(options)
	return l
}

// Run delivers until ctx ends.
func (l *Live) Run(ctx context.Context) {
	var other sync.WaitGroup
	defer other.Wait()
	other.Go(func() { l.shutdowns.Run(ctx) })
	l.lanes.Run(ctx)
}

// Take queues an opened message. If that is poison, refuse is called, now or later. It must not wait.
func (l *Live) Take(ctx context.Context, m *Message, refuse func(reason error)) {
	if l.core.isEcho(m) {
		return
	}
	in, err := l.core.read(m)
	if err != nil {
		refuse(err)
		return
	}
	lanes, deliver := l.lanes, l.core.hand
	if in.shutdown != nil {
		lanes, deliver = l.shutdowns, l.core.offer
	}
	lanes.Push(ctx, in.instanceID(), len(m.Body), func() {
		if err := deliver(ctx, l.receiver, m, in); isPoison(err) {
			refuse(err)
		}
	})
}
