package state

import (
	"cmp"
	"encoding/json"
	"fmt"
	"hash/crc32"
	"strings"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
)

// A run that is going has a peer's record, which gives it a heartbeat timeout and a version. It owns nothing, and its
// result goes to the record of its job.

// JobResult is how a run has ended.
type JobResult string

// The results. An interrupted run was asked to stop, and a lost one has ended without saying how.
const (
	JobRunSucceeded   JobResult = "succeeded"
	JobRunFailed      JobResult = "failed"
	JobRunInterrupted JobResult = "interrupted"
	JobRunLost        JobResult = "lost"
)

// JobRun is a run of a job that has ended.
type JobRun struct {
	model.Process

	Version string    `json:"version,omitempty"`
	Result  JobResult `json:"result,omitempty"`
	// BeganAt is when the run began. StoppedAt is when it ended, was asked to stop, or was last heard.
	BeganAt   time.Time `json:"began_at,omitzero"`
	StoppedAt time.Time `json:"stopped_at,omitzero"`
	// HeardAt and EndedAt are when the service learned of its beginning and of its result, which an outage delays.
	HeardAt time.Time `json:"heard_at,omitzero"`
	EndedAt time.Time `json:"ended_at"`
	// ExitCode is nil if the run has reported none.
	ExitCode *int `json:"exit_code,omitempty"`
	// Stderr has the last lines of a bad run's standard error, if its agent reports them.
	Stderr string `json:"stderr,omitempty"`
	// Dismissed is true if an operator has accepted its failure.
	Dismissed bool `json:"dismissed,omitempty"`
}

// Duration returns for how long the run is known to have worked.
func (r JobRun) Duration() time.Duration { return max(r.StoppedAt.Sub(r.BeganAt), 0) }

// JobEnd is what the last notification of a job's run has said.
type JobEnd struct {
	At     time.Time     `json:"at"`
	Within time.Duration `json:"within_ns"`
	Failed bool          `json:"failed,omitempty"`
	// BeganAt and StoppedAt equal At, unless the notification has said when the run began and stopped.
	BeganAt   time.Time `json:"began_at,omitzero"`
	StoppedAt time.Time `json:"stopped_at,omitzero"`
}

// JobEnd returns how a peer's run of a job has ended, or nil. The receiver may be nil.
func (p *Peer) JobEnd() *JobEnd {
	if !p.IsWatched() || p.Drain == nil {
		return nil
	}
	return p.Drain.Job
}

// IsJobRun reports whether the peer has said that it is a run of a job. The receiver may be nil.
func (p *Peer) IsJobRun() bool {
	return p.IsWatched() && !p.IsReplacement() && (p.NextRunWithin > 0 || p.JobEnd() != nil)
}

// isStoppingJobRun reports whether the peer is a run that has been asked to stop, and is still going.
func (p *Peer) isStoppingJobRun() bool {
	return p.IsJobRun() && p.Drain != nil && p.JobEnd() == nil && p.MayHaveRuns()
}

// JobResult returns how a watched worker's process has ended as a run of a job, or nil if it is going. The process may
// have been started by hand, without the job's period.
func (p *Peer) JobResult() *JobRun {
	end := p.JobEnd()
	if end == nil && p.MayHaveRuns() {
		return nil
	}
	if end == nil && (p.Drain == nil || !p.Drain.Final && !p.AnnouncedFailure()) {
		return p.LostRun(cmp.Or(p.SilentSince, p.LastSeen), p.Since)
	}
	said := p.Drain.ExitReport()
	run := p.endedRun(JobRunSucceeded, cmp.Or(cmp.Or(end, &JobEnd{}).At, p.Drain.FinishedAt, p.Since))
	run.ExitCode = said.ExitCode
	if end != nil && !end.BeganAt.IsZero() {
		run.BeganAt, run.StoppedAt = model.Earlier(run.BeganAt, end.BeganAt), end.StoppedAt
	}
	switch {
	case said.Interrupted, end == nil && !p.AnnouncedFailure() && (said.ExitCode == nil || *said.ExitCode != 0):
		run.Result = JobRunInterrupted
		run.StoppedAt = model.Earlier(run.StoppedAt, p.Drain.ReceivedAt)
	case end != nil && end.Failed, end == nil && p.AnnouncedFailure():
		run.Result = JobRunFailed
	default:
		return run
	}
	run.Stderr = model.TruncateDetail(said.Stderr)
	return run
}

// LostRun returns the result of a process that has ended without saying how.
func (p *Peer) LostRun(lastHeard, noticed time.Time) *JobRun {
	run := p.endedRun(JobRunLost, noticed)
	run.StoppedAt = model.Later(run.BeganAt, lastHeard).UTC()
	return run
}

func (p *Peer) endedRun(result JobResult, at time.Time) *JobRun {
	return &JobRun{
		Process: model.Process{ID: p.InstanceID(), Incarnation: p.Incarnation}, Version: p.Version(), Result: result,
		BeganAt: model.Earlier(p.ProcessStart(), at).UTC(), StoppedAt: at.UTC(),
		HeardAt: p.ProcessStart().UTC(), EndedAt: at.UTC(),
	}
}

const runMark = "#"

func runSuffix(incarnation string) string {
	return fmt.Sprintf("%s%08x", runMark, crc32.ChecksumIEEE([]byte(incarnation)))
}

// InstanceID returns the id that the peer's process sends, which RecordID may have extended.
func (p *Peer) InstanceID() string {
	if !p.IsJobRun() {
		return p.ID
	}
	return strings.TrimSuffix(p.ID, runSuffix(p.Incarnation))
}

// RecordID returns the id of the record that a process's message is for. Runs of jobs may overlap under one instance
// id, so each has a record of its own. isRun is true if the message has a job's period.
func (t *Peers) RecordID(k model.PeerKey, incarnation string, isRun bool) string {
	own := t.LookUp(k.Group, k.InstanceID)
	if incarnation != "" {
		id := k.InstanceID + runSuffix(incarnation)
		if (own == nil || own.Incarnation != incarnation) && (isRun || t.LookUp(k.Group, id) != nil) {
			return id
		}
		return k.InstanceID
	}
	if own == nil || isRun && !own.MayHaveRuns() { // a hook or an operator does not know the incarnation
		for _, p := range t.From(Name(k.Group, k.InstanceID+runMark), k.Group) {
			if !strings.HasPrefix(p.ID, k.InstanceID+runMark) {
				break
			}
			if p.MayHaveRuns() && p.InstanceID() == k.InstanceID {
				return p.ID
			}
		}
	}
	return k.InstanceID
}

// ExitReport is what the agent says of its program in a shutdown notification's metadata.
type ExitReport struct {
	ExitCode    *int   `json:"exit_code"`
	Interrupted bool   `json:"interrupted"`
	Stderr      string `json:"stderr"`
}

// ExitReport reads the drain's metadata.
func (n *Drain) ExitReport() (said ExitReport) {
	_ = json.Unmarshal(n.Metadata, &said) // a worker may send any metadata
	return said
}
