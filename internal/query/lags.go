package query

import (
	"cmp"
	"slices"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/monitor/presence"
	"github.com/coordsvc/coordsvc/internal/rules/quota"
	"github.com/coordsvc/coordsvc/internal/state"
)

// Lag is how far a peer is behind with a subscription, and whether that subscription has stalled.
type Lag struct {
	presence.Lag
	Stalled bool
}

func describeLag(v *state.State, lag *presence.Lag) Lag {
	return Lag{*lag, v.Stalls.OnPeer(lag.Group, lag.InstanceID, lag.Subscription) != nil}
}

// Lags returns up to limit lags of a group, the furthest behind first. An empty group selects all groups.
func (rd *Reader) Lags(group string, limit int) (lags []Lag) {
	v := rd.view()
	for _, lag := range rd.monitor.Lags.Furthest(group, limit) {
		lags = append(lags, describeLag(v, &lag))
	}
	return lags
}

// Lag returns how far a peer is behind with one subscription, or nil if it does not report that.
func (rd *Reader) Lag(peer model.PeerKey, subscription string) *Lag {
	lag, known := rd.monitor.Lags.Of(peer, subscription)
	if !known {
		return nil
	}
	return new(describeLag(rd.view(), &lag))
}

// DeclaredLags returns the largest lag of each of a team's declared or offered subscriptions. If there are more than
// limit, the largest groups keep only their highest lags.
func (rd *Reader) DeclaredLags(team model.Team, limit int) (lags []Lag) {
	v := rd.view()
	groups := slices.DeleteFunc(slices.Collect(groupNames(v)), func(group string) bool { return !team.Has(group) })
	counts := make([]int, len(groups))
	for i, group := range groups {
		rd.visitDeclaredLags(v, group, limit+1, func(*presence.Lag) { counts[i]++ })
	}
	level := max(1, quota.FairShare(counts, limit))
	for i, group := range groups {
		rd.visitDeclaredLags(v, group, level, func(lag *presence.Lag) {
			lags = append(lags, describeLag(v, new(lag.Snapshot())))
		})
		if counts[i] > level {
			rd.monitor.RecordTrim(model.UsageKey{Group: group, Resource: model.ResourceSeries})
		}
	}
	slices.SortStableFunc(lags, func(a, b Lag) int { return cmp.Compare(b.BehindSeconds, a.BehindSeconds) })
	return lags[:min(len(lags), limit)]
}

func (rd *Reader) visitDeclaredLags(v *state.State, group string, limit int, visit func(*presence.Lag)) {
	limit = min(limit, v.Placements.CountIn(group, ""))
	seen := map[string]bool{}
	examined := 0
	rd.monitor.Lags.Scan(group, func(lag *presence.Lag) bool {
		if !seen[lag.Subscription] && v.Placements.LookUp(group, lag.Subscription) != nil {
			seen[lag.Subscription] = true
			visit(lag)
		}
		examined++
		return len(seen) < limit && examined < MaxExamined
	})
}
