package client

import (
	"context"
	"fmt"
	"maps"
	"net/http"
	"path"
	"runtime"
	"runtime/debug"
	"slices"
	"strings"

	"github.com/coordsvc/coordsvc/client/rest"
)

// callbackRunner remembers what the callbacks have been told, so that each change is reported once. Only the callbacks'
// goroutine uses it.
type callbackRunner struct {
	w          *Worker
	status     PeerStatus
	ready      bool
	claims     map[string]*ownClaim
	taken      map[string]bool
	directives map[string]bool
	lost       map[string]bool
}

// ownClaim is a claim of this worker.
type ownClaim struct {
	Claim
	// begun is true once OnClaim has returned without an error.
	begun bool
	// refused is true if OnClaim has returned an error, so that the claim must be released.
	refused bool
}

// runCallbacks calls the callbacks for the newest heartbeat response, one after the other. If several responses arrive
// meanwhile, it skips all but the newest.
func (w *Worker) runCallbacks(life context.Context) {
	h := &callbackRunner{w: w, claims: map[string]*ownClaim{}, taken: map[string]bool{}, directives: map[string]bool{}}
	ctx, cancel := context.WithCancel(life)
	defer cancel()
	defer context.AfterFunc(w.beating, cancel)()
	for {
		select {
		case <-ctx.Done():
			return
		case <-w.answered:
		}
		w.mu.Lock()
		newest := w.state.newest
		leaving := w.state.departure != nil
		w.mu.Unlock()
		if !w.handBack(newest.Lost) {
			h.notifyLost(ctx, newest.Lost)
		}
		h.notifyStatus(ctx, newest.Status)
		h.notifyReady()
		h.notifyDirectives(ctx, newest.Directives)
		if leaving { // a leaving worker takes no new work
			continue
		}
		h.notifyClaims(ctx, newest.Claims)
		h.notifyAssignments(ctx, newest.Assignments)
	}
}

func (h *callbackRunner) notifyStatus(ctx context.Context, status PeerStatus) {
	if status == h.status {
		return
	}
	h.status = status
	if call := h.w.opts.OnStatus; call != nil {
		h.w.callSafely("OnStatus", func() { call(ctx, status) })
	}
}

// notifyLost stops the subscriptions that other processes have taken over.
func (h *callbackRunner) notifyLost(ctx context.Context, losses []Loss) {
	logged := h.lost
	call := h.w.opts.OnClaimLost
	h.lost = map[string]bool{}
	for _, l := range losses {
		h.lost[l.Subscription] = true
		if !logged[l.Subscription] {
			h.w.opts.Logger.Warn("subscription was taken over", "subscription", l.Subscription, "holder", l.Holder)
		}
		// The response may belong to a heartbeat that was sent before the subscription was stopped.
		if call == nil || !slices.Contains(h.w.Subscriptions(), l.Subscription) {
			continue
		}
		maps.DeleteFunc(h.claims, func(_ string, c *ownClaim) bool { return c.Subscription == l.Subscription })
		h.w.Cease(l.Subscription)
		h.w.callSafely("OnClaimLost", func() {
			call(ctx, Claim{
				Group: h.w.opts.Group, Subscription: l.Subscription, InstanceID: l.Holder, FencingToken: l.FencingToken,
				State: rest.ClaimStateRevoked,
			})
		})
	}
}

func (h *callbackRunner) notifyDirectives(ctx context.Context, directives []Directive) {
	current := map[string]bool{}
	for _, d := range directives {
		key := d.Type
		if d.RequestedAt != nil {
			key += d.RequestedAt.String()
		}
		current[key] = true
		if call := h.w.opts.OnDirective; call != nil && !h.directives[key] {
			h.w.callSafely("OnDirective", func() { call(ctx, d) })
		}
	}
	h.directives = current
}

func (h *callbackRunner) notifyClaims(ctx context.Context, claims []Claim) {
	current := map[string]bool{}
	for _, c := range claims {
		current[c.ID] = true
		known := h.claims[c.ID]
		if known == nil {
			known = &ownClaim{}
			h.claims[c.ID] = known
		}
		known.Claim = c
		h.startClaimed(ctx, known)
	}
	for id, known := range h.claims {
		if !current[id] && h.confirmClaimEnded(ctx, known) {
			delete(h.claims, id)
		}
	}
}

// startClaimed calls OnClaim for a claim that is ready, unless it has done so before.
func (h *callbackRunner) startClaimed(ctx context.Context, known *ownClaim) {
	call := h.w.opts.OnClaim
	if call == nil || !known.Ready || known.begun || !h.replaceInheritedToken(ctx, known) {
		return
	}
	h.w.withLock(func(s *state) { s.starting = []string{known.Subscription} })
	defer h.w.withLock(func(s *state) { s.starting = nil })
	if h.w.staying.Err() != nil { // the shutdown notification lists this subscription, so its next owner waits
		return
	}
	if !known.refused {
		err := h.w.callWithRecover("OnClaim", func() error { return call(ctx, known.Claim) })
		if err == nil {
			known.begun = true
			h.w.Serve(known.Subscription)
			return
		}
		known.refused = true
		h.w.opts.Logger.Warn("OnClaim failed; releasing the claim", "subscription", known.Subscription, "error", err)
	}
	if err := h.w.Release(ctx, known.ID); err != nil { // it is retried after the next response
		h.w.opts.Logger.Warn("a claim could not be released", "subscription", known.Subscription, "error", err)
	}
}

// replaceInheritedToken renews a claim whose fencing token is from before a failover, and reports whether the work may
// start. If not, it is retried after the next response.
func (h *callbackRunner) replaceInheritedToken(ctx context.Context, known *ownClaim) bool {
	if known.Inherited == nil || !*known.Inherited || known.refused {
		return true
	}
	renewed, err := h.w.claim(ctx, known.Subscription, new(true))
	if err != nil {
		h.w.opts.Logger.Warn("claim not confirmed", "subscription", known.Subscription, "error", err)
		return false
	}
	if renewed.ID != known.ID { // the claim has ended meanwhile, and the request has created a new one
		return false
	}
	known.Claim = renewed
	return true
}

// confirmClaimEnded checks whether a claim that is missing from a response has really ended, and stops its work if so.
// It fetches the claim, because the replica that responded may be slightly behind.
func (h *callbackRunner) confirmClaimEnded(ctx context.Context, known *ownClaim) bool {
	send := func(ctx context.Context, at *rest.Client) (*http.Response, error) {
		return at.GetClaim(ctx, known.ID)
	}
	record, err := request[Claim](ctx, h.w.replicas, send)
	switch refused := refusalOf(err); {
	case refused != nil && refused.Status == http.StatusNotFound:
		record = &known.Claim
	case err != nil, record.State == rest.ClaimStateActive:
		return false
	}
	if record.State == rest.ClaimStateDone || known.refused {
		return true
	}
	if known.begun { // another peer has the subscription, or its old owner is back
		h.w.Cease(known.Subscription)
	}
	if call := h.w.opts.OnClaimLost; call != nil {
		h.w.callSafely("OnClaimLost", func() { call(ctx, *record) })
	}
	return true
}

func (h *callbackRunner) notifyAssignments(ctx context.Context, assignments []Assignment) {
	call := h.w.opts.OnAssignment
	if call == nil {
		return
	}
	taken := map[string]bool{}
	for _, a := range assignments {
		if !h.taken[a.ID] {
			if err := h.w.callWithRecover("OnAssignment", func() error { return call(ctx, a) }); err != nil {
				h.w.opts.Logger.Warn("OnAssignment failed", "assignment_id", a.ID, "error", err)
				continue
			}
			h.w.Serve(a.Subscriptions...)
		}
		taken[a.ID] = true
		if err := h.w.acknowledge(ctx, a.ID); err != nil { // it is retried after the next response
			h.w.opts.Logger.Warn("an assignment could not be acknowledged", "assignment_id", a.ID, "error", err)
		}
	}
	h.taken = taken
}

func (w *Worker) acknowledge(ctx context.Context, id string) error {
	_, err := request[Assignment](ctx, w.replicas, func(ctx context.Context, at *rest.Client) (*http.Response, error) {
		return at.AcknowledgeAssignment(ctx, id)
	})
	return err
}

func (w *Worker) callSafely(name string, call func()) {
	_ = w.callWithRecover(name, func() error { // a panic has been logged already
		call()
		return nil
	})
}

// callWithRecover calls the user's code, and converts a panic into an error.
func (w *Worker) callWithRecover(name string, call func() error) (err error) {
	defer func() {
		if p := recover(); p != nil {
			err = fmt.Errorf("%s: panic: %.120s%s", name, fmt.Sprint(p), placeOfPanic())
			w.opts.Logger.Error("a handler panicked", "handler", name, "panic", fmt.Sprint(p),
				"stack", string(debug.Stack()))
		}
	}()
	return call()
}

// placeOfPanic returns the file and line of the running panic in brackets. Only a deferred function may call it.
func placeOfPanic() string {
	var callers [16]uintptr
	frames := runtime.CallersFrames(callers[:runtime.Callers(3, callers[:])])
	for more := true; more; {
		var frame runtime.Frame
		frame, more = frames.Next()
		if !strings.HasPrefix(frame.Function, "runtime.") && !strings.HasPrefix(frame.Function, "internal/") {
			return fmt.Sprintf(" (%s:%d)", path.Base(frame.File), frame.Line)
		}
	}
	return ""
}
