package query

import (
	"maps"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/monitor"
)

// Usage is how much one group uses of a resource that all groups share.
type Usage struct {
	model.UsageKey

	// Amount is the group's usage, Total is that of all groups, and Quota is the group's limit, or 0 for none.
	Amount, Total, Quota int
	// RefusedAt is when this replica last rejected a request of the group at this limit, or zero.
	RefusedAt time.Time
}

// Usages returns, for each resource, up to limit of the team's largest groups, and all of its groups that have had a
// request rejected at that limit.
func (rd *Reader) Usages(team model.Team, limit int) (usages []Usage) {
	v := rd.view()
	limited := rd.monitor.LimitCounts()
	for _, resource := range model.ShownResources() {
		listed := 0
		for group, amount := range v.Usage.Ranked(resource) {
			key := model.UsageKey{Group: group, Resource: resource}
			refused := limited[monitor.Limited{UsageKey: key, Refused: true}]
			if group == "" || listed >= limit && refused.Times == 0 || !team.Has(group) {
				continue
			}
			listed++
			usages = append(usages, Usage{
				UsageKey: key, Amount: amount, Total: v.Usage.Total(resource), Quota: rd.rules.Quotas[key],
				RefusedAt: refused.Last,
			})
		}
	}
	return usages
}

// LimitCounts counts how often each group has hit the limit of each resource.
type LimitCounts = map[monitor.Limited]monitor.LimitCount

// LimitCounts returns how often a team's groups have hit their limits on this replica.
func (rd *Reader) LimitCounts(team model.Team) LimitCounts {
	counts := rd.monitor.LimitCounts()
	maps.DeleteFunc(counts, func(l monitor.Limited, _ monitor.LimitCount) bool { return !team.Has(l.Group) })
	return counts
}
