package model

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"
)

// IntentDetail is the error for an unknown intent.
const IntentDetail = "must be one of graceful, maintenance, preemption, health_failure"

// Limits bounds what one message may hold.
type Limits struct {
	// IDBytes bounds ids, groups, subscriptions and incarnations.
	IDBytes int
	// Subscriptions and SubscriptionsBytes bound one peer's list: how many, and how long together.
	Subscriptions      int
	SubscriptionsBytes int
	Labels             int
	LabelKeyBytes      int
	LabelValueBytes    int
	MetadataBytes      int
	// MaxInFlight is the largest in-flight count. The default is the largest integer that every JSON parser represents
	// exactly.
	MaxInFlight int64
	// MaxDrain is the longest drain window.
	MaxDrain    time.Duration
	MinPriority int64
	MaxPriority int64
}

// MaxDrainSetting is the largest value of Limits.MaxDrain.
const MaxDrainSetting = 365 * 24 * time.Hour

// DefaultLimits are the limits of a service that sets none.
func DefaultLimits() Limits {
	return Limits{
		IDBytes:            255,
		Subscriptions:      1000,
		SubscriptionsBytes: 56 << 10,
		Labels:             64,
		LabelKeyBytes:      255,
		LabelValueBytes:    255,
		MetadataBytes:      16 << 10,
		MaxInFlight:        1<<53 - 1,
		MaxDrain:           24 * time.Hour,
		MinPriority:        math.MinInt32,
		MaxPriority:        math.MaxInt32,
	}
}

// maxProgress is the largest integer that every JSON parser represents exactly.
const maxProgress = 1<<53 - 1

// CheckHeartbeat validates a heartbeat, and returns all invalid fields in one *InvalidError. It does not allocate when
// there are none.
func (l Limits) CheckHeartbeat(h *Heartbeat) error {
	var wrong FieldErrors
	l.checkID(&wrong, "/instance_id", h.InstanceID)
	l.checkID(&wrong, "/group", h.Group)
	l.checkSubscriptions(&wrong, h.Subscriptions)
	l.checkPending(&wrong, h)
	l.checkInFlight(&wrong, h.InFlightCount)
	if !(h.LoadFactor >= 0) || math.IsInf(h.LoadFactor, 1) {
		wrong.Add("/load_factor", "must be a finite number of at least 0")
	}
	if h.Progress < 0 || h.Progress > maxProgress {
		wrong.Add("/progress", fmt.Sprintf("is %d; it must be from 0 to %d", h.Progress, int64(maxProgress)))
	}
	if c := h.Messages; c != nil && (min(c.Succeeded, c.Failed) < 0 || max(c.Succeeded, c.Failed) > maxProgress) {
		wrong.Add("/messages", fmt.Sprintf("must have counts from 0 to %d", int64(maxProgress)))
	}
	l.checkIncarnation(&wrong, h.Incarnation)
	l.checkLabels(&wrong, h.Labels)
	if h.CanServe != nil {
		l.checkOffer(&wrong, h)
		if h.Replacement {
			wrong.Add("/replacement", "is set together with can_serve; coordsvc moves placed work by itself")
		}
	}
	checkNextRun(&wrong, h.NextRunWithin)
	checkWork(&wrong, h.Work)
	checkLoads(&wrong, h.Loads)
	return wrong.Err()
}

// CheckShutdown validates a shutdown notification, and returns all invalid fields in one *InvalidError. Exactly one of
// ExpectedCompletionAt and DrainTimeout must be set, so the caller applies the default first.
func (l Limits) CheckShutdown(n *Shutdown) error {
	var wrong FieldErrors
	l.checkShutdownFields(&wrong, n)
	if !n.HasDrainTimeout && windowEndsBeforeStart(n) {
		wrong.Add("/expected_completion_at", "is before initiated_at; a drain ends at or after its start")
	}
	return wrong.Err()
}

// CheckShutdownFromBus is like CheckShutdown, but accepts a drain that ends before it starts. A sender on the bus would
// never see the error, so such a drain is treated as having no length.
func (l Limits) CheckShutdownFromBus(n *Shutdown) error {
	var wrong FieldErrors
	l.checkShutdownFields(&wrong, n)
	return wrong.Err()
}

// CheckAssignment validates an assignment, and returns all invalid fields in one *InvalidError. The source is empty for
// work that no peer has served.
func (l Limits) CheckAssignment(a *Assignment) error {
	var wrong FieldErrors
	l.checkID(&wrong, "/target_instance_id", a.TargetInstanceID)
	l.checkID(&wrong, "/group", a.Group)
	l.checkSubscriptions(&wrong, a.Subscriptions)
	if a.SourceInstanceID != "" {
		l.checkID(&wrong, "/source_instance_id", a.SourceInstanceID)
	}
	if a.Priority < l.MinPriority || a.Priority > l.MaxPriority {
		wrong.Add("/priority", fmt.Sprintf("is %d; it must be from %d to %d", a.Priority, l.MinPriority, l.MaxPriority))
	}
	if a.ID != "" {
		l.checkID(&wrong, "/id", a.ID)
	}
	return wrong.Err()
}

// CheckID validates an instance id, a group name or a subscription name. pointer is the JSON pointer for the error.
func (l Limits) CheckID(pointer, value string) error {
	var wrong FieldErrors
	l.checkID(&wrong, pointer, value)
	return wrong.Err()
}

func (l Limits) checkShutdownFields(wrong *FieldErrors, n *Shutdown) {
	l.checkID(wrong, "/instance_id", n.InstanceID)
	l.checkID(wrong, "/group", n.Group)
	if !n.Intent.Valid() {
		wrong.Add("/intent", IntentDetail)
	}
	l.checkDrainWindow(wrong, n)
	l.checkSubscriptions(wrong, n.Subscriptions)
	l.checkInFlight(wrong, n.InFlightCount)
	if len(n.Metadata) > l.MetadataBytes {
		wrong.Add("/metadata", fmt.Sprintf("has %d bytes; at most %d are kept", len(n.Metadata), l.MetadataBytes))
	}
	l.checkIncarnation(wrong, n.Incarnation)
	checkNextRun(wrong, n.NextRunWithin)
	checkAgo(wrong, "/began_seconds_ago", n.BeganAgo)
	checkAgo(wrong, "/stopped_seconds_ago", n.StoppedAgo)
}

func checkAgo(wrong *FieldErrors, pointer string, ago time.Duration) {
	if ago < 0 || ago > 365*day {
		wrong.Add(pointer, "must be from 0 to a year")
	}
}

func checkNextRun(wrong *FieldErrors, within time.Duration) {
	if within != 0 && (within < time.Second || within > MaxJobPeriod) {
		wrong.Add("/next_run_within_seconds", fmt.Sprintf("must be from 1 second to %d days", MaxJobPeriod/day))
	}
}

func (l Limits) checkDrainWindow(wrong *FieldErrors, n *Shutdown) {
	hasCompletion := !n.ExpectedCompletionAt.IsZero()
	switch {
	case n.HasDrainTimeout && hasCompletion:
		wrong.Add("/drain_timeout_seconds", "cannot be combined with expected_completion_at; send one of them")
	case n.HasDrainTimeout && n.DrainTimeout < 0:
		wrong.Add("/drain_timeout_seconds", "is negative; a drain lasts 0 seconds or more")
	case n.HasDrainTimeout && n.DrainTimeout > l.longestAnnouncedDrain():
		wrong.Add("/drain_timeout_seconds", l.drainDetail())
	case !n.HasDrainTimeout && !hasCompletion:
		wrong.Add("/expected_completion_at", "is required unless drain_timeout_seconds is given")
	case hasCompletion && windowTooLong(n, l.longestAnnouncedDrain()):
		wrong.Add("/expected_completion_at", l.drainDetail())
	}
}

// longestAnnouncedDrain is at least the hour of client.Options.DrainWindow, whose sender does not know MaxDrain.
// The rules shorten the drain to that limit.
func (l Limits) longestAnnouncedDrain() time.Duration { return max(l.MaxDrain, time.Hour) }

func (l Limits) drainDetail() string {
	seconds := strconv.FormatFloat(l.longestAnnouncedDrain().Seconds(), 'f', -1, 64)
	return fmt.Sprintf("makes the drain longer than %s seconds", seconds)
}

// windowEndsBeforeStart compares the two ends in the sender's own clock; without a start there is nothing to compare.
func windowEndsBeforeStart(n *Shutdown) bool {
	return !n.InitiatedAt.IsZero() && !n.ExpectedCompletionAt.IsZero() && n.ExpectedCompletionAt.Before(n.InitiatedAt)
}

func windowTooLong(n *Shutdown, longest time.Duration) bool {
	return !n.InitiatedAt.IsZero() && n.ExpectedCompletionAt.Sub(n.InitiatedAt) > longest
}

func (l Limits) checkInFlight(wrong *FieldErrors, count int64) {
	if count < 0 || count > l.MaxInFlight {
		wrong.Add("/in_flight_count", fmt.Sprintf("is %d; it must be from 0 to %d", count, l.MaxInFlight))
	}
}

func (l Limits) checkIncarnation(wrong *FieldErrors, value string) {
	if value != "" {
		l.checkID(wrong, "/incarnation", value)
	}
}

func (l Limits) checkID(wrong *FieldErrors, pointer, value string) {
	if fault := idProblem(value, l.IDBytes); fault != "" {
		wrong.Add(pointer, fault)
	}
}

func idProblem(value string, limit int) string {
	if value == "" {
		return fmt.Sprintf("is empty; it must have 1 to %d bytes", limit)
	}
	return textProblem(value, limit)
}

func (l Limits) checkSubscriptions(wrong *FieldErrors, subscriptions []string) {
	if len(subscriptions) > l.Subscriptions {
		wrong.Add("/subscriptions",
			fmt.Sprintf("has %d entries; a worker may have %d", len(subscriptions), l.Subscriptions))
	}
	total := 0
	for i, subscription := range subscriptions {
		total += len(subscription)
		if fault := idProblem(subscription, l.IDBytes); fault != "" {
			wrong.Add("/subscriptions/"+strconv.Itoa(i), fault)
		}
	}
	if total > l.SubscriptionsBytes {
		wrong.Add("/subscriptions",
			fmt.Sprintf("has %d bytes together; a worker may have %d", total, l.SubscriptionsBytes))
	}
}

// checkPending validates the pending list. It counts towards the limits of the subscriptions, because one record stores
// both.
func (l Limits) checkPending(wrong *FieldErrors, h *Heartbeat) {
	if len(h.Pending) == 0 {
		return
	}
	for i, name := range h.Pending {
		l.checkID(wrong, "/pending/"+strconv.Itoa(i), name)
	}
	if !l.FitsRecord(h) {
		names, bytes := reportSize(h)
		wrong.Add("/pending", fmt.Sprintf("has %d names and %d bytes together with subscriptions; a worker may have %d and %d",
			names, bytes, l.Subscriptions, l.SubscriptionsBytes))
	}
}

// FitsRecord reports whether a heartbeat's running and pending names are within the limits of a peer's record.
func (l Limits) FitsRecord(h *Heartbeat) bool {
	names, bytes := reportSize(h)
	return names <= l.Subscriptions && bytes <= l.SubscriptionsBytes
}

func reportSize(h *Heartbeat) (names, bytes int) {
	all := h.Subscriptions
	if len(h.Pending) > 0 {
		all = RemoveDuplicates(slices.Concat(h.Subscriptions, h.Pending))
	}
	for _, name := range all {
		bytes += len(name)
	}
	return len(all), bytes
}

func (l Limits) checkLabels(wrong *FieldErrors, labels map[string]string) {
	if len(labels) > l.Labels {
		wrong.Add("/labels", fmt.Sprintf("has %d labels; a worker may have %d", len(labels), l.Labels))
	}
	for key, value := range labels {
		if fault := idProblem(key, l.LabelKeyBytes); fault != "" {
			wrong.Add("/labels"+escapePointer(key), "has a key that "+fault)
		}
		if fault := textProblem(value, l.LabelValueBytes); fault != "" {
			wrong.Add("/labels"+escapePointer(key), fault)
		}
	}
}

// textProblem returns what is wrong with a text, or "" if it is UTF-8 of at most limit bytes without control
// characters.
func textProblem(text string, limit int) string {
	if len(text) > limit {
		return fmt.Sprintf("has %d bytes; it may have %d", len(text), limit)
	}
	for i := range len(text) {
		if c := text[i]; c < ' ' || c >= 0x7f {
			return nonASCIIProblem(text[i:])
		}
	}
	return ""
}

// nonASCIIProblem is the slow path of textProblem, for the text from the first byte that is not printable ASCII.
func nonASCIIProblem(text string) string {
	if !utf8.ValidString(text) {
		return "is not UTF-8"
	}
	if at := strings.IndexFunc(text, unicode.IsControl); at >= 0 {
		r, _ := utf8.DecodeRuneInString(text[at:])
		return fmt.Sprintf("holds the control character %U; send printable characters", r)
	}
	return ""
}
