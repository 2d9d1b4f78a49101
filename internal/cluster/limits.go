package cluster

import (
	"errors"
	"syscall"
)

// A replica at one of its own limits refuses callers, and cannot know which of them are workers. So the leader marks
// no worker stale meanwhile. A standby reports its refusals to the leader with its next status.

// NoteRefusal records that this replica could not let a caller in. limit names the cause for the log.
func (s *forwarder) RecordRejection(limit string) {
	s.opts.OnRejected()
	s.opts.Coordinator.CallerRefused()
	s.refused.Store(true)
	s.logRefusals.Do(func() {
		s.opts.Logger.Warn("limit reached; refusing callers, and pausing stale detection", "limit", limit)
	})
}

// noteOwnLimit records a refusal if a request could not be forwarded because of a limit of this replica.
func (s *forwarder) recordIfLocalLimit(err error) {
	switch {
	case errors.Is(err, errTooMany):
		s.RecordRejection("requests that wait for a leader")
	case errors.Is(err, syscall.EMFILE), errors.Is(err, syscall.ENFILE):
		s.RecordRejection("open files")
	case errors.Is(err, syscall.EADDRNOTAVAIL):
		s.RecordRejection("local ports")
	}
}

// noteStandbyRefusal acts on a status that reports refusals, while this replica leads.
func (s *forwarder) recordStandbyRejection(identity string) {
	s.opts.Coordinator.CallerRefused()
	s.logRefusals.Do(func() {
		s.opts.Logger.Warn("a standby is refusing callers; pausing stale detection", "replica", identity)
	})
}
