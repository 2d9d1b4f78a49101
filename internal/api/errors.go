package api

import (
	"context"
	"errors"
	"time"

	"github.com/coordsvc/coordsvc/internal/coordination"
	"github.com/coordsvc/coordsvc/internal/service"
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
// coordination and of service in it.
func kinds() []kind {
	const unavailable = "The change may not be stored. Retry the request."
	return []kind{
		{is: coordination.ErrInvalid, slug: "invalid"},
		{is: coordination.ErrNotFound, slug: "not-found"},
		{is: coordination.ErrPeerTerminated, slug: "peer-terminated"},
		{is: coordination.ErrNotDraining, slug: "not-draining"},
		{is: coordination.ErrLeaving, slug: "peer-leaving"},
		{is: coordination.ErrClaimHeld, slug: "claim-held"},
		{is: coordination.ErrServed, slug: "subscription-served"},
		{is: coordination.ErrHeld, slug: "held", retryAfter: time.Second},
		{is: coordination.ErrEnded, slug: "ended"},
		{is: coordination.ErrClaimantUnfit, slug: "claimant-unfit"},
		{is: coordination.ErrNotHolder, slug: "not-holder"},
		{is: coordination.ErrPlanChanged, slug: "plan-changed"},
		{is: service.ErrWebhookDisabled, slug: "webhook-disabled"},
		{is: coordination.ErrLimit, slug: "limit-reached", retryAfter: 30 * time.Second},
		{is: service.ErrNotLeading, slug: "unavailable", detail: unavailable, retryAfter: time.Second},
		{is: service.ErrUnavailable, slug: "unavailable", detail: unavailable, retryAfter: 5 * time.Second},
		{is: service.ErrGap, slug: "unavailable", detail: unavailable, retryAfter: time.Second},
		{
			is: errStopping, slug: "unavailable",
			detail:     "This replica is shutting down; try again, at another one if there is one.",
			retryAfter: time.Second,
		},
		{is: errTooManyStreams, slug: "limit-reached", retryAfter: 30 * time.Second},
		{is: errTooManyPolls, slug: "limit-reached", retryAfter: 5 * time.Second},
		{is: context.DeadlineExceeded, slug: "unavailable", detail: unavailable, retryAfter: 5 * time.Second},
		{is: context.Canceled, slug: "unavailable", detail: unavailable, retryAfter: time.Second},
	}
}

var (
	// errStopping: EndStreams was called; there will be no more streams.
	errStopping = errors.New("shutting down")
	// errTooManyStreams: Options.MaxStreams clients are connected.
	errTooManyStreams = errors.New("too many event streams")
	// errTooManyPolls: Options.MaxPolls requests wait.
	errTooManyPolls = errors.New("too many requests wait for a change")
)

// invalid is an *coordination.InvalidError with one field.
func invalid(pointer, detail string) error {
	return &coordination.InvalidError{Fields: []coordination.FieldError{{Pointer: pointer, Detail: detail}}}
}
