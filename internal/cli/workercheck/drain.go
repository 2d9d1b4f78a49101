package workercheck

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/url"
	"syscall"
	"time"
)

// inTransit is how long after the final shutdown notification an earlier heartbeat may still arrive.
const inTransit = 250 * time.Millisecond

func (s *scene) drain(ctx context.Context) error {
	if err := s.begin(ctx); err != nil {
		return err
	}
	// A program may set up its handling of signals after its first heartbeat.
	if err := s.sleepUntil(ctx, s.first.at.Add(Timeout)); err != nil {
		return skipError(err.Error())
	}
	return s.terminate(ctx)
}

// terminate sends SIGTERM, and checks the drain.
func (s *scene) terminate(ctx context.Context) error {
	began := time.Now()
	if err := s.process.cmd.Process.Signal(syscall.SIGTERM); err != nil {
		return skipError(errEnded.Error())
	}
	if err := s.awaitExit(ctx, drainWithin); err != nil {
		return fmt.Errorf("it did not end after SIGTERM: %w", err)
	}
	if err := checkDrain(&s.first, s.peerMessages(began), began, time.Now(), s.Slack); err != nil || !s.program.prints {
		return err
	}
	finished, _ := s.find(began, isFinal)
	return s.checkStoppedBy(finished.at, "", `"finished": true. Send that when the work has stopped`)
}

// A program must retry its final message through an outage of briefOutage. Our client libraries retry for repeatsFor.
const briefOutage, repeatsFor = 5 * time.Second, 8 * time.Second

func (s *scene) stopInOutage(ctx context.Context) error {
	if err := s.begin(ctx); err != nil {
		return err
	}
	s.proxy.set(unavailable)
	began := time.Now()
	if err := s.process.cmd.Process.Signal(syscall.SIGTERM); err != nil {
		return skipError(errEnded.Error())
	}
	_ = s.sleepUntil(ctx, began.Add(briefOutage)) // an early exit is checked below
	s.proxy.set(noFault)
	if err := s.awaitExit(ctx, drainWithin); err != nil {
		return fmt.Errorf("it did not end after SIGTERM: %w", err)
	}
	lived := time.Since(began)
	_, delivered := s.find(began, func(m *message) bool { return isFinal(m) && m.fault == noFault })
	if excused := s.Slack > 0 && lived >= repeatsFor; delivered || excused {
		return nil
	}
	return fmt.Errorf(`its "finished": true was lost in an outage of %s, so its stop counts as a crash. `+
		"Repeat it until %s after SIGTERM", briefOutage, repeatsFor)
}

func isFinal(m *message) bool { return m.kind == shutdown && m.Finished }

func (s *scene) directive(ctx context.Context) error {
	if err := s.begin(ctx); err != nil {
		return err
	}
	asked := time.Now()
	s.post(ctx, "/v1/peers/"+url.PathEscape(s.first.InstanceID)+"/directives?group="+url.QueryEscape(s.first.Group),
		object{"type": "drain"})
	if _, err := s.awaitMessage(ctx, asked, Timeout, func(m *message) bool { return m.kind == shutdown }); err != nil {
		return fmt.Errorf("it did not announce a shutdown: %w. Drain if the answer's directives have one of the type drain", err)
	}
	if _, err := s.awaitMessage(ctx, asked, drainWithin, isFinal); err != nil {
		return fmt.Errorf(`it did not send "finished": true after a request to drain: %w`, err)
	}
	return nil
}

// checkDrain returns the first protocol violation in the messages between SIGTERM and the program's exit.
func checkDrain(first *message, messages []message, signalled, ended time.Time, slack time.Duration) error {
	var announced, finished time.Time
	last := signalled
	for _, m := range messages {
		switch {
		case m.kind == shutdown && (m.InstanceID != first.InstanceID || m.Group != first.Group):
			return errors.New("the notification has another instance_id or group than the heartbeats")
		case m.kind == shutdown && m.Incarnation != first.Incarnation:
			return errors.New("the notification has another incarnation than the heartbeats")
		case announced.IsZero() && m.at.Sub(signalled) > Timeout+slack:
			return fmt.Errorf("it sent no notification within %s of SIGTERM. Announce the drain before it", Timeout)
		case m.at.Sub(last) > Timeout+slack:
			return fmt.Errorf("it sent nothing for %s of its drain. Keep sending heartbeats", Timeout)
		case m.kind == heartbeat && !finished.IsZero() && m.at.Sub(finished) > inTransit+slack &&
			len(m.Subscriptions)+len(m.Pending) > 0:
			return errors.New(`it reported work after "finished": true. Send that last`)
		}
		last = m.at
		if m.kind == shutdown {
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
	case ended.Sub(finished) > Timeout+slack:
		return fmt.Errorf(`it ran for over %s after "finished": true. Send that when the work has stopped`, Timeout)
	}
	return nil
}
