package workercheck

import (
	"context"
	"errors"
	"fmt"
	"time"
)

// stepReport has the keys of a checkpoint's step that the stories read.
type stepReport struct {
	EverySeconds  float64  `json:"every_seconds"`
	DueInSeconds  *float64 `json:"due_in_seconds"`
	Succeeded     int64    `json:"succeeded"`
	ExtraStep     int64    `json:"extra_step"`
	StopInSeconds *float64 `json:"stop_in_seconds"`
}

const errNoResults = skipError("it reports no step")

// reported returns the subscription's first matching step report since the given time, or nil.
func (s *scene) reported(since time.Time, sub string, passes func(*stepReport) bool) *stepReport {
	for _, m := range s.proxy.since(since) {
		if report := m.saveOf(sub).Step; report != nil && passes(report) {
			return report
		}
	}
	return nil
}

func anyReport(*stepReport) bool { return true }

// beginSteps is like beginWork, for a program that reports the results of steps. It returns after the first successful
// step.
func (s *scene) beginSteps(ctx context.Context) (sub string, first *stepReport, err error) {
	if sub, _, err = s.beginWork(ctx); err != nil {
		return "", nil, err
	}
	if s.reported(time.Time{}, sub, anyReport) == nil {
		return "", nil, errNoResults
	}
	succeeded := func() bool {
		first = s.reported(time.Time{}, sub, func(r *stepReport) bool { return r.Succeeded > 0 })
		return first != nil
	}
	if s.poll(ctx, 2*maxStepPeriod, succeeded) != nil {
		return "", nil, skipError("it reports no success within 20 s")
	}
	return sub, first, nil
}

func (s *scene) runNow(ctx context.Context) error {
	sub, _, err := s.beginSteps(ctx)
	if err != nil {
		return err
	}
	asked := time.Now()
	s.post(ctx, workloadPath(s.first.Group)+"/run", object{"subscriptions": []string{sub}})
	answers := func(r *stepReport) bool { return r.ExtraStep > 0 && r.Succeeded > 1 }
	if err := s.await(ctx, 4*maxStepPeriod, func() bool { return s.reported(asked, sub, answers) != nil }); err != nil {
		return fmt.Errorf("it did not run one more step, and return the grant's extra_step: %w", err)
	}
	return nil
}

// waitingStep restarts a subscription between two steps. Its next owner must report before its first result.
func (s *scene) waitingStep(ctx context.Context) error {
	sub, first, err := s.beginSteps(ctx)
	if err != nil {
		return err
	}
	if first.EverySeconds == 0 {
		return skipError("it has no periodic step")
	}
	if first.DueInSeconds == nil {
		return errors.New("its step has a period, and no due_in_seconds. So it is never shown as late")
	}
	restarted := time.Now()
	before, _ := s.find(time.Time{}, func(m *message) bool { return m.saveOf(sub).Step != nil })
	s.post(ctx, workloadPath(s.first.Group)+"/restart", object{"subscriptions": []string{sub}})
	reportsAgain := func(m *message) bool {
		return m.saveOf(sub).Token > before.saveOf(sub).Token && m.saveOf(sub).Step != nil
	}
	if _, err := s.awaitMessage(ctx, restarted, drainWithin, reportsAgain); err != nil {
		return fmt.Errorf("it did not report its step under a new token. Do so at each start: %w", err)
	}
	return nil
}

func (s *scene) finishingStep(ctx context.Context) error {
	sub, err := s.pauseInWork(ctx)
	switch {
	case err != nil:
		return err
	case s.reported(time.Time{}, sub, anyReport) == nil:
		return errNoResults
	case len(s.process.said("asked", sub)) == 0:
		return skipError("it does not print why its work stops")
	case s.reported(time.Time{}, sub, func(r *stepReport) bool { return r.StopInSeconds != nil }) == nil:
		return errors.New("a step delayed its stop without stop_in_seconds. So a long one raises an alarm")
	}
	return nil
}
