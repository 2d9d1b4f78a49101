package service

import (
	"context"
	"time"
)

// Silences are times in which deliveries are not made, for planned maintenance.
//
// Errors: model.ErrNotFound, *model.InvalidError, model.ErrLimit, ErrUnavailable.
type Silences interface {
	// CreateSilence is durable, and in effect for every event that is committed after it returned.
	CreateSilence(ctx context.Context, req SilenceCreate) (Silence, error)
	// Silences lists all that are kept, the newest first.
	Silences(ctx context.Context) ([]Silence, error)
	Silence(ctx context.Context, id string) (Silence, error)
	// ActiveSilences are those that silence now, the oldest first.
	ActiveSilences() []Silence
	// EndSilence ends a silence before its time; one that is over stays as it is.
	EndSilence(ctx context.Context, id string) error
}

// SilenceCreate begins a silence. At least one of Group, InstanceID and Subscription is named.
type SilenceCreate struct {
	// Group is one group; "": every group.
	Group string
	// InstanceID and Subscription are patterns, with * and ?; "": any.
	InstanceID, Subscription string
	// Until is the silence's end; the zero time: Duration from now.
	Until    time.Time
	Duration *time.Duration
	Reason   string
}

// Silence is a silence as it is shown.
type Silence struct {
	ID                              string
	Group, InstanceID, Subscription string
	Reason                          string
	CreatedAt, Until                time.Time
	// EndedAt is when it was ended before its time.
	EndedAt time.Time
	Active  bool
	// Silenced counts the deliveries that were not made.
	Silenced int
}
