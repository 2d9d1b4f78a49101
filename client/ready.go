package client

import "time"

// readinessLatchAfter is how long a worker must have been ready to stay ready for good. Otherwise a poison message that
// arrives long after a rollout could take all workers out of service.
const readinessLatchAfter = 10 * time.Minute

// Ready reports whether a heartbeat was answered, and the newest response does not say that this worker's version is
// failing. After ten minutes of readiness, the worker stays ready. Serve it as the readiness probe.
func (w *Worker) Ready() bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return !w.state.readySince.IsZero()
}

// updateReadiness updates the readiness after a heartbeat response. The caller must hold the worker's mutex.
func (s *state) updateReadiness(versionFailing bool) {
	switch {
	case s.readySince.IsZero():
		if !versionFailing {
			s.readySince = time.Now()
		}
	case versionFailing && time.Since(s.readySince) < readinessLatchAfter:
		s.readySince = time.Time{}
	}
}

func (h *callbackRunner) notifyReady() {
	ready := h.w.Ready()
	if ready == h.ready {
		return
	}
	h.ready = ready
	if !ready {
		h.w.opts.Logger.Warn("this version is failing, so the worker is not ready")
	}
	if call := h.w.opts.OnReady; call != nil {
		h.w.callSafely("OnReady", func() { call(ready) })
	}
}
