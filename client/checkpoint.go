package client

import (
	"context"
	"errors"
	"fmt"
	"time"
)

// MaxCheckpoint is the maximum size of a checkpoint's JSON in bytes.
const MaxCheckpoint = 1 << 10

// ErrLost means that a checkpoint may not be stored, because the handler no longer owns its subscription.
var ErrLost = errors.New("client: the subscription has ended for this process")

// checkpoint is the checkpoint of one subscription under one fencing token. It is guarded by the worker's mutex.
type checkpoint struct {
	token int64
	// value is the checkpoint as JSON, or "" if there is none.
	value     string
	steppedAt time.Time
	// hasSaved and hasStepped are true if this process has changed value or steppedAt, respectively.
	hasSaved, hasStepped bool
	step                 stepRecord
	// sequence numbers the saves. The service has responded to those up to settled, and those up to flushed must be
	// sent soon.
	sequence, settled, flushed int64
	// refusal is why the service has rejected the last save that it responded to, or "".
	refusal string
	// unlisted is true once the service's subscription list no longer has this grant.
	unlisted bool
	// sentAt is when the checkpoint was last included in a request.
	sentAt time.Time
	// onChange is called after each save. It is nil for a share that a test has created without a worker.
	onChange func()
	// answered is closed and replaced when settled changes.
	answered chan struct{}
}

// markChanged gives the checkpoint a new sequence number, so that it is sent.
func (c *checkpoint) markChanged() {
	c.sequence++
	if c.onChange != nil {
		c.onChange()
	}
}

func (c *checkpoint) unsettled() bool { return c.sequence > c.settled }

func (c *checkpoint) urgent() bool { return c.flushed > c.settled }

// withCheckpoint calls do with the worker's mutex held. It returns an error if the share has no checkpoint.
func (s *Share) withCheckpoint(do func(*checkpoint)) (err error) {
	s.locked(func() {
		if s.w == nil && s.checkpoint == nil {
			s.checkpoint = &checkpoint{}
		}
		switch {
		case s.w != nil && s.Token == 0:
			err = errors.New("client: a staged share has no checkpoint before Share.Own")
		case s.checkpoint == nil:
			err = errors.New("client: coordsvc granted the subscription without its checkpoint")
		default:
			do(s.checkpoint)
		}
	})
	return err
}

// Checkpoint decodes the value that this or an earlier owner saved last. If there is none, it leaves into unchanged. It
// returns an error if decoding would round an integer, as a float64 or an any does from 2^53 on.
func (s *Share) Checkpoint(into any) (found bool, err error) {
	var value string
	if err := s.withCheckpoint(func(c *checkpoint) { value = c.value }); err != nil || value == "" {
		return false, err
	}
	if err := decodeCheckpoint(value, into); err != nil {
		return true, fmt.Errorf("client: read the checkpoint %.80s: %w", value, err)
	}
	return true, nil
}

// Save replaces the checkpoint, and returns at once. The next heartbeat carries the newest value, and a stop waits for
// it. So only a crash makes the next owner repeat work. nil clears the checkpoint.
func (s *Share) Save(value any) error {
	text, err := encodeCheckpoint(value)
	if err != nil {
		return err
	}
	return s.withCheckpoint(func(c *checkpoint) {
		c.save(text)
		if s.loop != nil {
			s.countReport()
		}
	})
}

func (c *checkpoint) save(text string) {
	c.value = text
	c.hasSaved = true
	c.markChanged()
}

// markUnlisted records that the grant has ended. It sends the value once more if a limit has rejected it, or if it was
// never sent.
func (c *checkpoint) markUnlisted() {
	c.unlisted = true
	if c.hasSaved && (c.sequence == 0 || c.refusal != "") {
		c.markChanged()
	}
}

// continueFrom takes over the value from this process's earlier run, which ended when the worker was cut off.
func (c *checkpoint) continueFrom(own *checkpoint) {
	c.value = own.value
	c.hasSaved = true
	// A step sends the value with its first report, because a save without a report would delete the step's record.
	if !own.step.begun {
		c.markChanged()
	}
}

func (c *checkpoint) beginPeriod(at time.Time) {
	c.steppedAt = at
	c.hasStepped = true
}

// Flush returns when the service has stored what was saved. It waits through an outage. It returns ErrLost if the
// service refuses the value, or the handler's own context ends first.
func (s *Share) Flush(ctx context.Context) error {
	var wanted int64
	err := s.withCheckpoint(func(c *checkpoint) { wanted = s.sendCheckpointSoon(c, atOnce) })
	if err != nil || s.w == nil {
		return err
	}
	for {
		var c checkpoint
		s.locked(func() { c = *s.checkpoint })
		switch {
		case c.settled >= wanted && c.refusal != "":
			return fmt.Errorf("%w: %s", ErrLost, c.refusal)
		case c.settled >= wanted:
			return nil
		case isClosed(s.cancelled):
			return fmt.Errorf("%w: %w", ErrLost, context.Canceled)
		case ctx.Err() != nil:
			return ctx.Err()
		}
		select {
		case <-c.answered:
		case <-s.cancelled:
		case <-ctx.Done():
		}
	}
}

// sendCheckpointSoon schedules the newest save to be sent soon, and returns its sequence number. The caller must hold
// the worker's mutex.
func (s *Share) sendCheckpointSoon(c *checkpoint, pace time.Duration) int64 {
	c.flushed = c.sequence
	if s.w != nil && c.unsettled() {
		s.w.shares.outbox.requestSend(s.w, pace)
	}
	return c.sequence
}
