package client

import (
	"context"
	"errors"
	"fmt"
	"time"
)

// MaxCheckpoint is the most bytes of JSON that Share.Save takes.
const MaxCheckpoint = 1 << 10

var (
	// ErrLost means that a checkpoint may not be stored, because the handler no longer owns its subscription.
	ErrLost = errors.New("client: the subscription has ended for this process")
	// ErrNoCheckpoints means that the service is too old.
	ErrNoCheckpoints = errors.New("client: this version of coordsvc keeps no checkpoints; upgrade the service")
)

// checkpoint is that of one grant. The worker's lock guards it.
type checkpoint struct {
	token int64
	// value is JSON, or "".
	value     string
	steppedAt time.Time
	// hasSaved and hasStepped say which of the two this process has changed.
	hasSaved, hasStepped bool
	step                 stepRecord
	// sequence numbers the saves. The service has answered those up to settled. Those up to flushed are urgent.
	sequence, settled, flushed int64
	// refusal is why the service has not stored the save with the number settled, or "".
	refusal string
	// unlisted is true once a list has come without this grant.
	unlisted bool
	// sentAt is when a request last had it.
	sentAt time.Time
	// onChange is nil without a worker.
	onChange func()
	// answered is closed and replaced when settled changes.
	answered chan struct{}
}

// change numbers a new save.
func (c *checkpoint) markChanged() {
	c.sequence++
	if c.onChange != nil {
		c.onChange()
	}
}

func (c *checkpoint) unsettled() bool { return c.sequence > c.settled }

func (c *checkpoint) urgent() bool { return c.flushed > c.settled }

// withCheckpoint calls do under the lock, unless the share has no checkpoint.
func (s *Share) withCheckpoint(do func(*checkpoint)) (err error) {
	s.locked(func() {
		if s.w == nil && s.checkpoint == nil {
			s.checkpoint = &checkpoint{}
		}
		switch {
		case s.w != nil && s.Token == 0:
			err = errors.New("client: a staged share has no checkpoint before Share.Own")
		case s.checkpoint == nil:
			err = ErrNoCheckpoints
		default:
			do(s.checkpoint)
		}
	})
	return err
}

// Checkpoint decodes the value that this or an earlier owner saved last. If there is none, it leaves into alone.
// It is an error if into would round a whole number, as a float64 or an any does from 2^53 on.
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

// unlist gives a value a last chance that a limit has refused, or that no step has sent yet.
func (c *checkpoint) markUnlisted() {
	c.unlisted = true
	if c.hasSaved && (c.sequence == 0 || c.refusal != "") {
		c.markChanged()
	}
}

// goOnFrom takes the value of this process's run that was cut off.
func (c *checkpoint) continueFrom(own *checkpoint) {
	c.value = own.value
	c.hasSaved = true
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

// hurryCheckpoint has the newest save sent soon, and returns its number. The lock is held.
func (s *Share) sendCheckpointSoon(c *checkpoint, pace time.Duration) int64 {
	c.flushed = c.sequence
	if s.w != nil && c.unsettled() {
		s.w.shares.outbox.requestSend(s.w, pace)
	}
	return c.sequence
}
