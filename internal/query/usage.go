package query

import (
	"maps"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/monitor"
)

// Usage is a group's part of a resource that all groups share.
type Usage struct {
	model.UsageKey

	// Total is that of all groups. Quota is 0 for none.
	Amount, Total, Quota int
	// RefusedAt is when this replica last refused the group more, or zero.
	RefusedAt time.Time
}

// Usages returns so many of the team's largest groups for each resource, and its groups that were refused.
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

// LimitCounts has how often each group's resource was refused or trimmed.
type LimitCounts = map[monitor.Limited]monitor.LimitCount

// LimitCounts returns those of a team's groups at this replica.
func (rd *Reader) LimitCounts(team model.Team) LimitCounts {
	counts := rd.monitor.LimitCounts()
	maps.DeleteFunc(counts, func(l monitor.Limited, _ monitor.LimitCount) bool { return !team.Has(l.Group) })
	return counts
}
