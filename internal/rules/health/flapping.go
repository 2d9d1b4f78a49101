package health

import (
	"time"

	"github.com/coordsvc/coordsvc/internal/rules/peers"
	"github.com/coordsvc/coordsvc/internal/state"
)

// describeFlapping describes a flapping worker in the alarm subscription.orphaned. The text does not call its work
// orphaned, because that runs between the outages.
func (t *Problem) describeFlapping(s *state.State, now time.Time, group string) {
	if s.Peers.Flapping(group) == 0 {
		return
	}
	var flapping *state.Peer
	affected := 0
	for _, a := range s.PeerAlarms.NewestRaised(group, t.Event, maxSampled) {
		if p := s.Peers.LookUp(group, a.InstanceID); p != nil && p.Flapping && p.Downtime() > 0 && p.Drain == nil {
			flapping = p
			affected += len(a.Subscriptions)
		}
	}
	if flapping == nil {
		return
	}
	cause := shortName(flapping.ID) + " " + peers.DescribeFlapping(flapping, now)
	if affected < t.Count {
		t.Cause += "; " + cause
		return
	}
	t.Kind = OfFlapping
	t.What = countWithVerb(t.Count, "subscription") + " on a worker that flaps"
	t.Cause = cause
	t.Advice = "Look for long pauses or a bad network on that worker, or replace it. The alarm ends after ten minutes " +
		"without an outage."
}
