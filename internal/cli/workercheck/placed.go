package workercheck

import (
	"context"
	"fmt"
	"os"
	"regexp"
	"syscall"
	"time"
)

const (
	// slowStopTime is how long a program is asked to take for a slow stop.
	slowStopTime = 3 * time.Second
	// lineLag is how long the reading of a printed line may lag behind a message that the program sent after it.
	lineLag = time.Second
	// cutOffMargin is how long the service waits for a worker that stops by itself.
	cutOffMargin = 2 * time.Second
	// dockerStop is how long Docker and supervisord wait before SIGKILL.
	dockerStop = 10 * time.Second
)

// revoke takes a subscription off the program's list, and waits until the service considers it stopped. It also returns
// a heartbeat from before the change.
func (s *scene) revoke(ctx context.Context) (sub string, before message, err error) {
	group := s.first.Group
	if sub, err = s.awaitPhase(ctx, group, "", "serving", startWithin); err != nil {
		return sub, before, fmt.Errorf("it serves nothing: %w", err)
	}
	before, err = s.awaitMessage(ctx, s.first.at, Timeout,
		func(m *message) bool { return answeredBeat(m) && m.runs(sub) })
	if err != nil {
		return sub, before, fmt.Errorf("no heartbeat arrived: %w", err)
	}
	s.pause(ctx, group, sub)
	if _, err := s.awaitPhase(ctx, group, sub, "free", drainWithin); err != nil {
		return sub, before, fmt.Errorf("it did not stop %q, which serve no longer lists, or did not raise follows: %w", sub, err)
	}
	return sub, before, nil
}

// revocation takes a subscription off the list, and then repeats an earlier response.
func (s *scene) revocation(ctx context.Context) error {
	sub, old, err := s.revoke(ctx)
	if err != nil {
		return err
	}
	s.proxy.edit(func() { s.proxy.repeated = old.response })
	repeated, err := s.injectFault(ctx, repeatResponse, isBeat)
	if err == nil {
		_, err = s.awaitMessage(ctx, repeated.at, Timeout, answeredBeat)
	}
	if err != nil {
		return fmt.Errorf("no heartbeat arrived: %w", err)
	}
	if _, again := s.find(repeated.at, func(m *message) bool { return m.runs(sub) }); again {
		return fmt.Errorf("it started %q from a late answer. Ignore a list whose revision is below follows", sub)
	}
	return nil
}

// checkStoppedBy returns an error if the program's output shows work that ran well after the given time. An empty name
// stands for all work.
func (s *scene) checkStoppedBy(t time.Time, name, event string) error {
	limit := t.Add(lineLag)
	<-time.After(time.Until(limit))
	w, runs := s.process.find(func(w work) bool {
		return (name == "" || w.name == name) && w.started.Before(t) && (w.stopped.IsZero() || w.stopped.After(limit))
	})
	if runs {
		return fmt.Errorf("%q was still running after %s", w.name, event)
	}
	return nil
}

// overruns returns work that was still running at a deadline that has passed.
func (s *scene) overruns(ctx context.Context, deadline time.Time) (work, bool) {
	deadline = deadline.Add(s.Slack)
	_ = s.poll(ctx, time.Until(deadline), func() bool { return !s.works() }) // the next line checks the result
	return s.process.runningAt(deadline)
}

func (s *scene) slowStop(ctx context.Context) error {
	s.stopTakes = slowStopTime
	if err := s.begin(ctx); err != nil {
		return err
	}
	sub, _, err := s.revoke(ctx)
	if err != nil {
		return err
	}
	if err := s.checkStoppedBy(time.Now(), sub, "it had reported the stop. Keep it in pending until it has ended"); err != nil {
		return err
	}
	return s.terminate(ctx)
}

func (s *scene) lastWorker(ctx context.Context) error {
	s.declare(ctx, s.program.beats, "continue")
	if err := s.begin(ctx); err != nil {
		return err
	}
	_ = s.process.cmd.Process.Signal(syscall.SIGTERM) // if it has ended, the story "drain" says so
	if err := s.awaitExit(ctx, dockerStop); err != nil {
		return fmt.Errorf("it did not end after SIGTERM: %w, and docker stop would kill it. Follow the lists in a drain", err)
	}
	return nil
}

func (s *scene) cutOffAndContinue(ctx context.Context) error {
	if err := s.begin(ctx); err != nil {
		return err
	}
	hit, err := s.injectFault(ctx, unavailable, isBeat)
	if err == nil {
		err = s.sleepUntil(ctx, hit.at.Add(s.timeout+time.Second))
	}
	if err != nil {
		return fmt.Errorf("%w during an outage", err)
	}
	if name, stopped := s.stoppedSince(&hit); stopped {
		return fmt.Errorf("it stopped %q during an outage. With when_cut_off: continue, keep working", name)
	}
	if m := s.newest(isBeat); m.held && m.UnansweredSeconds < m.at.Sub(hit.at).Seconds()-(lineLag+s.Slack).Seconds() {
		return fmt.Errorf("it sent unanswered_seconds: %.1f after %.1f s of an outage. Send the time since the last "+
			"heartbeat that was answered", m.UnansweredSeconds, m.at.Sub(hit.at).Seconds())
	}
	return nil
}

func (s *scene) cutOffAndStop(ctx context.Context) error {
	s.declare(ctx, s.program.beats, "stop")
	if err := s.begin(ctx); err != nil {
		return err
	}
	if _, err := s.injectFault(ctx, foreignSuccess, isBeat); err != nil {
		return fmt.Errorf("no heartbeat arrived: %w", err)
	}
	if err := s.sleepUntil(ctx, time.Now().Add(s.timeout/2)); err != nil { // the last responses may still be in transit
		return fmt.Errorf("%w during an outage", err)
	}
	limit := s.newest(answeredBeat).at.Add(s.timeout + cutOffMargin)
	if _, err := s.awaitMessage(ctx, limit, cutOffMargin+2*s.timeout, isBeat); err != nil {
		return fmt.Errorf("no heartbeat arrived during an outage: %w", err)
	}
	w, runs := s.overruns(ctx, limit)
	// The next line checks the result.
	_ = s.await(ctx, 0, func() bool { return len(s.newest(isBeat).Subscriptions) == 0 })
	if m := s.newest(isBeat); runs || len(m.Subscriptions) > 0 {
		return fmt.Errorf("%q still ran when its next owner could start. With when_cut_off: stop, stop everything one "+
			"timeout after you sent the last heartbeat that coordsvc answered", append(m.Subscriptions, w.name)[0])
	}
	s.proxy.set(noFault)
	return s.awaitWork(ctx, &s.program)
}

// sameID starts a second worker under the program's id.
func (s *scene) sameID(ctx context.Context) error {
	s.stopTakes = slowStopTime
	if err := s.begin(ctx); err != nil {
		return err
	}
	old := &s.first
	twin := object{"group": old.Group, "instance_id": old.InstanceID, "incarnation": "twin", "can_serve": old.CanServe}
	beat := func() reply { return s.post(ctx, "/v1/heartbeats", twin) }
	renamed := func() bool {
		beat()
		return s.newest(answeredBeat).InstanceID != old.InstanceID
	}
	if err := s.await(ctx, slowStopTime+2*Timeout, func() bool { return len(beat().Serve) > 0 }); err != nil {
		return fmt.Errorf("its work did not move to a new process with its id: %w. Follow the list, whatever the outcome is", err)
	}
	granted := time.Now()
	// A slow program may have missed the 3 s in which the service expects its next heartbeat. So the slack applies.
	for _, x := range beat().Serve {
		stopped := func() bool {
			beat()
			_, runs := s.process.find(func(w work) bool {
				return w.name == x.Subscription && w.started.Before(granted) && w.stopped.IsZero()
			})
			return !runs
		}
		if s.await(ctx, lineLag, stopped) != nil {
			return fmt.Errorf("%q was still running after a new process with its id got it. Keep sending heartbeats",
				x.Subscription)
		}
	}
	host, _ := os.Hostname()
	if !regexp.MustCompile(`^` + regexp.QuoteMeta(host) + `-\d+$`).MatchString(old.InstanceID) {
		return nil
	}
	if err := s.await(ctx, slowStopTime+Timeout, renamed); err != nil {
		return fmt.Errorf("it kept the id %s, which another process has: %w. Add a random suffix", old.InstanceID, err)
	}
	return nil
}
