package failures

import (
	"iter"
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
)

// WholeBlame is the total blame for one crash. The crash's suspects share it equally.
const WholeBlame = 1_000_000

// Bystander is the value of BadRun.Suspects for a run whose crash another subscription has caused. It results in the
// smallest possible blame.
const Bystander = WholeBlame

// Blame returns the subscription's share of the blame for its last crash. It is 0 once the subscription has proved
// healthy.
func (h *History) Blame() int {
	if last := h.LastOfStreak(); last != nil && last.Suspects > 0 {
		return WholeBlame / last.Suspects
	}
	return 0
}

// OnTrial reports whether the subscription is a suspect in its last crash, and can prove healthy within longestTrial.
// The rules limit how many such subscriptions share a worker: see choice/trial.go.
// A long proof would hold the other suspects back for too long.
func (h *History) OnTrial() bool { return h.Blame() > 0 && h.TimeToProveHealthy() <= longestTrial }

// AssignBlame gives the subscription its share of the blame for its newest crash. limit is the highest crash count
// among the crashed process's subscriptions, and suspects is how many of them have that count. Nothing is blamed for a
// first crash.
func (h *History) AssignBlame(limit, suspects int) {
	switch {
	case h.Crashes() == limit:
		h.setSuspects(suspects)
	case suspects == 1 && limit >= restAfter:
		// A minimal blame keeps this subscription on another worker than the suspect until it has proved healthy.
		// Otherwise the two could crash together for ever, and no healthy run would show which one is at fault.
		h.setSuspects(Bystander)
	}
}

// ClearBlame stops suspecting the subscription. Its streak stays, so that the next crash continues the search for the
// culprit.
func (h *History) ClearBlame() { h.setSuspects(0) }

func (h *History) setSuspects(n int) {
	h.BadRuns = slices.Clone(h.BadRuns)
	h.LastOfStreak().Suspects = n
}

const (
	// restAfter is how many crashes in a row a subscription must have had before it can be quarantined.
	restAfter   = 3
	firstRest   = time.Minute
	longestRest = 16 * time.Minute
)

// Neighbour is another subscription of the group at the time of a crash. IsPoison uses neighbours to tell one bad
// subscription from an outage.
type Neighbour struct {
	*History

	// Owner is the process that runs the neighbour.
	Owner model.Process
	// Served is how long the neighbour has been running on Owner, or 0 if it is not running.
	Served time.Duration
}

// IsPoison reports whether the subscription appears to crash its workers, and must be quarantined. It must be the only
// suspect, and another subscription must have run healthily meanwhile. So if everything crashes, nothing is
// quarantined.
func (h *History) IsPoison(neighbours iter.Seq[Neighbour]) bool {
	// A quarantine is drastic, so it needs several crashes for which no other subscription shares the blame.
	if h.Blame() != WholeBlame || h.Crashes() < restAfter {
		return false
	}
	crashed := h.LastOfStreak().Process
	proof := h.TimeToProveHealthy()
	onset := h.StreakRuns()[0].At
	lastedMeanwhile := func(run BadRun) bool {
		began := run.At.Add(-run.Lasted)
		return !run.Failed && run.Lasted >= proof && (run.Process == crashed || began.After(onset))
	}
	// A neighbour that kept working shows that the workers are not all crashing for another reason.
	for n := range neighbours {
		// An unproved run on another worker is no evidence, because that worker may be dead too.
		known := n.Streak == 0 || n.Owner == crashed
		if known && n.Served >= proof || slices.ContainsFunc(n.StreakRuns(), lastedMeanwhile) {
			return true
		}
	}
	return false
}

// QuarantineLength returns the length of the next quarantine, which doubles each time.
func (h *History) QuarantineLength() time.Duration {
	return Backoff(firstRest, h.RestCount, longestRest)
}

// Quarantine starts a quarantine, during which the API shows the subscription as resting, and returns its end. The time
// counts from the last crash.
func (h *History) Quarantine() (until time.Time) {
	until = h.LastOfStreak().At.Add(h.QuarantineLength())
	h.Resting = true
	h.RestCount++
	if h.VersionFailures != nil { // no further failure can be recorded until the quarantine ends
		h.VersionFailures = new(*h.VersionFailures)
		h.VersionFailures.Rested = true
	}
	return until
}
