package placement

import (
	"time"

	"github.com/coordsvc/coordsvc/internal/rules/peers"
	"github.com/coordsvc/coordsvc/internal/state"
)

// A step that chooses its next time and then fails is not retried before that time. A single error raises no other
// alarm, so a daily job could lose a day unnoticed. Such a step is stalled until it succeeds.

// longestRetryAfter is the longest wait that an API's rate limit usually asks for.
const longestRetryAfter = time.Hour

// postponesRetry reports whether a step, which may be nil, has failed and waits longer than a limit for its next try.
func postponesRetry(step *state.Step, limit time.Duration) bool {
	return step != nil && step.Errors > 0 && step.DueAt.Sub(step.ErrorAt).Round(time.Second) > limit
}

// updatePostponedStall begins or ends the stall of a failed step whose next attempt is far in the future.
func (o *placementUpdate) updatePostponedStall() {
	if o.Last == "" {
		return
	}
	step := o.d.Checkpoints.LookUp(o.Group, o.Subscription).Step()
	stall := o.d.Stalls.OnPeer(o.Group, o.Last, o.Subscription)
	if stall != nil && stall.Postponed && (step == nil || step.Errors == 0) {
		peers.EndStall(o.d, stall)
	}
	stuckAfter := o.r.Settings(o.d, o.Group).StuckAfter
	if stuckAfter <= 0 || !postponesRetry(step, max(longestRetryAfter, stuckAfter)) {
		return
	}
	// A failed extra step is normally retried at once, whenever the next regular step is due. It is postponed only if
	// it chose its next time itself, which shows only by the absence of a further result.
	retriedBy := step.ErrorAt.Add(max(stuckAfter, 2*step.Took))
	if o.ExtraStep == 0 || !o.waitsUntil(retriedBy, "It is stalled, unless its step is retried.") {
		peers.MarkPostponed(o.d, o.Placement, step.ErrorAt)
	}
}
