package state

import "strings"

// Reason says why a worker got a subscription. It is "" if that worker had the least load.
type Reason string

// The reasons for a move. PassedOver builds the remaining ones.
const (
	ForBalance  Reason = "balancing"
	ForRoom     Reason = "room"
	ForOperator Reason = "operator"
	ForTry      Reason = "try"
	ForReturn   Reason = "return"
	ForAdoption Reason = "adoption"
	ForRestart  Reason = "restart"
	ForSwap     Reason = "swap"
)

const passedOver = "over "

// PassedOver returns the Reason for choosing a worker because the given objection ruled out a less loaded worker, or
// ranked it lower.
func PassedOver(objection string) Reason { return Reason(passedOver + objection) }

// Objection returns the objection from a Reason that PassedOver has built.
func (r Reason) Objection() (words string, found bool) {
	return strings.CutPrefix(string(r), passedOver)
}

// IsOptional reports whether the move was only an optimisation, so that the subscription could have stayed where it
// was. If such a move fails, its target worker gets a Setback.
func (r Reason) IsOptional() bool { return r == ForBalance || r == ForRoom }
