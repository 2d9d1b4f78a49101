package workercheck

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"
)

// During an outage a worker may send maxRetries heartbeats.
const outage, maxRetries = 2 * time.Second, 50

// observationTime is how long the first story observes a program, to find out which features it uses.
const observationTime = time.Second

func (s *scene) start(ctx context.Context) error {
	began := time.Now()
	if err := s.launch(ctx, startWithin, answered); err != nil {
		return err
	}
	p := &s.program
	p.startup = s.first.at.Sub(began)
	_ = s.poll(ctx, observationTime+p.startup, func() bool { // a candidate need not send heartbeats
		m, found := s.find(began, answeredBeat)
		if found {
			p.beats = &m
		}
		return found
	})
	if err := s.awaitWork(ctx, p); err != nil {
		return err
	}
	// On a busy machine, everything that a program does takes longer.
	p.prints = s.poll(ctx, 4*observationTime+3*p.startup, s.works) == nil
	if m, found := s.find(began, func(m *message) bool { return m.kind == acquire }); found {
		p.candidacy = &m
	}
	if p.beats != nil && p.beats.Incarnation == "" {
		return errors.New("the heartbeat has no incarnation; send a value that is new for each start")
	}
	return nil
}

func isBeat(m *message) bool { return m.kind == heartbeat }

func (s *scene) lostResponse(ctx context.Context) error {
	if err := s.begin(ctx); err != nil {
		return err
	}
	lost, err := s.injectFault(ctx, loseResponse, isBeat)
	if err != nil {
		return fmt.Errorf("no further heartbeat arrived: %w. Send one every next_heartbeat_seconds", err)
	}
	if _, err := s.awaitMessage(ctx, lost.at, Timeout, isBeat); err != nil {
		return fmt.Errorf("no heartbeat followed one without an answer: %w. Give each request a timeout of 2 s, "+
			"and send one every next_heartbeat_seconds", err)
	}
	return nil
}

// injectFault starts a fault in the proxy, and waits until it has affected a matching message.
func (s *scene) injectFault(ctx context.Context, f fault, is func(*message) bool) (message, error) {
	began := time.Now()
	s.proxy.set(f)
	return s.awaitMessage(ctx, time.Time{}, max(s.timeout, s.program.lease()),
		func(m *message) bool { return m.fault == f && m.hit.After(began) && is(m) })
}

func (s *scene) outage(ctx context.Context) error {
	if err := s.begin(ctx); err != nil {
		return err
	}
	refused, err := s.injectFault(ctx, unavailable, isBeat)
	if err != nil {
		return fmt.Errorf("no heartbeat arrived: %w", err)
	}
	if err := s.sleepUntil(ctx, refused.at.Add(outage)); err != nil {
		return fmt.Errorf("%w after an answer of 503. Keep working, and retry", err)
	}
	s.proxy.set(noFault)
	if n := len(s.peerMessages(refused.at)); n > maxRetries {
		return fmt.Errorf("it sent %d heartbeats in %s of 503. Wait longer after each failure", n, outage)
	}
	back, err := s.awaitMessage(ctx, refused.at, Timeout, answeredBeat)
	if err != nil {
		return fmt.Errorf("no heartbeat followed the answers of 503: %w. Retry at least every next_heartbeat_seconds", err)
	}
	for _, sub := range refused.Subscriptions {
		if !slices.Contains(back.Subscriptions, sub) {
			return fmt.Errorf("it stopped %q because of an answer of 503. Only a list or lost takes work away", sub)
		}
	}
	return nil
}

// peerMessages returns the heartbeats and shutdown notifications since an instant.
func (s *scene) peerMessages(since time.Time) []message {
	return slices.DeleteFunc(s.proxy.since(since), func(m message) bool { return m.kind > shutdown })
}

func (s *scene) restart(ctx context.Context) error {
	if err := s.launch(ctx, startWithin, answeredBeat); err != nil {
		return err
	}
	if before := s.program.beats.Incarnation; s.first.Incarnation == before {
		return fmt.Errorf("the incarnation is %q again. Send a value that is new for each start", before)
	}
	return nil
}

func (s *scene) loss(ctx context.Context) error {
	if err := s.begin(ctx); err != nil {
		return err
	}
	if s.program.placed() {
		return s.revocation(ctx)
	}
	m, err := s.awaitMessage(ctx, time.Time{}, Timeout, func(m *message) bool { return len(m.Subscriptions) > 0 })
	if err != nil {
		return skipError("it reports no subscription")
	}
	sub := m.Subscriptions[0]
	rival := func(subs ...string) {
		s.post(ctx, "/v1/heartbeats", object{"group": m.Group, "instance_id": "worker-check", "subscriptions": subs})
	}
	s.proxy.set(unavailable)
	if err := s.await(ctx, 3*Timeout, func() bool {
		rival()
		claim := object{"group": m.Group, "instance_id": "worker-check", "subscription": sub}
		return s.post(ctx, "/v1/claims", claim).Ready
	}); err != nil {
		return fmt.Errorf("another worker could not take %q over during an outage: %w", sub, err)
	}
	rival(sub)
	began := time.Now()
	s.proxy.set(noFault)
	if err := s.await(ctx, 2*Timeout, func() bool {
		rival(sub)
		_, stopped := s.find(began, func(m *message) bool { return m.kind == shutdown || isBeat(m) && !m.runs(sub) })
		return stopped
	}); errors.Is(err, errEnded) {
		return fmt.Errorf("%w without a notification when it lost %q. Stop only that subscription, or drain", err, sub)
	} else if err != nil {
		return fmt.Errorf("it still reports %q, which the answers list under lost: %w", sub, err)
	}
	return nil
}
