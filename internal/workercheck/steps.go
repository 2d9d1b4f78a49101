package workercheck

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"time"
)

const (
	startWithin, drainWithin = 30 * time.Second, time.Minute
	// During an outage a worker may send mostRetries heartbeats.
	outage, mostRetries = 2 * time.Second, 50
)

type step struct {
	name string
	run  func(context.Context) error
}

func (c *check) steps() []step {
	return []step{
		{"start", c.start},
		{"lost answer", c.lostAnswer},
		{"outage", c.outage},
		{"drain", c.drain},
		{"restart", c.restart},
		{"loss", c.loss},
	}
}

func answered(m *message) bool { return !m.shutdown && m.status != 0 }

func (c *check) start(ctx context.Context) error {
	if err := c.launch(ctx); err != nil {
		return err
	}
	if c.first.Incarnation == "" {
		return errors.New("the heartbeat has no incarnation; send a value that is new for each start")
	}
	if c.first.CanServe != nil {
		if _, err := c.awaitPhase(ctx, "", "serving", startWithin); err != nil {
			return fmt.Errorf("it did not report what it was given in subscriptions, with the list's revision in follows: %w",
				err)
		}
	}
	return nil
}

// awaitPhase waits until a placed subscription ("" for any) is in a phase, and returns its name.
func (c *check) awaitPhase(ctx context.Context, sub, phase string, within time.Duration) (name string, err error) {
	path := "/v1/workloads/" + url.PathEscape(c.first.Group) + "/subscriptions?limit=1000"
	err = c.await(ctx, within, func() bool {
		for _, x := range c.call(ctx, http.MethodGet, path, nil).Items {
			name = x.Subscription
			if x.Phase == phase && (sub == "" || sub == name) {
				return true
			}
		}
		return false
	})
	return name, err
}

func (c *check) lostAnswer(ctx context.Context) error {
	began := time.Now()
	c.proxy.set(loseAnswer, nil)
	lost, err := c.awaitMessage(ctx, began, Timeout, func(m *message) bool { return m.fault == loseAnswer })
	if err != nil {
		return fmt.Errorf("no further heartbeat arrived: %w. Send one every next_heartbeat_seconds", err)
	}
	if _, err := c.awaitMessage(ctx, lost.at, Timeout, func(m *message) bool { return !m.shutdown }); err != nil {
		return fmt.Errorf("no heartbeat followed one without an answer: %w. Give each request a timeout of 2 s, "+
			"and send one every next_heartbeat_seconds", err)
	}
	return nil
}

func (c *check) outage(ctx context.Context) error {
	began := time.Now()
	c.proxy.set(unavailable, nil)
	refused, err := c.awaitMessage(ctx, began, Timeout, func(m *message) bool { return m.fault == unavailable })
	if err != nil {
		return fmt.Errorf("no heartbeat arrived: %w", err)
	}
	if err := c.await(ctx, 2*outage, func() bool { return time.Since(refused.at) > outage }); err != nil {
		return fmt.Errorf("%w after an answer of 503. Keep working, and retry", err)
	}
	c.proxy.set(noFault, nil)
	if n := len(c.proxy.since(refused.at)); n > mostRetries {
		return fmt.Errorf("it sent %d heartbeats in %s of 503. Wait longer after each failure", n, outage)
	}
	back, err := c.awaitMessage(ctx, refused.at, Timeout, answered)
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

func (c *check) restart(ctx context.Context) error {
	before := c.first.Incarnation
	if err := c.launch(ctx); err != nil {
		return err
	}
	if c.first.Incarnation == before {
		return fmt.Errorf("the incarnation is %q again. Send a value that is new for each start", before)
	}
	return nil
}

func (c *check) loss(ctx context.Context) error {
	if c.first.CanServe != nil {
		return c.revocation(ctx)
	}
	serves := func(m *message) bool { return len(m.Subscriptions) > 0 }
	m, err := c.awaitMessage(ctx, c.first.at.Add(-1), Timeout, serves)
	if err != nil {
		return skipError("it reports no subscription")
	}
	sub := m.Subscriptions[0]
	group := c.first.Group
	rival := func(subs ...string) {
		c.call(ctx, http.MethodPost, "/v1/heartbeats",
			map[string]any{"group": group, "instance_id": "worker-check", "subscriptions": subs})
	}
	c.proxy.set(unavailable, nil)
	if err := c.await(ctx, 3*Timeout, func() bool {
		rival()
		return c.call(ctx, http.MethodPost, "/v1/claims",
			map[string]any{"group": group, "instance_id": "worker-check", "subscription": sub}).Ready
	}); err != nil {
		return fmt.Errorf("another worker could not take %q over during an outage: %w", sub, err)
	}
	rival(sub)
	began := time.Now()
	c.proxy.set(noFault, nil)
	if err := c.await(ctx, 2*Timeout, func() bool {
		rival(sub)
		_, stopped := c.find(began, func(m *message) bool { return m.shutdown || !m.runs(sub) })
		return stopped
	}); errors.Is(err, errEnded) {
		return fmt.Errorf("%w without a notification when it lost %q. Stop only that subscription, or drain", err, sub)
	} else if err != nil {
		return fmt.Errorf("it still reports %q, which the answers list under lost: %w", sub, err)
	}
	return nil
}

// revocation takes a subscription off the list, and then repeats an answer from before.
func (c *check) revocation(ctx context.Context) error {
	sub, err := c.awaitPhase(ctx, "", "serving", startWithin)
	if err != nil {
		return fmt.Errorf("it serves nothing: %w", err)
	}
	old, err := c.awaitMessage(ctx, c.first.at, Timeout, func(m *message) bool { return answered(m) && m.runs(sub) })
	if err != nil {
		return fmt.Errorf("no heartbeat arrived: %w", err)
	}
	c.call(ctx, http.MethodPost, "/v1/workloads/"+url.PathEscape(c.first.Group)+"/subscriptions/"+url.PathEscape(sub)+
		"/pause", map[string]any{"reason": "worker-check"})
	if _, err := c.awaitPhase(ctx, sub, "free", drainWithin); err != nil {
		return fmt.Errorf("it did not stop %q, which serve no longer lists, or did not raise follows: %w", sub, err)
	}
	began := time.Now()
	c.proxy.set(repeatAnswer, old.answer)
	repeated, err := c.awaitMessage(ctx, began, Timeout, func(m *message) bool { return m.fault == repeatAnswer })
	if err == nil {
		_, err = c.awaitMessage(ctx, repeated.at, Timeout, answered)
	}
	if err != nil {
		return fmt.Errorf("no heartbeat arrived: %w", err)
	}
	if _, again := c.find(repeated.at, func(m *message) bool { return m.runs(sub) }); again {
		return fmt.Errorf("it started %q from a late answer. Ignore a list whose revision is below follows", sub)
	}
	return nil
}
