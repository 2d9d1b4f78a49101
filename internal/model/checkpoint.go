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

// Checkpoint is what one owner of a subscription leaves for the next.
type Checkpoint struct {
	// Value is JSON, or "" for none.
	Value string `json:"value,omitempty"`
	// SteppedAt is when the period of a periodic step last began, by the service's clock. It may be zero.
	SteppedAt time.Time `json:"stepped_at,omitzero"`
}

// Saver is a worker that sends checkpoints.
type Saver struct {
	PeerKey

	// Follows is the revision of its newest list, or 0.
	Follows int64
}

// SaveID identifies one save of a checkpoint. The Sequence 0 marks the last value of a run that the worker has lost.
type SaveID struct {
	Subscription    string
	Token, Sequence int64
}

// Save is a checkpoint that a worker sends. What is nil stays as it is stored.
type Save struct {
	SaveID

	JSON           *string
	StepAgeSeconds *float64
	// Step is nil unless the handler is a step. A save without it deletes the step's record.
	Step *StepReport
}

// Receipt is the response to a Save. Refused is "" if that save, or a newer one, is stored.
type Receipt struct {
	SaveID

	Refused string
}

// CheckpointFault returns the validation error of a checkpoint's JSON, or returns "".
func ValidateCheckpoint(text string) string {
	switch {
	case len(text) > MaxCheckpointBytes:
		return fmt.Sprintf("has %d bytes of JSON; a checkpoint may have %d", len(text), MaxCheckpointBytes)
	case !json.Valid([]byte(text)) || !utf8.ValidString(text):
		return "is not JSON"
	}
	return ""
}

// CheckpointValue returns a checkpoint's JSON as it is stored.
func CheckpointValue(text string) string {
	if strings.TrimSpace(text) == "null" {
		return ""
	}
	return text
}
