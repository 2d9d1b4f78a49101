package workercheck

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"
)

// prepare checks that the program preloads a subscription while another worker drains it. That worker stops only when
// the program reports that it is prepared.
func (s *scene) prepare(ctx context.Context) error {
	offer := s.program.beats
	if prefix, open := s.program.openRange(); open {
		s.addMember(ctx, &s.program, prefix+"check-1")
	}
	owner := object{
		"group":       offer.Group,
		"instance_id": "check-owner",
		"incarnation": "1",
		"can_serve":   offer.CanServe,
		"capacity":    1,
	}
	beat := func() reply { return s.post(ctx, "/v1/heartbeats", owner) }
	var got reply
	for ticks := time.Tick(100 * time.Millisecond); len(got.Serve) == 0; got = beat() {
		<-ticks
		if ctx.Err() != nil {
			return ctx.Err()
		}
	}
	sub := got.Serve[0].Subscription
	owner["subscriptions"] = []string{sub}
	owner["follows"] = got.Revision
	stop := s.keepBeating(ctx, owner)
	defer stop()
	if err := s.launch(ctx, startWithin, answeredBeat); err != nil {
		return err
	}
	s.post(ctx, "/v1/shutdowns", object{
		"group": offer.Group, "instance_id": "check-owner", "incarnation": "1", "intent": "graceful",
		"drain_timeout_seconds": 600,
	})
	if _, err := s.awaitPhase(ctx, offer.Group, sub, "stopping", startWithin); err != nil {
		return fmt.Errorf("it did not list %q in prepared: %w. Load what the answer has in prepare", sub, err)
	}
	if err := s.sleepUntil(ctx, time.Now().Add(lineLag)); err != nil {
		return fmt.Errorf("%w while it waited for its token", err)
	}
	if _, early := s.find(time.Time{}, func(m *message) bool { return m.runs(sub) }); early {
		return fmt.Errorf("it reported %q before it had a token. Keep it out of subscriptions and pending", sub)
	}
	if _, early := s.process.find(func(w work) bool { return w.name == sub }); early {
		return fmt.Errorf("it started %q while the old owner still ran it. Wait until it is in serve", sub)
	}
	if !slices.Contains(s.newest(isBeat).Prepared, sub) {
		return fmt.Errorf("it dropped %q from prepared before it was in serve", sub)
	}
	stop()
	s.post(ctx, "/v1/shutdowns", object{
		"group": offer.Group, "instance_id": "check-owner", "incarnation": "1", "intent": "graceful", "finished": true,
	})
	if _, err := s.awaitPhase(ctx, offer.Group, sub, "serving", startWithin); err != nil {
		return fmt.Errorf("it did not serve %q after it had prepared it: %w", sub, err)
	}
	return nil
}

// keepBeating sends a heartbeat each second, until stop is called.
func (s *scene) keepBeating(ctx context.Context, heartbeat object) (stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	var beating sync.WaitGroup
	s.post(ctx, "/v1/heartbeats", heartbeat)
	beating.Go(func() {
		for ticks := time.Tick(time.Second); ctx.Err() == nil; {
			select {
			case <-ticks:
				s.post(ctx, "/v1/heartbeats", heartbeat)
			case <-ctx.Done():
			}
		}
	})
	return func() {
		cancel()
		beating.Wait()
	}
}
