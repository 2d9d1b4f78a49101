package model

import (
	"errors"
	"strings"
)

// MessageKind is the kind of a worker's message.
type MessageKind string

// The kinds of message whose refusal is remembered.
const (
	MessageHeartbeat MessageKind = "heartbeat"
	MessageShutdown  MessageKind = "shutdown"
)

// MessageError says why a worker's message was refused.
type MessageError struct {
	Group      string      `json:"group"`
	InstanceID string      `json:"instance_id"`
	Message    MessageKind `json:"message"`
	Reason     string      `json:"reason"`
}

// AsMessageError converts a validation error to a MessageError. It returns false for other errors, such as an outage,
// which the worker's author cannot fix.
func AsMessageError(sender PeerKey, message MessageKind, err error) (_ MessageError, invalid bool) {
	wrong, is := errors.AsType[*InvalidError](err)
	if !is || len(wrong.Fields) == 0 {
		return MessageError{}, false
	}
	first := wrong.Fields[0]
	reason := TruncateDetail(strings.TrimSpace(first.Pointer + " " + first.Detail))
	return MessageError{Group: sender.Group, InstanceID: sender.InstanceID, Message: message, Reason: reason}, true
}

// String returns a phrase that names the worker.
func (r *MessageError) String() string {
	if r.Message == MessageShutdown {
		return "the shutdown notification of " + r.InstanceID + " was refused: " + r.Reason
	}
	return "the heartbeats of " + r.InstanceID + " were refused: " + r.Reason
}
