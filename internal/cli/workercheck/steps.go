package workercheck

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"time"
)

// maxStepPeriod is the longest period of a step that a story waits for.
const maxStepPeriod = 10 * time.Second

// save is a checkpoint in a heartbeat, or in a call for results.
type save struct {
	Subscription string      `json:"subscription"`
	Token        int64       `json:"fencing_token"`
	Sequence     int64       `json:"sequence"`
	JSON         string      `json:"json"`
	StepAge      *float64    `json:"step_age_seconds"`
	Step         *stepReport `json:"step"`
}

func (m *message) saveOf(sub string) (found save) {
	if i := slices.IndexFunc(m.Checkpoints, func(s save) bool { return s.Subscription == sub }); i >= 0 {
		return m.Checkpoints[i]
	}
	return found
}

// beginWork starts the program, and returns a subscription that it serves. periodic is true if that has a schedule.
func (s *scene) beginWork(ctx context.Context) (sub string, periodic bool, err error) {
	if err := s.begin(ctx); err != nil {
		return "", false, err
	}
	if sub, err = s.awaitPhase(ctx, s.first.Group, "", "serving", startWithin); err != nil {
		return "", false, fmt.Errorf("it serves nothing: %w", err)
	}
	// The packages gather their first saves for a moment, so a heartbeat may overtake those.
	_ = s.poll(ctx, 2*time.Second, func() bool { return s.reported(time.Time{}, sub, anyReport) != nil })
	if _, err := s.awaitMessage(ctx, time.Now(), Timeout, isBeat); err != nil {
		return "", false, fmt.Errorf("no heartbeat arrived: %w", err)
	}
	_, periodic = s.find(time.Time{}, func(m *message) bool { return m.saveOf(sub).StepAge != nil })
	return sub, periodic, nil
}

// pauseInWork pauses a subscription in the middle of its work, if the program prints that. It returns after the stop.
func (s *scene) pauseInWork(ctx context.Context) (sub string, err error) {
	s.stopTakes = time.Second
	sub, periodic, err := s.beginWork(ctx)
	if err != nil {
		return "", err
	}
	if periodic {
		_ = s.poll(ctx, maxStepPeriod, func() bool { return len(s.process.starts(sub)) > 0 }) // it may print nothing
	}
	s.pause(ctx, s.first.Group, sub)
	if _, err := s.awaitPhase(ctx, s.first.Group, sub, "free", drainWithin); err != nil {
		return "", fmt.Errorf("it did not stop %q: %w", sub, err)
	}
	return sub, s.sleepUntil(ctx, time.Now().Add(lineLag))
}

// resume resumes a subscription, and waits until the program's output shows that its work has started again.
func (s *scene) resume(ctx context.Context, sub string) error {
	before := len(s.process.starts(sub))
	s.post(ctx, subscriptionPath(s.first.Group, sub)+"/resume", nil)
	if err := s.await(ctx, startWithin, func() bool { return len(s.process.starts(sub)) > before }); err != nil {
		return fmt.Errorf("it did not start %q again: %w", sub, err)
	}
	return nil
}

func (s *scene) askedToStop(ctx context.Context) error {
	sub, err := s.pauseInWork(ctx)
	if err != nil {
		return err
	}
	reasons := s.process.said("asked", sub)
	if len(reasons) == 0 {
		return skipError("it does not print why its work stops")
	}
	if reasons[0] != "paused" {
		return fmt.Errorf("it gave %q as the reason of a pause. Take the reason from the answer's stop", reasons[0])
	}
	const event = "its stop, or was cut short. Let it finish first"
	if err := s.checkStoppedBy(time.Now().Add(-lineLag), sub, event); err != nil {
		return err
	}
	if err := s.resume(ctx, sub); err != nil {
		return err
	}
	s.post(ctx, "/v1/heartbeats", object{
		"group": s.first.Group, "instance_id": s.first.InstanceID, "incarnation": "check-successor",
		"can_serve": s.first.CanServe,
	})
	lost := func() bool { return slices.Contains(s.process.said("asked", sub), "lost") }
	if err := s.await(ctx, Timeout, lost); err != nil {
		return fmt.Errorf("it did not give \"lost\" for what is neither in serve nor in stop: %w", err)
	}
	return nil
}

func (s *scene) checkpoint(ctx context.Context) error {
	sub, err := s.pauseInWork(ctx)
	if err != nil {
		return err
	}
	last, err := lastSave(s.proxy.since(time.Time{}), sub)
	if err != nil {
		return err
	}
	if last.JSON == "" {
		return skipError("it saves no checkpoint")
	}
	before := len(s.process.said("from", sub))
	if before == 0 {
		return nil
	}
	if err := s.resume(ctx, sub); err != nil {
		return err
	}
	if from := s.process.said("from", sub)[before:]; len(from) == 0 || !sameJSON(from[0], last.JSON) {
		return fmt.Errorf("it had saved %s, and started again from %q. Take the grant's checkpoint", last.JSON, from)
	}
	return nil
}

// lastSave returns a subscription's last checkpoint. It fails if the program reported the stop before the service had
// that checkpoint.
func lastSave(all []message, sub string) (last save, _ error) {
	for i := range all {
		if s := all[i].saveOf(sub); s.Sequence > last.Sequence {
			last = s
		}
	}
	ran := false
	for i := range all {
		m := &all[i]
		switch {
		case m.saveOf(sub).Sequence == last.Sequence && (m.runs(sub) || !isBeat(m) || last.Sequence == 0):
			return last, nil
		case ran && isBeat(m) && !m.runs(sub):
			return last, errors.New("it reported a stop before its last checkpoint was stored. Keep it in pending until then")
		}
		ran = ran || m.runs(sub)
	}
	return last, nil
}

func sameJSON(a, b string) bool {
	var x, y any
	return cmp.Or(json.Unmarshal([]byte(a), &x), json.Unmarshal([]byte(b), &y)) == nil && reflect.DeepEqual(x, y)
}

// period restarts a subscription between two steps. The next one must wait for its time.
func (s *scene) period(ctx context.Context) error {
	sub, periodic, err := s.beginWork(ctx)
	if err != nil {
		return err
	}
	if !periodic {
		return skipError("it has no periodic step")
	}
	stepped := func(n int) func() bool {
		return func() bool { return len(s.process.starts(sub)) >= n && !s.works() }
	}
	if s.poll(ctx, 2*maxStepPeriod, stepped(2)) != nil {
		return skipError("it does not print two steps within 20 s")
	}
	starts := s.process.starts(sub)
	usual := starts[len(starts)-1].Sub(starts[len(starts)-2])
	var across time.Duration
	for range 3 { // a step that starts late shortens the next interval, because that step keeps its place
		n := len(s.process.starts(sub))
		s.post(ctx, workloadPath(s.first.Group)+"/restart", object{"subscriptions": []string{sub}})
		if err := s.await(ctx, 2*maxStepPeriod, stepped(n+1)); err != nil {
			return fmt.Errorf("no step followed a restart: %w", err)
		}
		starts = s.process.starts(sub)
		across = starts[n].Sub(starts[n-1])
		if across >= usual/2 {
			return nil
		}
	}
	return fmt.Errorf("its steps are %.1f s apart, but %.1f s across a restart. Follow the grant's step_age_seconds",
		usual.Seconds(), across.Seconds())
}
