package api

import (
	"context"
	"errors"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/webhook"
)

// kind is one kind of problem: a row of the table below.
type kind struct {
	is error
	// slug names one of ProblemTypes.
	slug string
	// detail replaces the error's own text, where that would tell a stranger about the inside of the service.
	detail string
	// retryAfter is sent when the error brings no better one.
	retryAfter time.Duration
}

// kinds is the one table from errors to problems; the first that matches wins. A test requires every sentinel of
// model and of service in it.
func kinds() []kind {
	const unavailable = "The change may not be stored. Retry the request."
	return []kind{
		{is: model.ErrInvalid, slug: "invalid"},
		{is: model.ErrNotFound, slug: "not-found"},
		{is: model.ErrOtherGroup, slug: "forbidden"},
		{is: model.ErrPeerTerminated, slug: "peer-terminated"},
		{is: model.ErrNotDraining, slug: "not-draining"},
		{is: model.ErrLeaving, slug: "peer-leaving"},
		{is: model.ErrNotStopping, slug: "not-stopping"},
		{is: model.ErrUnmovable, slug: "unmovable"},
		{is: model.ErrNotPlaced, slug: "not-placed"},
		{is: model.ErrClaimTaken, slug: "claim-held"},
		{is: model.ErrServed, slug: "subscription-served"},
		{is: model.ErrClaimDelayed, slug: "held", retryAfter: time.Second},
		{is: model.ErrEnded, slug: "ended"},
		{is: model.ErrClaimantUnfit, slug: "claimant-unfit"},
		{is: model.ErrNotHolder, slug: "not-holder"},
		{is: model.ErrPlanChanged, slug: "plan-changed"},
		{is: webhook.ErrWebhookDisabled, slug: "webhook-disabled"},
		{is: model.ErrLimit, slug: "limit-reached", retryAfter: 30 * time.Second},
		{is: model.ErrNotLeading, slug: "unavailable", detail: unavailable, retryAfter: time.Second},
		{is: model.ErrUnavailable, slug: "unavailable", detail: unavailable, retryAfter: 5 * time.Second},
		{is: model.ErrGap, slug: "unavailable", detail: unavailable, retryAfter: time.Second},
		{
			is: errStopping, slug: "unavailable",
			detail:     "This replica is shutting down; retry at another replica, or later.",
			retryAfter: time.Second,
		},
		{is: errTooManyStreams, slug: "limit-reached", retryAfter: 30 * time.Second},
		{is: errTooManyPolls, slug: "limit-reached", retryAfter: 5 * time.Second},
		{
			is: errStuck, slug: "unavailable", retryAfter: time.Second,
			detail: "The writer is stuck, so no change is stored. Restart the process.",
		},
		{is: context.DeadlineExceeded, slug: "unavailable", detail: unavailable, retryAfter: 5 * time.Second},
		{is: context.Canceled, slug: "unavailable", detail: unavailable, retryAfter: time.Second},
	}
}

var (
	// errStopping: the term has ended.
	errStopping = errors.New("shutting down")
	// errTooManyStreams: Options.MaxStreams clients are connected.
	errTooManyStreams = errors.New("too many event streams")
	// errTooManyPolls: Options.MaxPolls requests wait.
	errTooManyPolls = errors.New("too many requests wait for a change")
)
