package state

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/coordsvc/coordsvc/internal/model"
)

// The monitor wakes the held heartbeats of these peers, and drops their cached replies.
func TestChangedReplies_NamesThePeerOfEachOrder(t *testing.T) {
	t.Parallel()
	for name, write := range map[string]func(*Draft){
		"a claim":       func(d *Draft) { d.PutClaim(&Claim{Group: "g", Subscription: "s", Holder: "w"}) },
		"an assignment": func(d *Draft) { d.PutAssignment(&Assignment{ID: "1", Group: "g", Target: "w"}) },
		"a directive":   func(d *Draft) { d.PutDirective(&Directive{Group: "g", ID: "w"}) },
		"a grant": func(d *Draft) {
			x := &Placement{Group: "g", Subscription: "s", Phase: model.PhaseStarting}
			x.Owner.ID = "w"
			d.PutPlacement(Name("g", "s"), x)
		},
	} {
		d := &Draft{State: New()}
		d.Open(time.Now())
		write(d)
		assert.Contains(t, d.ChangedReplies(), Name("g", "w"), name)
	}
}
