package rules

import (
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/rules/elections"
	"github.com/coordsvc/coordsvc/internal/rules/notify"
	"github.com/coordsvc/coordsvc/internal/rules/peers"
	"github.com/coordsvc/coordsvc/internal/rules/placement"
	"github.com/coordsvc/coordsvc/internal/rules/takeover"
)

// Rules bundles the service's settings, and passes them to the rules of each subpackage.
type Rules struct {
	model.Config

	Sending notify.Settings
}

// Peers returns the rules of heartbeats, drains and orphans.
func (r *Rules) Peers() peers.Rules { return peers.Rules{Config: &r.Config} }

// Takeover returns the rules of claims, assignments and plans.
func (r *Rules) Takeover() takeover.Rules { return takeover.Rules{Config: &r.Config} }

// Placement returns the rules of placed subscriptions.
func (r *Rules) Placement() placement.Rules { return placement.Rules{Config: &r.Config} }

// Elections returns the rules of workers' elections.
func (r *Rules) Elections() elections.Rules { return elections.Rules{Config: &r.Config} }

// Notify returns the rules of webhooks.
func (r *Rules) Notify() notify.Rules { return notify.Rules{Settings: &r.Sending} }
