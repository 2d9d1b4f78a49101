package failures

import (
	"iter"
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
)

// WholeBlame is the total blame for one crash. The crash's suspects share it equally.
const WholeBlame = 1_000_000

// Bystander is the Suspects of a run whose crash another subscription has caused. It gives the least blame.
const Bystander = WholeBlame

// Blame returns the subscription's share of the blame for its last crash, until it proves itself.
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

// Accuse shares the blame for the streak's newest crash. Of the crashed process's subscriptions, so many suspects have
// the most crashes in their streaks. A first crash makes no suspect.
func (h *History) AssignBlame(limit, suspects int) {
	switch {
	case h.Crashes() == limit:
		h.setSuspects(suspects)
	case suspects == 1 && limit >= restAfter:
		// The least blame keeps it apart from the suspect until it has proved healthy. Otherwise the two could crash
		// together for ever, and no run would last to show the contrast.
		h.setSuspects(Bystander)
	}
}

// Acquit takes the blame away. The streak stays, so the next crash continues the search.
func (h *History) ClearBlame() { h.setSuspects(0) }

func (h *History) setSuspects(n int) {
	h.BadRuns = slices.Clone(h.BadRuns)
	h.LastOfStreak().Suspects = n
}

const (
	// restAfter is how many crashes a subscription has in its streak before it can rest.
	restAfter   = 3
	firstRest   = time.Minute
	longestRest = 16 * time.Minute
)

// Neighbour is another subscription of the group at the time of a crash.
type Neighbour struct {
	*History

	// Served is how long its present run on Owner has served, or 0.
	Owner  model.Process
	Served time.Duration
}

// IsPoison reports whether a subscription must rest after its newest crash. It must be the only suspect, and another
// subscription must have lasted for its Proof during that streak. If everything crashes, nothing rests.
func (h *History) IsPoison(neighbours iter.Seq[Neighbour]) bool {
	// Resting is drastic, so it needs several crashes for which no other subscription shares the blame.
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

// Rest begins a rest, and returns its end. It counts from the last crash.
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
