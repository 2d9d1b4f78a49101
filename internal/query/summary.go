package query

import (
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/monitor"
	"github.com/coordsvc/coordsvc/internal/rules/health"
	"github.com/coordsvc/coordsvc/internal/rules/notify"
	"github.com/coordsvc/coordsvc/internal/state"
)

// Leader identifies the replica that leads.
type Leader struct {
	// Identity is the leader's identity, or "" if there is no leader.
	Identity string
	// IsLeader is true if this replica leads.
	IsLeader bool
	Epoch    uint64
	// Replica is this replica's identity.
	Replica string
}

// MaxGroups is how many groups the dashboard offers in its group filter.
const MaxGroups = 200

// GroupSummary has the counts of one group's peers, orphans and subscriptions.
type GroupSummary struct {
	Group string
	// Health is the group's health. It is zero in the total of all groups.
	Health health.Group
	// UsesClaims is true if peers choose their own subscriptions, so that their orphans need a claim.
	UsesClaims bool
	// HadClaims is true if the store has a claim or an assignment of the group.
	HadClaims bool
	// Replaced counts the stale peers whose subscriptions have all been taken over or dismissed.
	Replaced int
	// WorkerPrefix is the prefix that the ids of all of the group's workers share.
	WorkerPrefix string
	// RollsOut is true during a rollout. ShowsRollout also stays true for a while after its end.
	RollsOut, ShowsRollout bool

	Peers map[model.Status]int
	// EndUncertain and Overdue count the terminated peers that may still work: see Peer.
	EndUncertain, Overdue int
	// Stuck and Flapping count the peers that are stuck, or flapping. Peers counts them too, by their status.
	Stuck, Flapping int
	// OpenOrphans counts the unresolved orphans, delayed ones included.
	OpenOrphans      int
	OpenClaims       int
	Conflicts        int
	HeartbeatTimeout time.Duration
	// MassStaleUntil is when the group's delayed orphans open. It is zero unless the group is in mass staleness.
	MassStaleUntil time.Time
	Shared         bool
	Subscriptions  Counts
	Stalled        int
	// PlacesUsed counts the subscriptions that have an owner. PlacesOffered is the capacity of the healthy workers.
	PlacesUsed, PlacesOffered int
	// CanLose is how many workers the group can lose: see Capacity.CanLose.
	CanLose *int
	// InCrashLoops counts the subscriptions whose watched workers keep crashing. It is 1 if workers keep crashing
	// without having a subscription in common.
	InCrashLoops int
	// BadRuns and Steps count the failed or crashed runs and the steps that this replica has recorded.
	BadRuns monitor.BadRuns
	Steps   model.StepCounts
}

// Summary has the counts of all groups, and the health of the service. Its cost does not grow with the number of peers.
type Summary struct {
	// GroupSummary counts all groups together.
	GroupSummary

	Now    time.Time
	Groups []GroupSummary
	// GroupNames are sorted. BoundedSummary has at most MaxGroups of them, and only it has anything Unlisted.
	GroupNames []string
	Unlisted   Unlisted
	// TotalGroups also counts those that Groups leaves out.
	TotalGroups, TotalPeers int
	Leader                  Leader
	Parts                   []model.PartHealth
	// ServiceAlarms are the open alarms about coordsvc itself.
	ServiceAlarms []health.Problem
	// ReachesNobody is true while every chat or pager for all groups is broken.
	ReachesNobody bool
	// Replicas are the registered replicas, including this one. It is empty if the store allows only one.
	Replicas []model.ReplicaView
	// CrashDetectionSuspended is true while the bus is down. Peers that send heartbeats over it do not turn stale then.
	CrashDetectionSuspended bool
	// GraceUntil is the end of the grace period after a failover, a pause or a bus outage, or zero. The affected peers
	// do not turn stale before it.
	GraceUntil time.Time
}

// Summary returns the counts of every group, and the health of the service.
func (rd *Reader) Summary() Summary {
	v := rd.view()
	return rd.summary(v, model.Team{}, slices.Collect(groupNames(v)))
}

// GroupQuery selects groups. An empty field matches all.
type GroupQuery struct {
	Group string
	Team  model.Team
	Page  model.Page
}

func (q *GroupQuery) selects(group string) bool {
	return (q.Group == "" || group == q.Group) && q.Team.Has(group)
}

// Groups returns one page of summaries, sorted by name.
func (rd *Reader) Groups(q GroupQuery) (model.List[GroupSummary], error) {
	v := rd.view()
	list := listing[string, GroupSummary]{
		kind: "g", of: v.Groups(),
		show: func(group string) GroupSummary { return rd.groupSummary(v, group) },
	}
	if q.Group != "" || q.Team.Restricted() {
		list.matches = q.selects
	}
	return list.page(q.Page)
}

// GroupNames returns the first of a team's groups whose names contain a text, in any case. It includes those that have
// only a workload, or that the team's token names. A group with exactly that name comes first.
func (rd *Reader) GroupNames(team model.Team, text string, limit int) []string {
	v := rd.view()
	names := slices.AppendSeq(slices.Clone(team.Groups), groupNames(v))
	for group := range v.Workloads.All() {
		names = append(names, group)
	}
	names = slices.DeleteFunc(names, func(group string) bool { return !team.Has(group) || !containsFold(group, text) })
	slices.Sort(names)
	names = slices.Compact(names)
	if i := slices.Index(names, text); i > 0 {
		names = slices.Concat(names[i:i+1], names[:i], names[i+1:])
	}
	return names[:min(len(names), limit)]
}

// SummaryOf returns a Summary for a team. If the team is restricted to some groups, it omits the replicas and the
// health reasons, which contain addresses. Its total then has only the sums of peers, orphans and claims.
func (rd *Reader) SummaryOf(team model.Team) Summary {
	if !team.Restricted() {
		return rd.Summary()
	}
	v := rd.view()
	groups := slices.DeleteFunc(selectedGroups(v, team, ""), func(g string) bool { return !v.HasGroup(g) })
	sum := rd.summary(v, team, groups)
	sum.Replicas = nil
	sum.Parts = model.WithoutReasons(sum.Parts)
	sum.GroupSummary = GroupSummary{Peers: map[model.Status]int{}}
	sum.TotalGroups = len(groups)
	sum.TotalPeers = 0
	for i := range sum.Groups {
		sum.AddPeers(&sum.Groups[i])
		sum.TotalPeers += v.Peers.CountIn(groups[i])
	}
	return sum
}

// AddPeers adds another group's counts of peers, orphans and claims.
func (g *GroupSummary) AddPeers(other *GroupSummary) {
	for status, n := range other.Peers {
		g.Peers[status] += n
	}
	g.Overdue += other.Overdue
	g.Stuck += other.Stuck
	g.Flapping += other.Flapping
	g.OpenOrphans += other.OpenOrphans
	g.OpenClaims += other.OpenClaims
}

func (rd *Reader) summary(v *state.State, team model.Team, groups []string) Summary {
	now := rd.now()
	all := rd.groupSummary(v, "")
	sum := Summary{
		Now: now, GraceUntil: rd.monitor.GraceUntil(now), CrashDetectionSuspended: rd.monitor.IsBusDown(),
		Leader: rd.replica.Leader(), Parts: rd.replica.Health(), Replicas: rd.replica.Replicas(), GroupSummary: all,
		GroupNames: groups, TotalGroups: v.Groups().Len, TotalPeers: v.Peers.Len(),
		ServiceAlarms: health.OfService(v, now, team), ReachesNobody: !team.Restricted() && notify.AlarmsReachNobody(v),
	}
	for _, group := range groups {
		sum.Groups = append(sum.Groups, rd.groupSummary(v, group))
	}
	return sum
}

func (rd *Reader) groupSummary(v *state.State, group string) GroupSummary {
	g := GroupSummary{
		Group: group, Peers: map[model.Status]int{}, Overdue: v.Peers.Overdue(group),
		Stuck: v.Peers.Stuck(group), Flapping: v.Peers.Flapping(group), OpenOrphans: v.Peers.Orphaned(group),
		OpenClaims: v.Claims.ActiveIn(group), Conflicts: v.Conflicts.CountIn(group),
		EndUncertain:     v.Peers.EndUncertain(group),
		HeartbeatTimeout: rd.rules.Timeout(v, group),
		Shared:           rd.rules.Settings(v, group).Shared,
		Subscriptions:    countsOf(v.DeclaredTally(group)),
		Stalled:          v.Stalls.CountIn(group),
		CanLose:          losableWorkers(v, group),
		PlacesUsed:       v.Placements.Owned(group),
		PlacesOffered:    v.Peers.TotalCapacity(group),
	}
	g.BadRuns, g.Steps = rd.monitor.Results(group)
	g.InCrashLoops = v.Crashes.Loops(group).Len
	if g.InCrashLoops == 0 && v.Crashes.Of(group, state.AnyWork).IsLoop() {
		g.InCrashLoops = 1
	}
	g.UsesClaims = v.UsesClaims(group)
	g.Replaced = v.Peers.Select(group, "", "", (*state.Peer).WasReplaced).Len
	if group != "" {
		g.WorkerPrefix = workerPrefix(v, group)
		g.Health = health.OfGroup(v, rd.now(), group)
		g.RollsOut = activeRollout(v, group, rd.now()) != nil
		g.ShowsRollout = shownRollout(v, group, rd.now()) != nil
	}
	scope := state.NarrowestScope(group, "", "")
	g.HadClaims = g.UsesClaims && v.Claims.Newest(scope).Len+v.Assignments.Newest(scope).Len > 0
	if w := v.StaleGroups.Get(group); w != nil {
		g.MassStaleUntil = w.DelayedUntil
	}
	for p, class := range v.Peers.Classes(group, "", "") {
		if !p.IsJobRun() {
			g.Peers[p.Status] += class.Len
		}
	}
	return g
}

// HeldHeartbeats returns the number of heartbeat requests that wait for a change.
func (rd *Reader) HeldHeartbeats() int { return rd.monitor.Held.Count() }
