package state

import (
	"cmp"
	"iter"
	"maps"
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
)

// These limit the size of a RolloutLog.
const (
	MaxSamples  = 120
	maxCrashes  = 20
	MaxGapsKept = 10
)

// RolloutLog has the data for a rollout's chart and summary. It is a separate record, because the Rollout is rewritten
// at each move.
type RolloutLog struct {
	Group  string `json:"group"`
	Number uint64 `json:"number"`
	// Samples are sorted by time. Each sample is valid until the next one.
	Samples []Sample `json:"samples,omitempty"`
	// CrashCount counts the crashed processes of the new version, and Crashes has the newest of them.
	CrashCount int     `json:"crash_count,omitempty"`
	Crashes    []Crash `json:"crashes,omitempty"`
	// Failures counts the runs of placed work that have failed on the new version, while their process lived on.
	Failures int `json:"failures,omitempty"`
	// Gaps has the subscriptions with the longest gaps, the longest first.
	Gaps []WorkGap `json:"gaps,omitempty"`
	// Completion is set once the version has had trouble after its rollout was complete.
	Completion *Completion `json:"completion,omitempty"`
}

// Repetitive marks the record for compression at any size.
func (*RolloutLog) Repetitive() {}

// Sample is one point of a rollout's chart: how many subscriptions were in each state at that time.
type Sample struct {
	Segments

	// At is in Unix milliseconds.
	At int64 `json:"at"`
	// Crashes is the total number of crashes up to this sample.
	Crashes int32 `json:"crashes,omitempty"`
}

// Time returns the time of the sample.
func (s *Sample) Time() time.Time { return time.UnixMilli(s.At).UTC() }

func (s *Sample) repeats(earlier []Sample) bool {
	n := len(earlier)
	return n > 0 && earlier[n-1].Segments == s.Segments && earlier[n-1].Crashes == s.Crashes
}

// WorkGap is a time for which a subscription did not run.
type WorkGap struct {
	Subscription string        `json:"subscription"`
	Length       time.Duration `json:"length_ns"`
}

// AddSample appends a sample, unless it repeats the last. Beyond MaxSamples, it merges the two neighbours that cover
// the shortest time into the worse of them, so that a brief outage stays visible. It may change the given slice.
func AddSample(samples []Sample, next Sample) []Sample {
	if next.repeats(samples) {
		return samples
	}
	samples = append(samples, next)
	if len(samples) <= MaxSamples {
		return samples
	}
	covered := func(i int) int64 { return samples[i+2].At - samples[i].At }
	shortest := 0
	for i := range len(samples) - 2 {
		if covered(i) < covered(shortest) {
			shortest = i
		}
	}
	if samples[shortest+1].Down() > samples[shortest].Down() {
		samples[shortest].Segments = samples[shortest+1].Segments
	}
	return slices.Delete(samples, shortest+1, shortest+2)
}

// WithGap returns the longest gaps, with at most one for each subscription. It does not change the given slice.
func WithGap(gaps []WorkGap, gap WorkGap) (_ []WorkGap, changed bool) {
	same := func(g WorkGap) bool { return g.Subscription == gap.Subscription }
	if i := slices.IndexFunc(gaps, same); gap.Length <= 0 || i >= 0 && gaps[i].Length >= gap.Length ||
		len(gaps) == MaxGapsKept && compareGaps(gap, gaps[len(gaps)-1]) > 0 {
		return gaps, false
	}
	gaps = append(slices.DeleteFunc(slices.Clone(gaps), same), gap)
	slices.SortFunc(gaps, compareGaps)
	return gaps[:min(len(gaps), MaxGapsKept)], true
}

// LongestGap returns the length of the longest gap in a sorted list, or 0 if the list is empty.
func LongestGap(gaps []WorkGap) time.Duration {
	if len(gaps) == 0 {
		return 0
	}
	return gaps[0].Length
}

func compareGaps(a, b WorkGap) int {
	return cmp.Or(cmp.Compare(b.Length, a.Length), cmp.Compare(a.Subscription, b.Subscription))
}

func (r *Rollout) logName() string { return Name(r.Group, descending(r.Number)) }

// LogOf returns a rollout's log. It is empty if an older release recorded the rollout.
func (s *State) LogOf(r *Rollout) RolloutLog {
	return *cmp.Or(s.RolloutLogs.Get(r.logName()), &RolloutLog{Group: r.Group, Number: r.Number})
}

// CurrentRollout returns a group's unfinished rollout of placed or watched workers, or nil.
func (s *State) CurrentRollout(group string) *Rollout {
	return cmp.Or(s.Rollouts.Current(group), s.WatchedRollouts.Current(group))
}

// NewestRollout returns a group's current rollout of placed or watched workers, or else the one that began last.
func (s *State) NewestRollout(group string) *Rollout {
	placed, watched := s.Rollouts.Newest(group), s.WatchedRollouts.Newest(group)
	if placed != nil && watched != nil && watched.Number > placed.Number {
		placed = nil
	}
	return cmp.Or(s.CurrentRollout(group), placed, watched)
}

// EmitVerdict emits rollout.judged. detail may be "".
func (d *Draft) EmitVerdict(r *Rollout, verdict model.Verdict, detail string) {
	d.Emit(model.EventRolloutJudged,
		model.EventData{Group: r.Group, Version: r.Version, Verdict: verdict, Detail: model.TruncateDetail(detail)})
}

// logEdits buffers the changes to rollout logs, so that many simultaneous crashes cause only one write in each ledger
// entry.
type logEdits struct {
	editedLogs map[string]*RolloutLog
	// preludes has the chart samples of the groups that have orphans but no rollout yet, in case a rollout follows.
	preludes map[string][]Sample
	// SampledAt is when the current rollouts were last compared with their logs, and JudgedAt when the watched ones
	// were last judged.
	SampledAt, JudgedAt, LogsStoredAt time.Time
}

// NewestLog returns a rollout's log, including the changes that are not stored yet.
func (d *Draft) NewestLog(r *Rollout) RolloutLog {
	if edited := d.editedLogs[r.logName()]; edited != nil {
		return *edited
	}
	return d.LogOf(r)
}

func (d *Draft) editLog(r *Rollout, l *RolloutLog) {
	if d.editedLogs == nil {
		d.editedLogs = map[string]*RolloutLog{}
	}
	d.editedLogs[r.logName()] = l
}

// RecordSample adds the group's current subscription counts to a rollout's log, if they have changed.
func (d *Draft) RecordSample(r *Rollout) {
	l := d.NewestLog(r)
	next := Sample{Segments: d.Segments(r.Group, r), At: d.Now.UnixMilli(), Crashes: count32(l.CrashCount)}
	if next.repeats(l.Samples) {
		return
	}
	l.Samples = AddSample(slices.Clone(l.Samples), next)
	d.editLog(r, &l)
}

// RecordGap adds a gap to a rollout's log, if it is among the longest.
func (d *Draft) RecordGap(r *Rollout, gap WorkGap) {
	l := d.NewestLog(r)
	if gaps, changed := WithGap(l.Gaps, gap); changed {
		l.Gaps = gaps
		d.editLog(r, &l)
	}
}

// SampleBeforeRollout samples a group without a rollout while it has orphans, because a deploy may stop the old workers
// first.
func (d *Draft) SampleBeforeRollout(group string) {
	if d.Peers.Orphaned(group) == 0 {
		delete(d.preludes, group)
		return
	}
	if d.preludes == nil {
		d.preludes = map[string][]Sample{}
	}
	d.preludes[group] = AddSample(d.preludes[group], Sample{Segments: d.Segments(group, nil), At: d.Now.UnixMilli()})
}

// AdoptEarlySamples starts the log of a new rollout with the chart's points from before the new version appeared.
func (d *Draft) AdoptEarlySamples(r *Rollout) {
	d.editLog(r, &RolloutLog{Group: r.Group, Number: r.Number, Samples: d.preludes[r.Group]})
	delete(d.preludes, r.Group)
}

// RecordCrash adds a crash of the new version to a rollout's log.
func (d *Draft) RecordCrash(r *Rollout, crash *Crash) {
	d.keepCompletion(r)
	l := d.NewestLog(r)
	l.CrashCount++
	l.Crashes = slices.Concat(l.Crashes[max(len(l.Crashes)+1-maxCrashes, 0):], []Crash{*crash})
	d.editLog(r, &l)
}

// RecordFailure counts a failed run of the new version in a rollout's log.
func (d *Draft) RecordFailure(r *Rollout) {
	d.keepCompletion(r)
	l := d.NewestLog(r)
	l.Failures++
	d.editLog(r, &l)
}

// WithdrawCrash removes a crash from a rollout's log, after the process has turned out to be alive.
func (d *Draft) WithdrawCrash(r *Rollout, of model.Process) {
	d.keepCompletion(r)
	l := d.NewestLog(r)
	l.CrashCount = max(l.CrashCount-1, 0)
	l.Crashes = slices.DeleteFunc(slices.Clone(l.Crashes), func(c Crash) bool { return c.Process == of })
	d.editLog(r, &l)
}

// trackBeginOrEnd adds a rollout to BegunOrEnded if it is new or has ended. It must be called before the rollout is
// written to its table.
func (d *Draft) trackBeginOrEnd(t *Rollouts, r *Rollout) {
	if r.End != "" || !t.Contains(r) {
		d.BegunOrEnded = append(d.BegunOrEnded, r)
	}
}

// StoreLogs writes the edited logs, as long as the ledger entry has room.
func (d *Draft) StoreLogs() {
	if len(d.editedLogs) == 0 {
		return
	}
	d.LogsStoredAt = d.Now
	for _, name := range slices.Sorted(maps.Keys(d.editedLogs)) {
		if d.Full() {
			return
		}
		put(d, &d.RolloutLogs, name, d.editedLogs[name])
		delete(d.editedLogs, name)
	}
}

// IsEmpty reports whether the ledger entry has nothing to store so far.
func (d *Draft) IsEmpty() bool { return len(d.entry.Writes())+len(d.emitted) == 0 }

// CurrentRollouts yields the unfinished rollouts of placed and watched workers.
func (s *State) CurrentRollouts() iter.Seq[*Rollout] {
	return func(yield func(*Rollout) bool) {
		for _, t := range []*Rollouts{&s.Rollouts, &s.WatchedRollouts} {
			for r := range t.AllCurrent() {
				if !yield(r) {
					return
				}
			}
		}
	}
}

// ForgetRollout deletes an ended rollout from its table, together with its log.
func (d *Draft) ForgetRollout(t *Rollouts, r *Rollout) {
	put(d, &t.Table, r.name(), nil)
	put(d, &d.RolloutLogs, r.logName(), nil)
	delete(d.editedLogs, r.logName())
}

// ForgetExcessRollouts deletes a group's oldest rollout if the table has more than RolloutsKept.
func (d *Draft) ForgetExcessRollouts(t *Rollouts, group string) {
	if all := slices.Collect(t.Of(group)); len(all) > RolloutsKept {
		d.ForgetRollout(t, all[RolloutsKept])
	}
}
