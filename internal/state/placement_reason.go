package state

import "strings"

// Reason says why a worker got a subscription. It is "" if that worker had the least load.
type Reason string

// The reasons. Each of the others is made by PassedOver.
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

// PassedOver is the reason if a worker with less load had an objection against it.
func PassedOver(objection string) Reason { return Reason(passedOver + objection) }

// Objection is the inverse of PassedOver.
func (r Reason) Objection() (words string, found bool) {
	return strings.CutPrefix(string(r), passedOver)
}

// Elective reports whether the subscription could have stayed where it was. If such a move ends badly, its worker has a
// Setback.
func (r Reason) IsOptional() bool { return r == ForBalance || r == ForRoom }
