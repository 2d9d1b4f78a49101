package query

import (
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/model/ranges"
	"github.com/coordsvc/coordsvc/internal/state"
)

// LeftBehind has the subscriptions that one departed worker has left, and that no worker runs now.
type LeftBehind struct {
	// First is the first of these orphans in numeric order.
	First Orphan
	Names []string
	// Claimed counts the orphans with an active claim.
	Claimed int
	// Placed is true if the service chooses the next owner of the first orphan.
	Placed bool
	// AlarmAt is when the orphans raise an alarm, unless a worker takes them over.
	AlarmAt time.Time
}

// LeftBehind groups the orphans by the workers that have left them, and returns the workers whose alarms are due first.
// An empty group selects all groups, but then leaves out placed work.
func (rd *Reader) LeftBehind(group string, workers int) (list []LeftBehind) {
	v := rd.view()
	stopped := func(o state.OrphanRef) bool { return o.State != model.OrphanResolved && !o.Covered() }
	orphans := v.OldestOrphans(group, stopped)
	if group == "" && v.Placements.CountIn("", "") > 0 {
		orphans = watchedOrphans(v, "", stopped)
	}
	var leavers []*state.Peer
	alarmAt := map[*state.Peer]time.Time{}
	for _, o := range orphans.From("") {
		if len(leavers) == maxSampled {
			break
		}
		if _, seen := alarmAt[o.Peer]; o.Peer != nil && !seen {
			leavers = append(leavers, o.Peer)
			alarmAt[o.Peer] = o.StoppedAt().Add(v.Workloads.Of(o.Group).AlertAfter)
		}
	}
	slices.SortStableFunc(leavers, func(a, b *state.Peer) int { return alarmAt[a].Compare(alarmAt[b]) })
	for _, p := range leavers {
		if len(list) == workers {
			break
		}
		if left := rd.leftBehindBy(v, p); len(left.Names) > 0 {
			list = append(list, left)
		}
	}
	return list
}

func (rd *Reader) leftBehindBy(v *state.State, p *state.Peer) (left LeftBehind) {
	for o := range p.Episode.Open() {
		// If several workers have shared a subscription, list it for only one of them.
		if !p.RefTo(o).Covered() && v.LacksWorker(p.Group, o.Subscription) &&
			v.Peers.OrphanOwner(p.Group, o.Subscription) == p {
			left.Names = append(left.Names, o.Subscription)
			if v.IsClaimed(p.RefTo(o)) {
				left.Claimed++
			}
		}
	}
	for _, name := range ranges.First(left.Names, 1) {
		left.First = rd.DescribeOrphan(v, p.RefTo(p.Episode.Find(name)))
		left.AlarmAt = left.First.Status.Since.Add(v.Workloads.Of(p.Group).AlertAfter)
		x := v.Placements.LookUp(p.Group, name)
		left.Placed = x != nil && isPlaced(v, x)
	}
	return left
}
