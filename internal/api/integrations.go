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

// leastWindow is what is left where a notice comes late.
const leastWindow = time.Second

// nodeEvent is what a kind of the AWS Node Termination Handler means here.
type nodeEvent struct {
	// intent; empty: nothing is done.
	intent model.Intent
	window time.Duration
	// sharp: the window is never longer, whatever the event's time says.
	sharp bool
}

func nodeEventOf(kind apigen.NodeTerminationKind) (e nodeEvent, known bool) {
	switch kind {
	case apigen.SPOTITN, apigen.SQSTERMINATE:
		// AWS gives two minutes, so that a time beyond them is one of a clock that is wrong.
		return nodeEvent{model.IntentPreemption, 2 * time.Minute, true}, true
	case apigen.STATECHANGE:
		return nodeEvent{model.IntentPreemption, 30 * time.Second, false}, true // it is stopping already
	case apigen.SCHEDULEDEVENT:
		return nodeEvent{model.IntentMaintenance, 2 * time.Minute, false}, true
	case apigen.ASGLIFECYCLE:
		return nodeEvent{model.IntentGraceful, 2 * time.Minute, false}, true
	case apigen.REBALANCERECOMMENDATION:
		return nodeEvent{}, true
	}
	return nodeEvent{}, false
}

// left is the window of an event whose time is start, zero for none. The handler's queue mode says when the notice was
// given, its other mode when the instance is interrupted.
func (e nodeEvent) left(start, now time.Time) time.Duration {
	ahead := start.Sub(now)
	switch {
	case start.IsZero():
		return e.window
	case ahead <= 0:
		return max(leastWindow, e.window+ahead)
	case e.sharp:
		return max(leastWindow, min(e.window, ahead))
	}
	return max(leastWindow, ahead)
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
		Node: b.NodeName, Intent: event.intent, Window: event.left(start, h.opts.Now()),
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
		Drained: each(done.Drained, drainedPeer), Total: done.Total, More: done.More,
	}, err
}

func drainedPeer(n query.ShutdownView) apigen.DrainedPeer {
	return apigen.DrainedPeer{Group: n.Group, InstanceID: n.InstanceID, Deadline: shown(n.Deadline)}
}
