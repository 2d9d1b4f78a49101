package amqpbus

import (
	"errors"
	"sync"
)

// presence tells a receiver whether the bus is there: BusUp and BusDown in turn, on edges. It is there while messages
// are consumed and the broker takes new ones: where it blocks publishers, workers cannot be heard, and that is no fault
// of theirs, however well the rest is consumed. The same holds while their heartbeats wait in a backlog.
type presence struct {
	receiver Receiver

	mu sync.Mutex
	// lost is why nothing is consumed, blocked why the broker takes nothing.
	lost    error
	blocked string
	behind  bool
	// tried: there is something to report. reported: the receiver has heard of a first state. up: what it heard last.
	// ended: it hears no more.
	tried, reported, up, ended bool
}

func newPresence(r Receiver) *presence { return &presence{receiver: r, lost: errNotYet} }

// consuming is called before the first message of a connection.
func (p *presence) consuming() {
	p.change(func() {
		p.tried = true
		p.lost = nil
		p.behind = false
	})
}

// gone is called after the last message of a connection, or when there was none.
func (p *presence) gone(reason error) {
	p.change(func() {
		p.tried = true
		p.lost = reason
	})
}

// blocks is told why the broker takes nothing from publishers, "" when it does.
func (p *presence) blocks(reason string) { p.change(func() { p.blocked = reason }) }

// lags is told whether the messages wait too long to be handled.
func (p *presence) lags(behind bool) { p.change(func() { p.behind = behind }) }

var errBacklog = errors.New("heartbeats arrive faster than they are handled")

// end: a stop is no loss.
func (p *presence) end() { p.change(func() { p.ended = true }) }

func (p *presence) change(change func()) {
	p.mu.Lock()
	defer p.mu.Unlock()
	change()
	if !p.tried || p.ended {
		return
	}
	reason := p.lost
	if reason == nil && p.blocked != "" {
		reason = errors.New(blockedReason(p.blocked))
	}
	if reason == nil && p.behind {
		reason = errBacklog
	}
	up := reason == nil
	if p.reported && up == p.up {
		return
	}
	p.reported = true
	p.up = up
	if up {
		p.receiver.BusUp()
	} else {
		p.receiver.BusDown(reason)
	}
}

func blockedReason(reason string) string { return "RabbitMQ blocks publishers: " + reason }
