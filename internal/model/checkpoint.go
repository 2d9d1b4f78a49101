package model

import (
	"encoding/json"
	"fmt"
	"strings"
	"time"
	"unicode/utf8"
)

// MaxCheckpointBytes limits the JSON of one checkpoint.
const MaxCheckpointBytes = 1 << 10

// Checkpoint is the progress that a subscription's owner saves, so that the next owner can continue from it.
type Checkpoint struct {
	// Value is JSON, or "" for none.
	Value string `json:"value,omitempty"`
	// SteppedAt is when the period of a periodic step last began, by the service's clock. It may be zero.
	SteppedAt time.Time `json:"stepped_at,omitzero"`
}

// Saver identifies the worker that sends a checkpoint.
type Saver struct {
	PeerKey

	// Follows is the revision of the newest subscription list that the worker has applied, or 0.
	Follows int64
}

// SaveID identifies one save of a checkpoint. A Sequence of 0 marks the final value from a worker that has already lost
// the subscription.
type SaveID struct {
	Subscription    string
	Token, Sequence int64
}

// Save is a checkpoint update from a worker. A nil field leaves the stored value unchanged.
type Save struct {
	SaveID

	JSON           *string
	StepAgeSeconds *float64
	// Step is nil unless the handler is a periodic or looping step. A save without it deletes the stored step record.
	Step *StepReport
}

// Receipt acknowledges a Save. Refused is the reason why it was rejected, or "" if that save or a newer one is stored.
type Receipt struct {
	SaveID

	Refused string
}

// ValidateCheckpoint returns what is wrong with a checkpoint's JSON, or "" if it is valid.
func ValidateCheckpoint(text string) string {
	switch {
	case len(text) > MaxCheckpointBytes:
		return fmt.Sprintf("has %d bytes of JSON; a checkpoint may have %d", len(text), MaxCheckpointBytes)
	case !json.Valid([]byte(text)) || !utf8.ValidString(text):
		return "is not JSON"
	}
	return ""
}

// CheckpointValue normalises a checkpoint's JSON for storage.
func CheckpointValue(text string) string {
	if strings.TrimSpace(text) == "null" {
		return ""
	}
	return text
}
