package bus

import (
	"cmp"
	"errors"
	"sync"
)

// Outages tracks the state of a bus, and calls the receiver's BusUp or BusDown when it changes. The bus is up while
// messages are consumed, workers can publish, and heartbeats have no backlog.
type Outages struct {
	receiver Receiver

	mu sync.Mutex
	// lost is why nothing is consumed, blocked why workers cannot publish, and behind why their heartbeats wait.
	lost, blocked, behind error
	// tried is true once a connection was attempted, and reported once the receiver has been told a state. up is the
	// last reported state. ended stops all reports.
	tried, reported, up, ended bool
}

// outageUpdateReceiver is a Receiver that wants each new error during an outage, because the first is often only an
// EOF.
type outageUpdateReceiver interface{ BusStillDown(reason error) }

// NewOutages returns an Outages that reports nothing until the first attempt to connect has ended.
func NewOutages(r Receiver) *Outages { return &Outages{receiver: r, lost: ErrNotYet} }

// Connected reports that a connection works.
func (o *Outages) Connected() {
	o.updateAndReport(func() {
		o.tried = true
		o.lost = nil
		o.behind = nil
	})
}

// Disconnected reports that a connection has ended, or an attempt has failed.
func (o *Outages) Disconnected(reason error) {
	o.updateAndReport(func() {
		o.tried = true
		o.lost = reason
	})
}

// Blocked reports why the broker blocks publishers, or nil when the block has ended.
func (o *Outages) Blocked(reason error) { o.updateAndReport(func() { o.blocked = reason }) }

// End stops the reports, so that a shutdown is not reported as an outage.
func (o *Outages) End() { o.updateAndReport(func() { o.ended = true }) }

// reportSlowConnect reports an outage if the first attempt to connect is still running.
func (o *Outages) reportSlowConnect() { o.updateAndReport(func() { o.tried = true }) }

var errBacklog = errors.New("heartbeats arrive faster than they are handled")

// setBacklog records whether the messages wait too long to be handled.
func (o *Outages) setBacklog(behind bool) {
	o.updateAndReport(func() {
		o.behind = nil
		if behind {
			o.behind = errBacklog
		}
	})
}

func (o *Outages) updateAndReport(change func()) {
	o.mu.Lock()
	defer o.mu.Unlock()
	change()
	reason := cmp.Or(o.lost, o.blocked, o.behind)
	up := reason == nil
	if !o.tried || o.ended {
		return
	}
	if o.reported && up == o.up {
		if r, follows := o.receiver.(outageUpdateReceiver); follows && !up {
			r.BusStillDown(reason)
		}
		return
	}
	o.reported = true
	o.up = up
	if up {
		o.receiver.BusUp()
	} else {
		o.receiver.BusDown(reason)
	}
}
