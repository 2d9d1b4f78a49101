package takeover

import "github.com/coordsvc/coordsvc/internal/state"

// keptEnded limits how many ended claims are kept, and likewise the ended assignments. keptNames limits the total
// number of subscriptions in the ended assignments.
const keptEnded, keptNames = 1000, 50_000

// ForgetEnded deletes the oldest ended claims and assignments, once there are too many.
func ForgetEnded(d *state.Draft) {
	for c := range state.Consume(d, d.Claims.OldestEnded) {
		// The next claim gets at least d.Number as its token. If this claim's token is that high already, keep the
		// claim, so that the next token can be made higher.
		if d.Claims.Ended() <= keptEnded || c.Token >= d.Number {
			break
		}
		d.ForgetClaim(c.Name())
	}
	for a := range state.Consume(d, d.Assignments.OldestEnded) {
		if d.Assignments.Ended() <= keptEnded && d.Assignments.EndedSubscriptions() <= keptNames {
			break
		}
		d.ForgetAssignment(a.ID)
	}
}
