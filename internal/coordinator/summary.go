package coordinator

import (
	"context"
	"fmt"
	"iter"
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// Leader says who leads.
type Leader struct {
	// Identity is "" when nobody leads.
	Identity string
	// IsLeader: this replica.
	IsLeader bool
	Epoch    uint64
	// Replica is this replica's identity.
	Replica string
}

// MaxGroups is how many groups a page offers to choose from.
const MaxGroups = 200

// GroupSummary counts one group.
type GroupSummary struct {
	Group string
	Peers map[model.Status]int
	// Due and Overdue count terminated peers that may still work.
	EndUncertain, Overdue int
	// Stuck and Flapping count peers by what is said of them beside their status.
	Stuck, Flapping int
	// OpenOrphans counts open and held ones.
	OpenOrphans      int
	OpenClaims       int
	Conflicts        int
	HeartbeatTimeout time.Duration
	// MassStaleUntil is the end of the hold, zero when the group is not in mass staleness.
	MassStaleUntil time.Time
	Shared         bool
	Subscriptions  Counts
	Stalled        int
}

// Summary is the state of the whole at a glance; reading it costs nothing per peer.
type Summary struct {
	// GroupSummary counts all groups together.
	GroupSummary

	Now        time.Time
	Groups     []GroupSummary
	TotalPeers int
	Leader     Leader
	Parts      []model.PartHealth
	// Replicas are those that are registered, this one too; none where there is only one by design.
	Replicas []model.ReplicaView
	// CrashDetectionSuspended: the bus is away, and peers that are heard over it do not turn stale.
	CrashDetectionSuspended bool
	// GraceUntil: peers that an interruption cut off do not turn stale before this.
	GraceUntil time.Time
}

// Conflict is one subscription that more than one healthy peer reports for longer than a timeout.
type Conflict struct {
	Group        string
	Subscription string
	Peers        []string
	Since        time.Time
}

// Leader says who leads.
func (c *Coordinator) Leader() Leader {
	e := c.opts.Elector
	return Leader{
		Identity: e.CurrentLeader(), IsLeader: e.IsLeader(), Epoch: max(c.term.epoch.Load(), e.Epoch()),
		Replica: e.Identity(),
	}
}

// Handoff releases leadership; false when this replica did not lead.
func (c *Coordinator) Handoff(ctx context.Context) (bool, error) {
	if !c.opts.Elector.IsLeader() {
		return false, nil
	}
	if err := c.opts.Elector.Release(ctx); err != nil {
		return false, fmt.Errorf("hand leadership over: %w", err)
	}
	c.opts.Logger.Info("leadership handed over", "identity", c.opts.Elector.Identity())
	return true, nil
}

// ElectionCounts counts the elections by state.
func (c *Coordinator) ElectionCounts() map[model.ElectionState]int {
	counts := map[model.ElectionState]int{}
	for _, s := range []model.ElectionState{
		model.ElectionActive, model.ElectionReleased, model.ElectionExpired,
	} {
		counts[s] = c.View().Elections.Count(s)
	}
	return counts
}

// Summary is the whole at a glance, from counts that are kept.
func (c *Coordinator) Summary() Summary {
	v := c.View()
	return c.summary(v, slices.Collect(groupNames(v)))
}

// Groups pages the groups of Summary.
func (c *Coordinator) Groups(p model.Page) (model.List[GroupSummary], error) {
	v := c.View()
	list := listing[string, GroupSummary]{
		kind: "g", of: v.Groups(),
		show: func(group string) GroupSummary { return c.groupSummary(v, group) },
	}
	return list.page(p)
}

// troubledGroups is how many groups with conflicts Glance adds, and how many with mass staleness.
const troubledGroups = 20

// Glance is Summary with a bounded number of groups.
func (c *Coordinator) Glance(group string) Summary {
	v := c.View()
	groups := slices.Concat(take(groupNames(v), MaxGroups+1), []string{group},
		take(v.Conflicts.Groups(), troubledGroups), take(v.StaleGroups.Delayed(), troubledGroups))
	groups = slices.DeleteFunc(groups, func(g string) bool { return !v.HasGroup(g) })
	slices.Sort(groups)
	return c.summary(v, slices.Compact(groups))
}

func take(names iter.Seq[string], n int) (first []string) {
	for name := range names {
		if first = append(first, name); len(first) == n {
			break
		}
	}
	return first
}

func (c *Coordinator) summary(v *state.State, groups []string) Summary {
	now, all := c.opts.Now(), c.groupSummary(v, "")
	sum := Summary{
		Now: now, GraceUntil: c.graceUntil(now), CrashDetectionSuspended: c.intake.busAway.Load(),
		Leader: c.Leader(), Parts: c.Health(), Replicas: c.opts.Replicas(), GroupSummary: all,
		TotalPeers: v.Peers.Len(),
	}
	for _, group := range groups {
		sum.Groups = append(sum.Groups, c.groupSummary(v, group))
	}
	return sum
}

func (c *Coordinator) groupSummary(v *state.State, group string) GroupSummary {
	g := GroupSummary{
		Group: group, Peers: map[model.Status]int{}, Overdue: v.Peers.Overdue(group),
		Stuck: v.Peers.Stuck(group), Flapping: v.Peers.Flapping(group), OpenOrphans: v.Peers.Orphaned(group),
		OpenClaims: v.Claims.ActiveIn(group), Conflicts: v.Conflicts.In(group), EndUncertain: v.Peers.EndUncertain(group),
		HeartbeatTimeout: c.rules.Timeout(group), Shared: c.rules.Shared(group),
		Subscriptions: countsOf(v, group), Stalled: v.Stalls.In(group),
	}
	if w := v.StaleGroups.Get(group); w != nil {
		g.MassStaleUntil = w.DelayedUntil
	}
	for _, s := range model.Statuses() {
		if n := v.Peers.CountIn(group, s); n > 0 {
			g.Peers[s] = n
		}
	}
	return g
}

// LabelCounts compares the peers of a group, "" for all, by one label. Those without it come last.
func (c *Coordinator) LabelCounts(group, label string, limit int) (counts []LabelCount, others int) {
	v := c.View()
	rest := LabelCount{Without: true, Peers: map[model.Status]int{}}
	for p, class := range v.Peers.Classes(group, "", "") {
		countClass(&rest, p, class.Len)
	}
	for value := range v.Peers.LabelValues(label) {
		n := LabelCount{Value: value, Peers: map[model.Status]int{}}
		for p, class := range v.Peers.Classes(group, label, value) {
			countClass(&n, p, class.Len)
			countClass(&rest, p, -class.Len)
		}
		if n.Total > 0 {
			counts = append(counts, n)
		}
		if len(counts) == limit || rest.Total == 0 {
			return counts, rest.Total
		}
	}
	if rest.Total > 0 {
		counts = append(counts, rest)
	}
	return counts, 0
}

// countClass adds n peers like p.
func countClass(to *LabelCount, p *state.Peer, n int) {
	to.Total += n
	to.Peers[shownStatus(p)] += n
	if p.Overdue {
		to.Overdue += n
	}
	if p.HasOrphans() {
		to.Orphaned += n
	}
}
