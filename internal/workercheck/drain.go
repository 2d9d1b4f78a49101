package workercheck

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"syscall"
	"time"
)

// inTransit is how much later than "finished" a heartbeat may arrive that was sent before it.
const inTransit = 250 * time.Millisecond

func (c *check) drain(ctx context.Context) error {
	began := time.Now()
	if err := c.program.Process.Signal(syscall.SIGTERM); err != nil {
		return skipError(errEnded.Error())
	}
	if err := c.await(ctx, drainWithin, func() bool { return false }); !errors.Is(err, errEnded) {
		return fmt.Errorf("it did not end after SIGTERM: %w", err)
	}
	return judgeDrain(&c.first, c.proxy.since(began), began, time.Now())
}

// judgeDrain names the first mistake in the messages between SIGTERM and the end of the program.
func judgeDrain(first *message, messages []message, signalled, ended time.Time) error {
	var announced, finished time.Time
	last := signalled
	for _, m := range messages {
		switch {
		case m.shutdown && (m.InstanceID != first.InstanceID || cmp.Or(m.Group, "default") != first.Group):
			return errors.New("the notification has another instance_id or group than the heartbeats")
		case m.shutdown && m.Incarnation != first.Incarnation:
			return errors.New("the notification has another incarnation than the heartbeats")
		case announced.IsZero() && m.at.Sub(signalled) > Timeout:
			return fmt.Errorf("it sent no notification within %s of SIGTERM. Announce the drain before it", Timeout)
		case m.at.Sub(last) > Timeout:
			return fmt.Errorf("it sent nothing for %s of its drain. Keep sending heartbeats", Timeout)
		case !m.shutdown && !finished.IsZero() && m.at.Sub(finished) > inTransit &&
			len(m.Subscriptions)+len(m.Pending) > 0:
			return errors.New(`it reported work after "finished": true. Send that last`)
		}
		last = m.at
		if m.shutdown {
			announced = m.at
		}
		if m.Finished {
			finished = cmp.Or(finished, m.at)
		}
	}
	switch {
	case announced.IsZero():
		return errors.New("it ended without POST /v1/shutdowns. Handle SIGTERM; a start script must exec the worker")
	case finished.IsZero():
		return errors.New(`it ended without "finished": true, so its successors wait for a timeout`)
	case ended.Sub(finished) > Timeout:
		return fmt.Errorf(`it ran for over %s after "finished": true. Send that when the work has stopped`, Timeout)
	}
	return nil
}
