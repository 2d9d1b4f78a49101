package query

import (
	"maps"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/monitor"
)

// Share is a group's part of a resource that all groups share.
type Share struct {
	model.Account

	// Total is that of all groups. Quota is 0 for none.
	Amount, Total, Quota int
	// RefusedAt is when this replica last refused the group more, or zero.
	RefusedAt time.Time
}

// Shares returns so many of the team's largest groups for each resource, and its groups that were refused.
func (rd *Reader) Shares(team model.Team, most int) (shares []Share) {
	v := rd.view()
	limited := rd.monitor.LimitCounts()
	for _, resource := range model.ShownResources() {
		listed := 0
		for group, amount := range v.Accounts.Ranked(resource) {
			account := model.Account{Group: group, Resource: resource}
			refused := limited[monitor.Limited{Account: account, Refused: true}]
			if group == "" || listed >= most && refused.Times == 0 || !team.Has(group) {
				continue
			}
			listed++
			shares = append(shares, Share{
				Account: account, Amount: amount, Total: v.Accounts.Total(resource), Quota: rd.rules.Quotas[account],
				RefusedAt: refused.Last,
			})
		}
	}
	return shares
}

// LimitCounts has how often each account was refused or trimmed.
type LimitCounts = map[monitor.Limited]monitor.LimitCount

// LimitCounts returns those of a team's groups at this replica.
func (rd *Reader) LimitCounts(team model.Team) LimitCounts {
	counts := rd.monitor.LimitCounts()
	maps.DeleteFunc(counts, func(l monitor.Limited, _ monitor.LimitCount) bool { return !team.Has(l.Group) })
	return counts
}
