package model

import (
	"fmt"
	"time"
)

// GroupSettings are the settings of one group.
type GroupSettings struct {
	// HeartbeatTimeout is the time without a heartbeat after which a peer is stale. It is always positive.
	HeartbeatTimeout time.Duration
	// Shared is true if several peers run the same subscription on purpose, which turns subscription.conflict events
	// off.
	Shared bool
	// StuckAfter is how long work may be in flight without progress, by the peer's own count; 0 turns
	// the check off.
	StuckAfter time.Duration
	// DisconnectTimeout is how long a peer has to reconnect after its long-polling heartbeat was cut off. 0 turns the
	// check off.
	DisconnectTimeout time.Duration
	// LifelineTimeout is how long a peer has to reconnect after its lifeline, an idle connection that closes when the
	// process dies, has closed.
	LifelineTimeout time.Duration
	// Fixed marks the settings that the group's entry in the service's configuration file sets. Those override the
	// group's workload.
	Fixed FixedSettings
}

// FixedSettings says which of TeamSettings a workload cannot change.
type FixedSettings struct{ HeartbeatTimeout, Shared, StuckAfter bool }

// TeamSettings are the GroupSettings that a workload can set. The zero value leaves those of the service.
type TeamSettings struct {
	Shared           bool           `json:"shared_subscriptions,omitempty"`
	HeartbeatTimeout *time.Duration `json:"heartbeat_timeout_ns,omitempty"`
	// StuckAfter points to 0 to turn the check off.
	StuckAfter *time.Duration `json:"stuck_after_ns,omitempty"`
}

// Config holds the settings and limits that the coordination rules depend on.
type Config struct {
	// Default applies to every group that Groups does not name.
	Default GroupSettings
	Groups  map[string]GroupSettings
	// OfTeam returns the settings in a group's stored workload. It may be nil.
	OfTeam func(group string) TeamSettings
	// PeerRetention is how long a stale or terminated peer without an open orphan stays known.
	PeerRetention time.Duration
	// MaxPeers and MaxPeersPerGroup bound what heartbeats can create.
	MaxPeers         int
	MaxPeersPerGroup int
	// MaxElections limits the number of distinct elections, whose records are never deleted.
	MaxElections int
	// MaxSubscriptions is the most subscriptions that one peer may serve. Read it with MaxServed.
	MaxSubscriptions int
	// MaxDrain is the longest drain that a peer may ask for. 0 selects the default.
	MaxDrain time.Duration
	// AssignmentTTL and DirectiveTTL are how long an assignment and a directive stay open if their peer does not react.
	AssignmentTTL, DirectiveTTL time.Duration
	Quotas                      Quotas
	// Memory reports the process's memory use. It may be nil, so call MemoryUse instead.
	Memory func() MemoryUse
}

// DefaultLifelineTimeout gives the programs of a killed agent time to stop before their work moves.
const DefaultLifelineTimeout = time.Second

// DefaultConfig is the configuration of a service without settings.
func DefaultConfig() Config {
	return Config{
		Default: GroupSettings{
			HeartbeatTimeout: 15 * time.Second, StuckAfter: 5 * time.Minute, DisconnectTimeout: 3 * time.Second,
			LifelineTimeout: DefaultLifelineTimeout,
		},
		PeerRetention:    time.Hour,
		MaxPeers:         1_000_000,
		MaxPeersPerGroup: 1_000_000,
		MaxElections:     10_000,
	}
}

// These constants define when a peer counts as flapping, and how long the orphans of a flapping peer are delayed.
const (
	// A peer is flapping once it has recovered from being stale FlappingSwings times within FlappingWindow. It stops
	// flapping after FlappingWindow without a recovery.
	FlappingSwings = 3
	FlappingWindow = 10 * time.Minute
	// MaxFlappingDelay is the longest delay of a flapping peer's orphans, in heartbeat timeouts. Delays double from
	// one.
	MaxFlappingDelay = 8
)

// ShortestTimeout returns the shortest heartbeat timeout in the service's own configuration. It ignores workloads, so
// that one team's setting cannot affect other groups.
func (c *Config) ShortestTimeout() time.Duration {
	shortest := c.Default.HeartbeatTimeout
	for _, g := range c.Groups {
		shortest = min(shortest, g.HeartbeatTimeout)
	}
	return shortest
}

// LongestTimeout returns the longest heartbeat timeout in the service's own configuration.
func (c *Config) LongestTimeout() time.Duration {
	longest := c.Default.HeartbeatTimeout
	for _, g := range c.Groups {
		longest = max(longest, g.HeartbeatTimeout)
	}
	return longest
}

// MemoryUse returns how full the process's memory is.
func (c *Config) MemoryUse() MemoryUse {
	if c.Memory == nil {
		return MemoryUse{}
	}
	return c.Memory()
}

// With returns the effective settings of a group whose workload has the given team settings.
func (c *Config) With(group string, team TeamSettings) GroupSettings {
	s, own := c.Groups[group]
	if !own {
		s = c.Default
	}
	if team.HeartbeatTimeout != nil && !s.Fixed.HeartbeatTimeout {
		s.HeartbeatTimeout = *team.HeartbeatTimeout
	}
	if team.StuckAfter != nil && !s.Fixed.StuckAfter {
		s.StuckAfter = *team.StuckAfter
	}
	s.Shared = s.Shared || team.Shared && !s.Fixed.Shared
	return s
}

// Overridden returns a warning for each of a workload's settings that has no effect.
func (c *Config) Overridden(group string, team TeamSettings) (warnings []string) {
	const warning = "%s has no effect, because the service's configuration file sets it to %v for this group"
	s := c.With(group, team)
	if team.Shared && !s.Shared {
		warnings = append(warnings, fmt.Sprintf(warning, "shared_subscriptions", s.Shared))
	}
	if team.HeartbeatTimeout != nil && *team.HeartbeatTimeout != s.HeartbeatTimeout {
		warnings = append(warnings, fmt.Sprintf(warning, "heartbeat_timeout", s.HeartbeatTimeout))
	}
	if team.StuckAfter != nil && *team.StuckAfter != s.StuckAfter {
		warnings = append(warnings, fmt.Sprintf(warning, "stuck_after", s.StuckAfter))
	}
	return warnings
}

func (c *Config) settings(group string) GroupSettings {
	var team TeamSettings
	if c.OfTeam != nil {
		team = c.OfTeam(group)
	}
	return c.With(group, team)
}

// Timeout returns the time without a heartbeat after which a peer of the group is stale.
func (c *Config) Timeout(group string) time.Duration { return c.settings(group).HeartbeatTimeout }

// Shared reports whether several peers of the group serve a subscription on purpose.
func (c *Config) Shared(group string) bool { return c.settings(group).Shared }

// StuckAfter returns the time without progress after which a peer of the group is stuck. 0 turns the check off.
func (c *Config) StuckAfter(group string) time.Duration { return c.settings(group).StuckAfter }

// DisconnectTimeout returns how long a peer of the group has to reconnect after its long-polling heartbeat was cut off.
// 0 turns the check off.
func (c *Config) DisconnectTimeout(group string) time.Duration {
	return c.settings(group).DisconnectTimeout
}

// LifelineTimeout returns how long after the close of its lifeline a peer of the group is stale, or 0 for off.
func (c *Config) LifelineTimeout(group string) time.Duration {
	return c.settings(group).LifelineTimeout
}

// MaxServed returns the maximum number of subscriptions that one heartbeat may report.
func (c *Config) MaxServed() int {
	if c.MaxSubscriptions > 0 {
		return c.MaxSubscriptions
	}
	return DefaultLimits().Subscriptions
}
