package faults

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"
)

// The service's and the clients' defaults.
const (
	heartbeatTimeout  = 15 * time.Second
	disconnectTimeout = 3 * time.Second
	lease             = 15 * time.Second
	// stopMargin is how long the service waits for a cut-off worker to stop by itself.
	stopMargin = 2 * time.Second
)

// The first two groups are named after their when_cut_off.
const continuing, stopping, election = "continue", "stop", "election"

// The workers of the group stepping print steps instead of runs, so it is in neither list.
const stepping = "steps"

var (
	placedGroups = []string{continuing, stopping}
	allGroups    = []string{continuing, stopping, election}
)

// The workers of a placed group offer eight subscriptions. Its workload declares seven, and the last is a member.
const (
	offered  = "s-{..}"
	declared = "s-{0..6}"
	member   = "s-7"
)

// work is a subscription, or the leadership of the election.
type work struct{ group, name string }

func (w work) String() string { return w.group + "/" + w.name }

func worksOf(group string) (works []work) {
	if group == election {
		return []work{{election, "chief"}}
	}
	for i := range 8 {
		works = append(works, work{group, fmt.Sprint("s-", i)})
	}
	return works
}

// span is a time interval. All instants count from the start of the world.
type span struct{ from, to time.Duration }

// never is the end of a span that is still open.
const never = 1000 * time.Hour

func (s span) contains(t time.Duration) bool { return s.from <= t && t <= s.to }

func (s span) overlap(o span) time.Duration { return max(0, min(s.to, o.to)-max(s.from, o.from)) }

func seconds(d time.Duration) string { return fmt.Sprintf("%.1f s", d.Seconds()) }

// life is the record of one process.
type life struct {
	// label is unique. A worker's id may be shared with other processes. A replica has no group.
	label, id, group string
	// hurt holds the times in which a fault acted on this process, or on its connections. frozen is a part of those.
	hurt, frozen []span
	// exit describes an end that the test did not ask for.
	exit    string
	samples []sample
}

// hurtBefore reports whether a fault acted on the process at t, or at most the given time earlier.
func (l *life) hurtBefore(t, within time.Duration) bool {
	return slices.ContainsFunc(l.hurt, func(s span) bool { return s.from <= t && t <= s.to+within })
}

// sample is what a process has used at one instant.
type sample struct {
	at, cpu             time.Duration
	files, threads, mib int
}

// run is one call of a handler.
type run struct {
	span

	work  work
	owner *life
	token int64
	// stopped is true if the handler returned. Otherwise it still runs, or its process was killed.
	stopped bool
}

func (r *run) String() string {
	return fmt.Sprintf("%s on %s (token %d, from %s)", r.work, r.owner.label, r.token, seconds(r.from))
}

// working returns the parts of a run in which its process was not frozen. It also omits grace after each freeze.
func (r *run) working(grace time.Duration) (parts []span) {
	from := r.from
	for _, freeze := range r.owner.frozen {
		if until := min(freeze.from, r.to); from < until {
			parts = append(parts, span{from, until})
		}
		from = max(from, freeze.to+grace)
	}
	if from < r.to {
		parts = append(parts, span{from, r.to})
	}
	return parts
}

// episode is one fault, and the recovery from it.
type episode struct {
	span

	// row names the fault in the table of gaps, and detail says what the seed chose for it.
	row, detail string
	// promises has an entry for each group that the fault can affect.
	promises map[string]promise
	// storm is true if faults of workers and of the service overlap. No promise holds then, except for recovery.
	storm bool
	// repeatsSteps is true if the fault may keep checkpoints from being stored.
	repeatsSteps bool
}

// promise is what the manual promises a group during a fault.
type promise struct {
	// gap is the longest time in which some work may stand still.
	gap time.Duration
	// steady is true if no handler may stop.
	steady bool
}

// event is an event of the journal.
type event struct {
	ID        string    `json:"id"`
	Type      string    `json:"type"`
	Timestamp time.Time `json:"timestamp"`
	Data      struct {
		Group         string   `json:"group"`
		InstanceID    string   `json:"instance_id"`
		Subscriptions []string `json:"subscriptions"`
		OrphanIDs     []string `json:"orphan_ids"`
		Epoch         int64    `json:"epoch"`
	} `json:"data"`
}

// history is all that the checks read.
type history struct {
	began    time.Time
	lives    []*life
	runs     []*run
	steps    []step
	episodes []*episode
	// pauses holds the times in which an operator had paused some work.
	pauses map[work][]span
	// restored is when the store was restored, or never.
	restored time.Duration
	// backedUp is when the backup was complete.
	backedUp time.Duration

	// journal holds the events up to the last recovery before the restore, oldest first.
	journal []event
	// streamed holds the ids of the events that a stream received, and delivered the webhook ids of each event.
	streamed  []string
	delivered map[string][]string
}

// runsOf returns the runs of some work, in the order of their starts.
func (h *history) runsOf(w work) []*run {
	runs := slices.DeleteFunc(slices.Clone(h.runs), func(r *run) bool { return r.work != w })
	slices.SortFunc(runs, func(a, b *run) int { return cmp.Compare(a.from, b.from) })
	return runs
}

// during names the faults at an instant.
func (h *history) during(t time.Duration) string {
	var texts []string
	for _, e := range h.episodes {
		if e.contains(t) {
			texts = append(texts, e.row+" ("+e.detail+")")
		}
	}
	return "at " + seconds(t) + ", during " + cmp.Or(strings.Join(texts, " and "), "no fault")
}

// finding is a broken promise.
type finding struct{ check, text string }

func found(check, format string, args ...any) finding {
	return finding{check, fmt.Sprintf(format, args...)}
}

// timed reports whether a busy machine alone can cause the finding.
func (f finding) timed() bool {
	return slices.Contains([]string{"gap", "restart", "stale", "spin"}, f.check)
}

// check returns all broken promises, except those that only the running world can show: see world.unrest.
func (h *history) check() []finding {
	return slices.Concat(h.checkTokens(), h.checkOverlaps(), h.checkGaps(), h.checkRestarts(),
		h.checkDelivery(), h.checkEventOrder(), h.checkStaleness(), h.checkProcesses(), h.checkSteps())
}
