package model

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/coordsvc/coordsvc/internal/model/ranges"
)

// Workload declares what should run in a group.
type Workload struct {
	Origin

	Overrides

	Group string `json:"group"`
	// Subscriptions are names and ranges, as they were given.
	Subscriptions []string `json:"subscriptions"`
	// Jobs has the period of each declared job.
	Jobs map[string]time.Duration `json:"jobs_ns,omitempty"`
	// AlertAfter is how long a subscription may be unowned or stopping before an alarm is raised. StartWithin is how
	// long it may take to start.
	AlertAfter  time.Duration `json:"alert_after_ns"`
	StartWithin time.Duration `json:"start_within_ns"`
	// ReturnWithin is how long a departed worker's subscriptions are reserved for a restart under the same instance id.
	ReturnWithin time.Duration `json:"return_within_ns,omitempty"`
	// ReportWithin is how long a handler may go without a report before it is stalled. 0 turns the check off.
	ReportWithin time.Duration `json:"report_within_ns,omitempty"`
	// MaxBehind is the largest lag that a subscription may keep. 0 means that there is no limit.
	MaxBehind time.Duration `json:"max_behind_ns,omitempty"`
	// KeepRemoved is how long a removed member's checkpoint and pause are kept, in case the member is added again.
	KeepRemoved time.Duration `json:"keep_removed_ns,omitempty"`
	// DismissAfter is how long an undeclared orphan may go without a worker before it is dismissed automatically. 0
	// means never.
	DismissAfter time.Duration `json:"dismiss_after_ns,omitempty"`
	// StableFor is how long a version must last for its rollout to be complete.
	StableFor time.Duration `json:"stable_for_ns"`
	// MinWorkers is how many workers the group needs, or nil. 0 says that it may be left without any work.
	MinWorkers *int `json:"min_workers,omitempty"`
	// WatchOnly turns placement off.
	WatchOnly bool `json:"watch_only,omitempty"`
	// StopWhenCutOff is true if a worker stops by itself when its heartbeats get no response. Its successor then waits
	// for that.
	StopWhenCutOff bool `json:"stop_when_cut_off,omitempty"`
	// LogsURL is the template for a link to the logs of a run, or "": see LogsOf.
	LogsURL string `json:"logs_url,omitempty"`
}

// DefaultWorkload applies to a group that declares none.
func DefaultWorkload(group string) Workload {
	return Workload{Group: group, AlertAfter: 30 * time.Second, StartWithin: 5 * time.Minute, StableFor: time.Minute}
}

// JobNames returns the names of the declared jobs, sorted.
func (w Workload) JobNames() []string { return slices.Sorted(maps.Keys(w.Jobs)) }

// ScalesToZero reports whether the group may be left without any work.
func (w Workload) ScalesToZero() bool { return w.MinWorkers != nil && *w.MinWorkers == 0 }

// IsRest reports whether a time without a worker was long enough to count as scaling to zero.
func (w Workload) IsRest(gap time.Duration) bool {
	return w.ScalesToZero() && w.DismissAfter > 0 && gap > w.DismissAfter
}

// Phase is the stage of a subscription's ownership: free, starting, serving or stopping.
type Phase string

// The phases, in their order.
const (
	PhaseFree     Phase = "free"
	PhaseStarting Phase = "starting"
	PhaseServing  Phase = "serving"
	PhaseStopping Phase = "stopping"
)

// Grant is one subscription that a worker is to serve.
type Grant struct {
	Subscription string
	Token        uint64
	// Config is the JSON of its member. It is set only while the worker may still have to start the subscription.
	Config string
	// Checkpoint is nil once the subscription runs, and for a preparation.
	Checkpoint *Checkpoint
	// Schedule comes with the Checkpoint of a step.
	Schedule *Schedule
	// Continues is the fencing token of the worker's interrupted run, if that run's checkpoint is still the newest.
	// Otherwise it is 0.
	Continues uint64
	// ExtraStep numbers an operator's request for one more step, or is 0.
	ExtraStep uint64
}

// Stop asks a worker to stop a subscription that it still owns.
type Stop struct {
	Subscription string
	Token        uint64
	Reason       RunEnd
	// Last is true in a drain if no other worker offers the subscription.
	Last bool
	// Patience is how long the worker may let a running step finish, if the move is not urgent.
	Patience time.Duration
}

// ServeList is the complete list of subscriptions that the service tells one worker to run, stop or prepare.
type ServeList struct {
	Grants []Grant
	Stops  []Stop
	// Prepare has the subscriptions that the worker is to load while their owners still serve them. They have no token.
	Prepare []Grant
	// Revision is the number of the ledger entry at which the list was computed.
	Revision uint64
	// Changed is the number of the newest ledger entry that granted or revoked one of the worker's subscriptions. It
	// reveals a grant that was revoked before the worker saw it: Grants looks unchanged, but the worker must still
	// acknowledge this revision.
	Changed        uint64
	StopWhenCutOff bool
}

// WhenCutOff returns the API's value of when_cut_off for a StopWhenCutOff setting.
func WhenCutOff(stop bool) string {
	if stop {
		return "stop"
	}
	return "continue"
}

// Work is a worker's progress on one subscription.
type Work struct {
	Position      int64
	HasPosition   bool
	BehindSeconds float64
	InFlight      int64
	// Reports counts the handler's reports. It is 0 if the worker does not count them.
	Reports int64
}

// NoReport is the value of Work.Reports for a handler that is expected to report progress, but has not done so yet.
const NoReport = -1

// VersionLabel is the label by which placement recognises a rollout.
const VersionLabel = "version"

// AddressLabel is the label that tells routers where a worker takes requests.
const AddressLabel = "address"

// These constants limit patterns, refusals and lags. The size limits ensure that a record fits into one ledger
// entry.
const (
	maxPatterns, maxPatternBytes = 1000, 32 << 10
	maxRefusalBytes              = 16 << 10
	maxBehindSeconds             = 1e10
)

// CheckWorkload validates a workload, and returns all invalid fields in one *InvalidError.
func (l Limits) CheckWorkload(w *Workload) error {
	var wrong FieldErrors
	l.checkID(&wrong, "/group", w.Group)
	l.checkPatterns(&wrong, "/subscriptions", w.Subscriptions)
	l.checkJobs(&wrong, w)
	if w.Source != "" {
		l.checkID(&wrong, "/source", w.Source)
	}
	for _, s := range WorkloadSettings() {
		if problem := s.problemIn(w); problem != "" {
			wrong.Add("/"+s.APIKey(), problem)
		}
	}
	return wrong.Err()
}

func (l Limits) checkJobs(wrong *FieldErrors, w *Workload) {
	names := w.JobNames()
	if len(names) > maxPatterns || len(strings.Join(names, "")) > maxPatternBytes {
		wrong.Add("/jobs", fmt.Sprintf("may have %d names and %d bytes", maxPatterns, maxPatternBytes))
		return
	}
	for _, name := range names {
		if fault := idProblem(name, l.IDBytes); fault != "" {
			wrong.Add("/jobs", "has a name that "+fault)
		} else if r, err := ranges.Parse(name); err == nil && r.Len() > 1 {
			wrong.Add("/jobs"+escapePointer(name), "is a range; give each job by its name")
		} else if period := w.Jobs[name]; period < time.Second || period > MaxJobPeriod {
			wrong.Add("/jobs"+escapePointer(name), fmt.Sprintf("must be from 1 second to %d days", MaxJobPeriod/day))
		}
	}
	if len(names) == 0 || wrong.Err() != nil {
		return
	}
	for _, name := range ranges.Expand(w.Subscriptions) {
		if w.Jobs[name] > 0 {
			wrong.Add("/jobs"+escapePointer(name), "is in subscriptions too, which are expected to run all the time")
		}
	}
}

func (l Limits) checkPatterns(wrong *FieldErrors, pointer string, patterns []string) {
	l.checkPatternsWith(wrong, pointer, patterns, ranges.Parse)
}

// parseOffered parses an entry of can_serve. An open range such as tenant-{..} counts as one name.
func parseOffered(pattern string) (ranges.Range, error) {
	if prefix, isOpen := ranges.Open(pattern); isOpen {
		pattern = prefix
	}
	return ranges.Parse(pattern)
}

// checkPatternsWith validates patterns with the given parser. It does not expand ranges, because every heartbeat
// repeats its list.
func (l Limits) checkPatternsWith(
	wrong *FieldErrors, pointer string, patterns []string, parse func(string) (ranges.Range, error),
) {
	names := 0
	size := 0
	for i, pattern := range patterns {
		r, err := parse(pattern)
		if fault := idProblem(pattern, l.IDBytes); fault != "" {
			wrong.Add(pointer+"/"+strconv.Itoa(i), fault)
		} else if err != nil {
			wrong.Add(pointer+"/"+strconv.Itoa(i), err.Error())
		}
		names += r.Len()
		size += len(pattern)
	}
	switch {
	case len(patterns) > maxPatterns || size > maxPatternBytes:
		wrong.Add(pointer, fmt.Sprintf("has %d entries and %d bytes; it may have %d and %d. Use ranges such as a-{0..99}, "+
			"or add members for a worker's a-{..}",
			len(patterns), size, maxPatterns, maxPatternBytes))
	case names > ranges.MaxNames:
		wrong.Add(pointer, fmt.Sprintf("stands for %d names; the limit is %d", names, ranges.MaxNames))
	}
}

func (l Limits) checkNameList(wrong *FieldErrors, pointer string, names []string) {
	if len(names) > l.Subscriptions || len(strings.Join(names, "")) > l.SubscriptionsBytes {
		wrong.Add(pointer, fmt.Sprintf("may have %d names and %d bytes", l.Subscriptions, l.SubscriptionsBytes))
	}
}

func (l Limits) checkOffer(wrong *FieldErrors, h *Heartbeat) {
	l.checkPatternsWith(wrong, "/can_serve", h.CanServe, parseOffered)
	if h.Incarnation == "" {
		wrong.Add("/incarnation", "is required with can_serve; send a value that is new for every start of the process")
	}
	l.checkNameList(wrong, "/prepared", h.Prepared)
	l.checkNameList(wrong, "/unproved", h.Unproved)
	if h.Capacity < 0 {
		wrong.Add("/capacity", "is negative; 0 means no limit")
	}
	if h.Follows < 0 {
		wrong.Add("/follows", "is negative; send the revision of the newest list that was applied, or 0")
	}
	if h.UnansweredSeconds < 0 {
		wrong.Add("/unanswered_seconds", "is negative; send the time since the last answered heartbeat, or leave it out")
	}
	size := 0
	for name, reason := range h.Cannot {
		if fault := idProblem(name, l.IDBytes); fault != "" {
			wrong.Add("/cannot"+escapePointer(name), "has a key that "+fault)
		}
		size += len(name) + len(reason)
	}
	if size > maxRefusalBytes {
		wrong.Add("/cannot", fmt.Sprintf("has %d bytes; it may have %d", size, maxRefusalBytes))
	}
}

func checkWork(wrong *FieldErrors, work map[string]Work) {
	for name, w := range work {
		if math.IsNaN(w.BehindSeconds) || math.Abs(w.BehindSeconds) > maxBehindSeconds {
			wrong.Add("/work"+escapePointer(name)+"/behind_seconds", "must be at most 10,000,000,000")
		}
		if w.InFlight < 0 {
			wrong.Add("/work"+escapePointer(name)+"/in_flight", "is negative")
		}
	}
}

// MaxLoad bounds the load that a handler reports.
const MaxLoad = 1e15

func checkLoads(wrong *FieldErrors, loads map[string]float64) {
	for name, load := range loads {
		if math.IsNaN(load) || load < 0 || load > MaxLoad {
			wrong.Add("/work"+escapePointer(name)+"/load", "must be from 0 to 1e15")
		}
	}
}

// ExportFormat is the format identifier in a group's export file.
const ExportFormat = "coordsvc-group-1"
