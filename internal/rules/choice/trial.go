package choice

import (
	"time"

	"github.com/coordsvc/coordsvc/internal/failures"
	"github.com/coordsvc/coordsvc/internal/state"
)

// A trial finds the subscription that causes a crash by bisection. A worker may run suspects whose blame adds up to
// half of WholeBlame, or a single suspect with any blame. So each further crash halves the number of suspects, even if
// the group has only one worker. Suspects that fit on no worker wait until the running ones have proved healthy.
// The less suspected go first. A version that the streak has not tried takes all suspects, as after an undo.
//
// If a crash's only suspect proves healthy, that crash had another cause, such as an outage. That ends the trial.

// trialProofs limits the length of a trial. It ends once the group has had no crash for trialProofs times the time that
// the subscription needs to prove healthy.
const trialProofs = 3

// trialUntil returns when the rules must next look at a subscription's trial. It returns the zero time if the trial
// does not limit the choice of a worker now.
func trialUntil(s *state.State, now time.Time, x *state.Placement) time.Time {
	if !x.OnTrial() {
		return time.Time{}
	}
	// A trial must end, or an outage that crashes every worker would hold its suspects back for good.
	quiet := trialProofs * x.TimeToProveHealthy()
	crashed, found := s.Placements.FirstCrashAfter(x.Group, now.Add(-quiet))
	if !found {
		return time.Time{}
	}
	return crashed.Add(quiet)
}

func trialEnds(c *Choice, _ *state.Peer) time.Time { return c.trialEnds }

// maxBlame is the most blame that the suspects on one worker may add up to. It is slightly over half, so that the
// minimal blame of bystanders keeps them apart only from a sole suspect.
const maxBlame = failures.WholeBlame/2 + failures.WholeBlame/1000

func hasEnoughSuspects(c *Choice, p *state.Peer) bool {
	if c.trialEnds.IsZero() {
		return false
	}
	others := c.Placements.BlameOn(p.Group, p.ID)
	if c.x.Next == p.ID {
		others -= c.x.Blame()
	}
	return others > 0 && others+c.x.Blame() > maxBlame
}

func waitsForLessSuspected(c *Choice, _ *state.Peer) bool { return c.trialWaits }
