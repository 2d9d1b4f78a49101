package api

import (
	"context"
	"errors"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/webhook"
)

// errorMapping maps a sentinel error to a problem type.
type errorMapping struct {
	is error
	// slug names one of ProblemTypes.
	slug string
	// detail replaces the error's own text, if that would reveal the service's internals.
	detail string
	// retryAfter is the default for the header Retry-After, if the error has no delay of its own.
	retryAfter time.Duration
}

// errorMappings returns the table that maps errors to problem types. The first match wins. It must cover every sentinel
// error of package model.
func errorMappings() []errorMapping {
	const unavailable = "The change may not be stored. Retry the request."
	return []errorMapping{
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
		{is: model.ErrWorkloadChanged, slug: "workload-changed"},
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
	// errStopping means that this replica's term as the leader has ended.
	errStopping = errors.New("shutting down")
	// errTooManyStreams means that Options.MaxStreams is reached.
	errTooManyStreams = errors.New("too many event streams")
	// errTooManyPolls means that Options.MaxPolls is reached.
	errTooManyPolls = errors.New("too many requests wait for a change")
)
