package query

import (
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/monitor/presence"
	"github.com/coordsvc/coordsvc/internal/state"
)

// Lag is how far a peer is behind with a subscription, and whether that subscription has stalled.
type Lag struct {
	presence.Lag
	Stalled bool
}

func lagIn(v *state.State, lag *presence.Lag) Lag {
	return Lag{*lag, v.Stalls.On(lag.Group, lag.InstanceID, lag.Subscription) != nil}
}

// Lags returns the lags of a group ("" for all), the furthest behind first. most limits their number.
func (rd *Reader) Lags(group string, most int) (lags []Lag) {
	v := rd.view()
	for _, lag := range rd.monitor.Lags.Furthest(group, most) {
		lags = append(lags, lagIn(v, &lag))
	}
	return lags
}

// Lag returns how far a peer is behind with one subscription, or nil if it does not report that.
func (rd *Reader) Lag(peer model.PeerKey, subscription string) *Lag {
	lag, known := rd.monitor.Lags.Of(peer, subscription)
	if !known {
		return nil
	}
	return new(lagIn(rd.view(), &lag))
}

// DeclaredLags returns the largest lag of each declared or offered subscription, the furthest behind first. It reads at
// most 10*most lags.
func (rd *Reader) DeclaredLags(most int) (lags []Lag) {
	v := rd.view()
	seen := map[string]bool{}
	for _, lag := range rd.Lags("", 10*most) {
		name := state.Name(lag.Group, lag.Subscription)
		if len(lags) < most && !seen[name] && v.Placements.Get(name) != nil {
			lags = append(lags, lag)
			seen[name] = true
		}
	}
	return lags
}
