package api

import (
	"context"
	"time"

	"github.com/coordsvc/coordsvc/internal/api/apigen"
	"github.com/coordsvc/coordsvc/internal/coordinator"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/model/wire"
	"github.com/coordsvc/coordsvc/internal/query"
)

// minWindow is the drain time that a worker gets if a termination notice arrives late.
const minWindow = time.Second

// nodeEvent describes the drain that one kind of event of the AWS Node Termination Handler causes.
type nodeEvent struct {
	// intent is empty if the event causes no drain.
	intent model.Intent
	window time.Duration
	// windowIsLimit is true if the drain is limited to window, even if the event names a later time.
	windowIsLimit bool
}

func nodeEventOf(kind apigen.NodeTerminationKind) (e nodeEvent, known bool) {
	switch kind {
	case apigen.SPOTITN, apigen.SQSTERMINATE:
		// AWS gives two minutes' notice, so a later time must come from a wrong clock.
		return nodeEvent{model.IntentPreemption, 2 * time.Minute, true}, true
	case apigen.STATECHANGE:
		return nodeEvent{model.IntentPreemption, 30 * time.Second, false}, true // the instance is already stopping
	case apigen.SCHEDULEDEVENT:
		return nodeEvent{model.IntentMaintenance, 2 * time.Minute, false}, true
	case apigen.ASGLIFECYCLE:
		return nodeEvent{model.IntentGraceful, 2 * time.Minute, false}, true
	case apigen.REBALANCERECOMMENDATION:
		return nodeEvent{}, true
	}
	return nodeEvent{}, false
}

// drainTime returns the time for a drain, given the event's time, which may be zero. In the handler's queue mode, that
// time is when the notice was given. In its other mode, it is when the instance is interrupted.
func (e nodeEvent) drainTime(start, now time.Time) time.Duration {
	ahead := start.Sub(now)
	switch {
	case start.IsZero():
		return e.window
	case ahead <= 0:
		return max(minWindow, e.window+ahead)
	case e.windowIsLimit:
		return max(minWindow, min(e.window, ahead))
	}
	return max(minWindow, ahead)
}

func (h *handlers) PostNodeTermination(
	ctx context.Context, r apigen.PostNodeTerminationRequestObject,
) (apigen.PostNodeTerminationResponseObject, error) {
	b := r.Body
	var wrong wire.Fields
	event, known := nodeEventOf(b.Kind)
	if !known {
		wrong.Add("/kind",
			"must be one of SPOT_ITN, SQS_TERMINATE, STATE_CHANGE, SCHEDULED_EVENT, ASG_LIFECYCLE and REBALANCE_RECOMMENDATION")
	}
	start := wrong.Time("/start_time", b.StartTime)
	n := coordinator.NodeNotice{
		Node: b.NodeName, Intent: event.intent, Window: event.drainTime(start, h.opts.Now()),
		Kind: string(b.Kind), EventID: wire.Value(b.EventID), InstanceID: wire.Value(b.Ec2InstanceID),
	}
	if b.Group != nil {
		n.Group = wrong.Group(b.Group)
	}
	if err := wrong.Err(); err != nil {
		return nil, err
	}
	done, err := h.service.DrainNode(ctx, n)
	return apigen.PostNodeTermination202JSONResponse{
		Drained: mapSlice(done.Drained, drainedPeer), Total: done.Total, More: done.More,
	}, err
}

func drainedPeer(n query.ShutdownView) apigen.DrainedPeer {
	return apigen.DrainedPeer{Group: n.Group, InstanceID: n.InstanceID, Deadline: responseTime(n.Deadline)}
}
