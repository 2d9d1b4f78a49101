package workercheck

import (
	"context"
	"errors"
	"fmt"
	"syscall"
	"time"
)

// maxSuccessionDelay is how soon after a release the next candidate must lead.
const maxSuccessionDelay = time.Second

func isLease(m *message) bool { return m.kind == acquire || m.kind == renew }

func answeredLease(m *message) bool { return isLease(m) && m.status != 0 }

// standby checks that the program waits while a rival leads, even through a proxy's error pages, and takes over when
// the rival releases the election.
func (s *scene) standby(ctx context.Context) error {
	epoch := s.leadAsRival(ctx)
	if err := s.launch(ctx, startWithin, answeredLease); err != nil {
		return err
	}
	if err := s.sleepUntil(ctx, time.Now().Add(observationTime)); err != nil {
		return skipError("it does not wait for another leader")
	}
	s.proxy.set(cut) // ends its waiting request
	s.proxy.set(foreign)
	err := s.sleepUntil(ctx, time.Now().Add(outage))
	s.proxy.set(noFault)
	if err == nil {
		_, err = s.awaitMessage(ctx, time.Now(), max(s.program.lease(), Timeout), answeredLease)
	}
	if err == nil {
		err = s.sleepUntil(ctx, time.Now().Add(maxSuccessionDelay/2))
	}
	if err != nil {
		return fmt.Errorf("%w after a proxy's pages. Treat them as an outage", err)
	}
	if w, runs := s.process.runningAt(time.Now()); runs {
		return fmt.Errorf("it runs %q although another candidate leads", w.name)
	}
	return s.yield(ctx, epoch, "Wait with GET /v1/elections/NAME?wait=&version=")
}

// hangingStandby checks that the program fails over if the replica that it uses hangs while it waits for an election.
func (s *scene) hangingStandby(ctx context.Context) error {
	epoch := s.leadAsRival(ctx)
	if err := s.launchWithList(ctx, answeredLease); err != nil {
		return err
	}
	wait, err := s.awaitMessage(ctx, s.first.at, Timeout, func(m *message) bool { return m.kind == watch })
	if err != nil {
		return skipError("it does not wait for a change of its election")
	}
	if err := s.sleepUntil(ctx, wait.at.Add(maxSuccessionDelay/2)); err != nil {
		return err
	}
	s.proxy.hang(s.newest(answeredLease).replica)
	return s.yield(ctx, epoch, "One of three replicas hung. Wait at two replicas at once")
}

// leadAsRival wins the program's election for a rival candidate, and returns the epoch.
func (s *scene) leadAsRival(ctx context.Context) int64 {
	path := electionPath(s.program.candidacy, "/acquire")
	return s.post(ctx, path, object{"identity": "worker-check", "ttl_seconds": 600}).Epoch
}

// yield releases the rival's term. The program must then lead at once.
func (s *scene) yield(ctx context.Context, epoch int64, advice string) error {
	released := time.Now()
	s.post(ctx, electionPath(s.program.candidacy, "/release"), object{"identity": "worker-check", "epoch": epoch})
	attempt, err := s.awaitMessage(ctx, released, maxSuccessionDelay+lineLag, answeredLease)
	if err != nil || attempt.at.Sub(released) > maxSuccessionDelay+s.Slack {
		return fmt.Errorf("it did not try to lead within %s of a release. %s", maxSuccessionDelay, advice)
	}
	return s.awaitWork(ctx, &s.program)
}

// lostWin drops the response that tells the program that it has won an election.
func (s *scene) lostWin(ctx context.Context) error {
	s.proxy.set(loseWin)
	if err := s.launch(ctx, startWithin, isLease); err != nil {
		return err
	}
	if _, err := s.awaitMessage(ctx, s.first.at, s.program.lease()/2+outage, answeredLease); err != nil {
		return fmt.Errorf("it did not repeat an attempt without an answer: %w. It may have won, so repeat it soon", err)
	}
	return s.awaitWork(ctx, &s.program)
}

func (s *scene) lostLease(ctx context.Context) error {
	if err := s.begin(ctx); err != nil {
		return err
	}
	if _, err := s.injectFault(ctx, foreignSuccess, isLease); err != nil {
		return fmt.Errorf("it did not renew its lease: %w", err)
	}
	expiry := s.newest(answeredLease).at.Add(s.program.lease())
	ended := s.sleepUntil(ctx, expiry)
	if w, runs := s.overruns(ctx, expiry); runs && ended == nil {
		return fmt.Errorf("%q still ran when its lease ended. Count the lease from the last request that coordsvc answered", w.name)
	}
	if errors.Is(ended, errEnded) { // a program may leave its restart to a supervisor
		return nil
	}
	s.proxy.set(noFault)
	return s.awaitWork(ctx, &s.program)
}

// deafLeader lets the program's renewals arrive, and drops their responses.
func (s *scene) deafLeader(ctx context.Context) error {
	if err := s.begin(ctx); err != nil {
		return err
	}
	epoch := s.election(ctx, s.program.candidacy).Epoch
	s.proxy.set(deaf)
	ended := func() bool {
		now := s.election(ctx, s.program.candidacy)
		return now.State != "held" || now.Epoch != epoch
	}
	if err := s.await(ctx, s.program.lease()+Timeout, ended); err != nil {
		return fmt.Errorf("its renewals kept the term alive, although no answer came: %w. Release a term that has run out", err)
	}
	return nil
}

func (s *scene) slowLeader(ctx context.Context) error {
	s.stopTakes = (s.program.lease()/3 + slowStopTime).Truncate(time.Second)
	if err := s.begin(ctx); err != nil {
		return err
	}
	signalled := time.Now()
	_ = s.process.cmd.Process.Signal(syscall.SIGTERM) // if it has ended, it has released nothing
	if err := s.awaitExit(ctx, drainWithin); err != nil {
		return fmt.Errorf("it did not end after SIGTERM: %w", err)
	}
	released, found := s.find(signalled, func(m *message) bool { return m.kind == release })
	if !found {
		return errors.New("it ended without a release, so the next leader waits for the lease")
	}
	if err := s.checkStoppedBy(released.at, "", "the release. Release when the work has ended"); err != nil {
		return err
	}
	if gap := released.at.Sub(s.newest(answeredLease).at); gap > s.program.lease()/3+time.Second+s.Slack {
		return fmt.Errorf("it did not renew its lease for %s while it stopped. Renew until the work has ended", gap.Round(time.Second))
	}
	return nil
}
