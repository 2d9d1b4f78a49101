package cluster

import (
	"errors"
	"syscall"
)

// A replica that has reached one of its limits rejects requests, some of which may be heartbeats. So the leader marks
// no worker stale meanwhile. A standby reports its rejections to the leader with its next status.

// RecordRejection records that this replica has rejected a request at one of its limits. limit names it for the log.
func (s *forwarder) RecordRejection(limit string) {
	s.opts.OnRejected()
	s.opts.Coordinator.CallerRefused()
	s.refused.Store(true)
	s.logRefusals.Do(func() {
		s.opts.Logger.Warn("limit reached; refusing callers, and pausing stale detection", "limit", limit)
	})
}

// recordIfLocalLimit calls RecordRejection if a request could not be forwarded because of a limit of this replica.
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

// recordStandbyRejection is called on the leader when a standby reports that it has rejected requests.
func (s *forwarder) recordStandbyRejection(identity string) {
	s.opts.Coordinator.CallerRefused()
	s.logRefusals.Do(func() {
		s.opts.Logger.Warn("a standby is refusing callers; pausing stale detection", "replica", identity)
	})
}
