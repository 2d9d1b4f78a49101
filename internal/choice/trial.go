package choice

import (
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/state"
)

// A trial finds the subscription that causes a crash by bisection. A worker may run suspects whose blame adds up to
// half of WholeBlame, or a single suspect with any blame. So each further crash halves the number of suspects, even if
// the group has only one worker. Suspects that fit on no worker wait until the running ones have proved healthy.
// The less suspected go first. A version that the streak has not tried takes all suspects, as after an undo.
//
// If a crash's only suspect proves healthy, that crash had another cause, such as an outage. That ends the trial.

// trialProofs limits the length of a trial. If the group has had no crash for trialProofs times the subscription's
// Proof, the trial ends.
const trialProofs = 3

// trialUntil returns when the rules must next look at a subscription's trial. It returns the zero time if the trial
// does not limit the choice of a worker now.
func trialUntil(s *state.State, now time.Time, x *state.Placement) time.Time {
	if !x.OnTrial() {
		return time.Time{}
	}
	quiet := trialProofs * x.Proof()
	crashed, found := s.Placements.FirstCrashAfter(x.Group, now.Add(-quiet))
	if !found {
		return time.Time{}
	}
	return crashed.Add(quiet)
}

func trialEnds(c *Choice, _ *state.Peer) time.Time { return c.trialEnds }

// mostBlame is a half, with room for bystanders. Their least blame keeps them apart only from a lone suspect.
const mostBlame = state.WholeBlame/2 + state.WholeBlame/1000

func hasEnoughSuspects(c *Choice, p *state.Peer) bool {
	if c.trialEnds.IsZero() {
		return false
	}
	others := c.Placements.TrialOn(p.Group, p.ID)
	if c.x.Next == p.ID {
		others -= c.x.Blame()
	}
	return others > 0 && others+c.x.Blame() > mostBlame
}

func waitsForLessSuspected(c *Choice, _ *state.Peer) bool { return c.trialWaits }

const (
	// RestAfter is how many crashes a subscription has in its streak before it can rest.
	RestAfter   = 3
	firstRest   = time.Minute
	longestRest = 16 * time.Minute
)

// Rest returns the length of a killer's rest.
func Rest(earlierRests int) time.Duration { return doubled(firstRest, earlierRests, longestRest) }

// IsKiller reports whether a subscription must rest after the crash that its streak has just recorded. It must be the
// only suspect, and another subscription must have lasted for its Proof during that streak. If everything crashes,
// nothing rests.
func IsKiller(s *state.State, x *state.Placement, crashedAt time.Time) bool {
	if !IsLoneSuspect(x) {
		return false
	}
	crash := x.LastOfStreak()
	proof := x.Proof()
	onset := x.StreakRuns()[0].At
	lastedMeanwhile := func(run state.BadRun) bool {
		began := run.At.Add(-run.Lasted)
		return !run.Failed && run.Lasted >= proof && (run.Process == crash.Process || began.After(onset))
	}
	for _, other := range s.Placements.All(x.Group) {
		lasted := runsFor(other, crash.Process, crashedAt) >= proof ||
			slices.ContainsFunc(other.StreakRuns(), lastedMeanwhile)
		if lasted && other.Subscription != x.Subscription {
			return true
		}
	}
	return false
}

// IsLoneSuspect reports whether a subscription has crashed often enough to rest, and last as the only suspect.
func IsLoneSuspect(x *state.Placement) bool {
	return x.Blame() == state.WholeBlame && x.Crashes() >= RestAfter
}

// runsFor returns how long a subscription is known to have run when a process crashed. An unproved run elsewhere
// does not count, because its process may be dead too.
func runsFor(x *state.Placement, crashed state.Process, at time.Time) time.Duration {
	if x.ServingOn() != "" && (x.Streak == 0 || x.Owner == crashed) {
		return at.Sub(x.Since)
	}
	return 0
}
