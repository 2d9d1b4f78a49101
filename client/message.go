package client

import (
	"cmp"
	"math"
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/client/rest"
)

// buildHeartbeat returns the next heartbeat. During a drain, it never reports that no work is left, because the service
// would take that as the end of the drain.
func (w *Worker) buildHeartbeat() *rest.HeartbeatRequest {
	w.mu.Lock()
	defer w.mu.Unlock()
	// After a pause of the process, the cut-off timer may not have fired yet. Check now, so that the heartbeat does not
	// report work that is about to stop.
	if w.shares != nil && w.shares.stopWhenCutOff && w.shares.listed != nil {
		w.checkCutOff()
	}
	s := &w.state
	m := &rest.HeartbeatRequest{Progress: s.progress, Messages: s.messages}
	m.Group = &w.opts.Group
	m.InstanceID = w.InstanceID()
	m.Incarnation = &w.opts.Incarnation
	m.Timestamp = new(time.Now().UTC().Format(time.RFC3339Nano))
	m.LoadFactor = s.loadFactor
	m.IsLeader = s.isLeader
	m.Transient = nilIfZero(w.opts.Transient)
	m.NextRunWithinSeconds = nilIfZero(w.opts.NextRunWithin.Seconds())
	m.Replacement = nilIfZero(s.granted != nil)
	if len(s.labels) > 0 {
		m.Labels = &s.labels
	}
	m.Subscriptions = new(slices.Clone(s.subscriptions))
	m.InFlightCount = s.inFlight
	if s.departure != nil {
		s.stopping = unique(append(s.stopping, s.subscriptions...))
		m.Pending = new(slices.Clone(s.stopping))
		if len(s.subscriptions) == 0 && s.inFlight != nil && *s.inFlight == 0 {
			m.InFlightCount = nil
		}
		if w.opts.PatientDrain {
			m.InFlightCount = new(max(*cmp.Or(s.inFlight, new(int64)), 1))
			m.Progress = cmp.Or(s.progress, new(int64))
		}
	}
	if w.shares != nil {
		w.shares.addToHeartbeat(m, &w.opts)
	}
	return m
}

func nilIfZero[T comparable](value T) *T {
	var zero T
	if value == zero {
		return nil
	}
	return &value
}

// The service rejects a whole heartbeat if one number is out of range, and the worker would then turn stale. So the
// worker clamps its numbers itself.

// clampCount limits a counter to the range that every JSON parser can represent exactly.
func clampCount(n int64) *int64 { return new(min(max(n, 0), 1<<53-1)) }

// loadFactor returns nil for a value that is not a valid load, such as NaN, and otherwise a pointer to it.
func loadFactor(f float64) *float64 {
	if math.IsNaN(f) || math.IsInf(f, 0) || f < 0 {
		return nil
	}
	return &f
}
