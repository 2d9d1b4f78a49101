package model

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"
)

// Sentinel errors. The HTTP API maps them to status codes, and the bus consumer to an ack or a dead letter.
var (
	// ErrInvalid means that a value is out of range. InvalidError lists the fields.
	ErrInvalid = errors.New("invalid")
	// ErrNotFound means that a record does not exist. Create it with NotFound.
	ErrNotFound = errors.New("not found")
	// ErrPeerTerminated means that the drain is over, and cannot be cancelled.
	ErrPeerTerminated = errors.New("the worker has ended")
	// ErrNotDraining means that there is no drain to cancel.
	ErrNotDraining = errors.New("the worker is not draining")
	// ErrLeaving means that the peer has already announced its shutdown, so it cannot be asked to drain.
	ErrLeaving = errors.New("the worker is already leaving")
	// ErrNotStopping rejects a forced handover of a subscription whose owner has not been told to stop.
	ErrNotStopping = errors.New("subscription is not stopping")
	// ErrUnmovable means that the subscription or the worker does not allow the move that an operator asked for.
	ErrUnmovable = errors.New("it cannot be moved")
	// ErrNotPlaced rejects a cordon of a worker that does not get its subscriptions from the service.
	ErrNotPlaced = errors.New("the worker does not get its work from coordsvc")
	// ErrWorkloadChanged means that a conditional write of a workload was based on an outdated read.
	ErrWorkloadChanged = errors.New("another client has changed the workload since it was read")
	// ErrOtherGroup means that the command would change a group that the caller's token does not cover.
	ErrOtherGroup = errors.New("the token is bound to other groups")
	// ErrClaimTaken means that another peer has the claim. See ClaimRefusedError.
	ErrClaimTaken = errors.New("claim is held")
	// ErrServed means that a healthy peer already runs the subscription. See ClaimRefusedError.
	ErrServed = errors.New("the subscription is already run")
	// ErrClaimDelayed means that the subscription cannot be claimed yet. See ClaimRefusedError.
	ErrClaimDelayed = errors.New(
		"it is paused or resting, its former owner flaps or may only be cut off, or its group is in mass staleness")
	// ErrEnded means that the claim, orphan or assignment has already ended.
	ErrEnded = errors.New("has ended")
	// ErrClaimantUnfit rejects a claim by a peer that is draining, terminated or stale.
	ErrClaimantUnfit = errors.New("claimant cannot take work over")
	// ErrNotHolder means that the caller does not hold the election in the given epoch. See NotHolderError.
	ErrNotHolder = errors.New("not the holder")
	// ErrLimit means that a configured limit is reached, such as the number of peers or webhooks.
	ErrLimit = errors.New("limit reached")
)

// FieldError names one wrong field. Pointer is a JSON pointer into the request (RFC 6901).
type FieldError struct {
	Pointer string
	Detail  string
}

// InvalidError lists the invalid fields of a message. It matches ErrInvalid.
type InvalidError struct{ Fields []FieldError }

func (e *InvalidError) Error() string {
	parts := make([]string, len(e.Fields))
	for i, f := range e.Fields {
		parts[i] = strings.TrimPrefix(f.Pointer+": "+f.Detail, ": ")
	}
	return "invalid: " + strings.Join(parts, "; ")
}

// Unwrap makes errors.Is(err, ErrInvalid) hold.
func (e *InvalidError) Unwrap() error { return ErrInvalid }

// ClaimRefusedError says why a claim was refused, and when to retry. It unwraps to ErrClaimTaken, ErrServed or
// ErrClaimDelayed.
type ClaimRefusedError struct {
	Reason error
	// Holder is the instance that holds the claim or serves the subscription; "" for ErrClaimDelayed.
	Holder string
	// RetryAfter is 0 when waiting would not help.
	RetryAfter time.Duration
}

func (e *ClaimRefusedError) Error() string {
	if e.Holder == "" {
		return e.Reason.Error()
	}
	return e.Reason.Error() + " by " + e.Holder
}

// Unwrap exposes the reason.
func (e *ClaimRefusedError) Unwrap() error { return e.Reason }

// NotFound returns an ErrNotFound that names the missing record. The name may be untrusted input.
func NotFound(kind, name string) error {
	const most = 128
	return fmt.Errorf("%s %s: %w", kind, strconv.QuoteToASCII(name[:min(len(name), most)]), ErrNotFound)
}

// MaxFieldErrors bounds how many wrong fields one error lists; a hostile message could have thousands.
const MaxFieldErrors = 20

// FieldErrors collects the wrong fields of one message.
type FieldErrors []FieldError

// Add records a wrong field.
func (f *FieldErrors) Add(pointer, detail string) {
	if len(*f) < MaxFieldErrors {
		*f = append(*f, FieldError{Pointer: pointer, Detail: detail})
	}
}

// Err is an *InvalidError, or nil if no field is wrong.
func (f *FieldErrors) Err() error {
	if len(*f) == 0 {
		return nil
	}
	return &InvalidError{Fields: *f}
}

// escapePointer escapes a key for a JSON pointer (RFC 6901).
func escapePointer(key string) string {
	return "/" + strings.NewReplacer("~", "~0", "/", "~1").Replace(key)
}

// Errors that the store, the elector and the coordinator share.
var (
	// ErrUnavailable means that a dependency, such as the store, cannot be reached at the moment. The caller may retry.
	ErrUnavailable = errors.New("unavailable")
	// ErrNotLeading means that this replica is no longer the leader, and that nothing was changed. The caller may retry
	// on the new leader. It matches ErrUnavailable.
	ErrNotLeading = fmt.Errorf("%w: this replica does not lead", ErrUnavailable)
	// ErrGap means that the entries after a reader's position have been trimmed. The reader must reload the current
	// state, and continue from there.
	ErrGap = errors.New("the reader fell behind")
)

// Invalid returns an *InvalidError for a single field.
func Invalid(pointer, detail string) error {
	return &InvalidError{Fields: []FieldError{{pointer, detail}}}
}

// UnmovableError says what prevents a move. It matches ErrUnmovable.
type UnmovableError string

func (e UnmovableError) Error() string { return string(e) }

func (UnmovableError) Unwrap() error { return ErrUnmovable }
