package workercheck

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"time"
)

// These stories inject network faults that are short enough for the program's work to continue.

const (
	// A cut of shortCut must not count as a crash, with the default --disconnect-timeout of 3 s.
	shortCut = 2500 * time.Millisecond
	// A lease or a heartbeat timeout of 15 s must outlast an outage of longOutage.
	longOutage = 9 * time.Second
)

// checkSurvives applies a fault for the given time, and checks that the program then reconnects with all its work.
func (s *scene) checkSurvives(ctx context.Context, f fault, lasts time.Duration) (hit message, err error) {
	var epoch int64
	if s.program.candidacy != nil {
		epoch = s.election(ctx, s.program.candidacy).Epoch
	}
	if hit, err = s.injectFault(ctx, f, (*message).vital); err != nil {
		return hit, fmt.Errorf("no request arrived: %w", err)
	}
	if err := s.sleepUntil(ctx, hit.hit.Add(lasts)); err != nil {
		return hit, err
	}
	s.proxy.set(noFault)
	if err := s.awaitReturn(ctx, time.Now()); err != nil {
		return hit, err
	}
	switch name, stopped := s.stoppedSince(&hit); {
	case s.Slack > 0 && s.hasTimeouts(ctx):
		return hit, s.awaitWork(ctx, &s.program)
	case stopped:
		return hit, fmt.Errorf("it stopped %q", name)
	case s.turnedStale(ctx):
		return hit, errors.New("it turned stale")
	case s.program.candidacy != nil && s.election(ctx, s.program.candidacy).Epoch != epoch:
		return hit, errors.New("it lost its election")
	}
	return hit, nil
}

// hasTimeouts reports whether a slow machine could have ended the program's work: by a lease, by when_cut_off: stop, or
// because it turned stale.
func (s *scene) hasTimeouts(ctx context.Context) bool {
	stops := s.program.placed() && s.call(ctx, http.MethodGet, workloadPath(s.first.Group), nil).WhenCutOff == "stop"
	return stops || s.program.candidacy != nil || s.turnedStale(ctx)
}

// awaitReturn waits until the program's heartbeats and renewals reach the service again.
func (s *scene) awaitReturn(ctx context.Context, after time.Time) error {
	if s.program.beats != nil {
		if _, err := s.awaitMessage(ctx, after, s.timeout, isBeat); err != nil {
			return fmt.Errorf("no heartbeat followed: %w", err)
		}
	}
	if s.program.candidacy != nil {
		if _, err := s.awaitMessage(ctx, after, s.program.lease(), answeredLease); err != nil {
			return fmt.Errorf("no renewal followed: %w", err)
		}
	}
	return s.sleepUntil(ctx, time.Now().Add(lineLag/2)) // wait for the output about work that has just stopped
}

// stoppedSince returns work that the program has stopped since a message, according to its output or its heartbeats.
func (s *scene) stoppedSince(before *message) (name string, stopped bool) {
	if w, found := s.process.find(func(w work) bool { return w.stopped.After(before.at) }); found {
		return w.name, true
	}
	for _, m := range s.proxy.since(before.at) {
		for _, sub := range before.Subscriptions {
			if isBeat(&m) && !m.wasOvertakenBy(before) && !slices.Contains(m.Subscriptions, sub) {
				return sub, true
			}
		}
	}
	return "", false
}

// survivable shortens an outage for a program whose lease is below the default.
func (s *scene) survivable(d time.Duration) time.Duration {
	if lease := s.program.lease(); lease > 0 && lease < defaultTimeout {
		return min(d, lease/3)
	}
	return d
}

func (s *scene) lateResponses(ctx context.Context) error {
	if lease := s.program.lease(); lease > 0 && lease < 4*lateBy {
		return skipError("its lease is too short")
	}
	if s.program.placed() {
		s.declare(ctx, s.program.beats, "stop")
	}
	if err := s.begin(ctx); err != nil {
		return err
	}
	if _, err := s.checkSurvives(ctx, late, s.timeout+time.Second); err != nil {
		return fmt.Errorf("%w when each answer took %s. Use an answer even if a newer request is open", err, lateBy)
	}
	return nil
}

func (s *scene) foreignResponses(ctx context.Context) error {
	const advice = "An answer without a type urn:coordsvc:problem: or without the expected fields is an outage"
	s.proxy.set(foreign)
	if err := s.launch(ctx, startWithin, (*message).vital); err != nil {
		return err
	}
	if err := s.sleepUntil(ctx, time.Now().Add(outage)); err != nil {
		return fmt.Errorf("%w after a proxy's page at its start. %s", err, advice)
	}
	began := time.Now()
	s.proxy.set(noFault)
	if err := s.awaitWork(ctx, &s.program); err != nil {
		return fmt.Errorf("after a proxy's page at its start, %w. %s", err, advice)
	}
	if err := s.awaitReturn(ctx, began); err != nil {
		return fmt.Errorf("after a proxy's page at its start, %w. %s", err, advice)
	}
	hit, err := s.checkSurvives(ctx, foreign, s.survivable(outage))
	if err != nil {
		return fmt.Errorf("%w after a proxy's pages. %s", err, advice)
	}
	if s.program.beats != nil && s.program.beats.held && !s.newest(isBeat).held {
		return errors.New("it no longer holds heartbeats after a proxy's 404. Try /v1/heartbeats/held again each time")
	}
	reuses := func(m *message) bool { return m.connection == hit.connection && m.fault == noFault }
	if _, reused := s.find(hit.at, reuses); reused {
		return errors.New("it kept the connection on which a proxy's page came. Close it, so that the name is resolved again")
	}
	return nil
}

func (s *scene) hangingReplicaAndStop(ctx context.Context) error {
	s.declare(ctx, s.program.beats, "stop")
	return s.hangingReplica(ctx)
}

// launchWithList starts the program with the URLs of three replicas.
func (s *scene) launchWithList(ctx context.Context, is func(*message) bool) error {
	s.replicas = 3
	// A program that does not accept a list uses up this whole timeout, so it is shorter than for other starts.
	if err := s.launch(ctx, startWithin/2+3*s.program.startup, is); err != nil {
		return skipError("it does not start with a comma-separated list of URLs")
	}
	return nil
}

// hangingReplica gives the program three URLs, and checks that it fails over when the one in use hangs.
func (s *scene) hangingReplica(ctx context.Context) error {
	if err := s.launchWithList(ctx, answered); err != nil {
		return err
	}
	if err := s.awaitWork(ctx, &s.program); err != nil {
		return err
	}
	if _, err := s.checkSurvives(ctx, hanging, s.timeout); err != nil {
		return fmt.Errorf("%w while one of three replicas hung. If an answer is overdue, ask the next replica", err)
	}
	return nil
}

func (s *scene) shortCut(ctx context.Context) error {
	if err := s.begin(ctx); err != nil {
		return err
	}
	if _, err := s.checkSurvives(ctx, cut, s.survivable(shortCut)); err != nil {
		return fmt.Errorf("%w after a cut of %s. Retry quickly until disconnect_timeout_seconds is over", err, shortCut)
	}
	return nil
}

func (s *scene) longOutage(ctx context.Context) error {
	if s.program.placed() {
		s.declare(ctx, s.program.beats, "stop")
	}
	if err := s.begin(ctx); err != nil {
		return err
	}
	lasts := s.survivable(longOutage)
	if _, err := s.checkSurvives(ctx, silent, lasts); err != nil {
		return fmt.Errorf("%w after %s without answers. Follow next_heartbeat_seconds, renew a lease after a tenth of "+
			"it, and retry quickly near its end", err, lasts)
	}
	return nil
}
