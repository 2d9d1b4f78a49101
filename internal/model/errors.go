package model

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"
)

// The sentinels every entrance maps: HTTP to a status, the bus to ack or dead-letter.
var (
	// ErrInvalid: a value is out of its range; see InvalidError for the fields.
	ErrInvalid = errors.New("invalid")
	// ErrNotFound: no such record. NotFound says which.
	ErrNotFound = errors.New("not found")
	// ErrPeerTerminated: the drain is over and cannot be cancelled.
	ErrPeerTerminated = errors.New("peer is terminated")
	// ErrNotDraining: there is no drain to cancel.
	ErrNotDraining = errors.New("peer is not draining")
	// ErrLeaving: the peer announced its shutdown already; there is nothing to ask of it.
	ErrLeaving = errors.New("peer is already leaving")
	// ErrNotStopping: only a subscription that its owner was told to stop can be handed over by force.
	ErrNotStopping = errors.New("subscription is not stopping")
	// ErrUnmovable: the subscription or the worker does not allow the move that an operator asked for.
	ErrUnmovable = errors.New("it cannot be moved")
	// ErrNotPlaced: only a worker that gets its subscriptions from the service can be cordoned.
	ErrNotPlaced = errors.New("the peer does not get its work from coordsvc")
	// ErrOtherGroup: the command would change a group that its author is not bound to.
	ErrOtherGroup = errors.New("the token is bound to other groups")
	// ErrClaimTaken: another peer has the claim; see ClaimRefusedError.
	ErrClaimTaken = errors.New("claim is held")
	// ErrServed: a healthy peer serves the subscription; see ClaimRefusedError.
	ErrServed = errors.New("subscription is served")
	// ErrClaimDelayed: the subscription cannot be claimed yet; see ClaimRefusedError.
	ErrClaimDelayed = errors.New("it is paused or resting, its former owner flaps, or its group is in mass staleness")
	// ErrEnded: the claim, orphan or assignment has ended already.
	ErrEnded = errors.New("has ended")
	// ErrClaimantUnfit: a claimant must be able to serve; a draining, terminated or stale one cannot claim.
	ErrClaimantUnfit = errors.New("claimant cannot take work over")
	// ErrNotHolder: the identity does not hold the election under that epoch; see NotHolderError.
	ErrNotHolder = errors.New("not the holder")
	// ErrLimit: a configured limit is reached (peers, claims, webhooks).
	ErrLimit = errors.New("limit reached")
)

// FieldError names one wrong field. Pointer is a JSON pointer into the request (RFC 6901).
type FieldError struct {
	Pointer string
	Detail  string
}

// InvalidError lists what was wrong with a message, and what would be right. It is an ErrInvalid.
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

// ClaimRefusedError names the obstacle and when to retry. It unwraps to ErrClaimTaken, ErrServed or ErrClaimDelayed.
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

// NotFound is an ErrNotFound that names what there is not. The name may be hostile.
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

// Errors that every part knows.
var (
	// ErrUnavailable: a part that is needed cannot be asked now. Worth a retry.
	ErrUnavailable = errors.New("unavailable")
	// ErrNotLeading is an ErrUnavailable: this replica leads no more, and nothing was done. The one that
	// does can be asked.
	ErrNotLeading = fmt.Errorf("%w: this replica does not lead", ErrUnavailable)
	// ErrGap: what came after a position is not kept any more; read what there is, then go on from there.
	ErrGap = errors.New("the reader fell behind")
)

// Invalid is an *InvalidError with one field.
func Invalid(pointer, detail string) error {
	return &InvalidError{Fields: []FieldError{{pointer, detail}}}
}

// UnmovableError says what prevents a move. It matches ErrUnmovable.
type UnmovableError string

func (e UnmovableError) Error() string { return string(e) }

func (UnmovableError) Unwrap() error { return ErrUnmovable }
