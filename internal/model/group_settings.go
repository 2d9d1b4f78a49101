package model

import (
	"fmt"
	"time"
)

// GroupSettings are the settings of a group that the service's configuration has a part in.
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
}

// Overrides are the GroupSettings that the service's flags, a workload or a group's entry in the file sets. nil keeps
// the value, and a pointer to 0 turns a check off.
type Overrides struct {
	Shared            *bool          `json:"shared_subscriptions,omitempty"`
	HeartbeatTimeout  *time.Duration `json:"heartbeat_timeout_ns,omitempty"`
	StuckAfter        *time.Duration `json:"stuck_after_ns,omitempty"`
	DisconnectTimeout *time.Duration `json:"-"`
}

// With returns the settings with some overrides.
func (s GroupSettings) With(o Overrides) GroupSettings {
	override(&s.Shared, o.Shared)
	override(&s.HeartbeatTimeout, o.HeartbeatTimeout)
	override(&s.StuckAfter, o.StuckAfter)
	override(&s.DisconnectTimeout, o.DisconnectTimeout)
	override(&s.LifelineTimeout, o.DisconnectTimeout)
	return s
}

func override[T any](value, with *T) {
	if with != nil {
		*value = *with
	}
}

// AsOverrides returns overrides that set every value.
func (s GroupSettings) AsOverrides() Overrides {
	return Overrides{&s.Shared, &s.HeartbeatTimeout, &s.StuckAfter, &s.DisconnectTimeout}
}

// Workloads is the stored state, as far as a group's settings depend on it.
type Workloads interface {
	OverridesOf(group string) Overrides
}

// Settings returns the settings that apply to a group.
func (c *Config) Settings(s Workloads, group string) GroupSettings {
	return c.Default.With(s.OverridesOf(group)).With(c.Groups[group])
}

// Configured returns the settings that a group would have without a workload.
func (c *Config) Configured(group string) GroupSettings { return c.Default.With(c.Groups[group]) }

// Timeout returns the time without a heartbeat after which a peer of the group is stale.
func (c *Config) Timeout(s Workloads, group string) time.Duration {
	return c.Settings(s, group).HeartbeatTimeout
}

// ShortestTimeout returns the shortest heartbeat timeout in the service's own configuration. It ignores workloads, so
// that one team's setting cannot affect other groups.
func (c *Config) ShortestTimeout() time.Duration {
	shortest := c.Default.HeartbeatTimeout
	for group := range c.Groups {
		shortest = min(shortest, c.Configured(group).HeartbeatTimeout)
	}
	return shortest
}

// LongestTimeout returns the longest heartbeat timeout in the service's own configuration.
func (c *Config) LongestTimeout() time.Duration {
	longest := c.Default.HeartbeatTimeout
	for group := range c.Groups {
		longest = max(longest, c.Configured(group).HeartbeatTimeout)
	}
	return longest
}

// Overridden returns a warning for each of a workload's settings that has no effect.
func (c *Config) Overridden(s Workloads, group string) (warnings []string) {
	const warning = "%s has no effect, because the service's configuration file sets it to %v for this group"
	own, file := Workload{Overrides: s.OverridesOf(group)}, Workload{Overrides: c.Groups[group]}
	for _, setting := range ServiceSettings() {
		wanted, fixed := fmt.Sprint(setting.Value(&own)), fmt.Sprint(setting.Value(&file))
		if !setting.IsUnset(&own) && !setting.IsUnset(&file) && wanted != fixed {
			warnings = append(warnings, fmt.Sprintf(warning, setting.Key, fixed))
		}
	}
	return warnings
}

// LongTimeout is the longest heartbeat timeout that every interruption of the service restarts.
const LongTimeout = 30 * time.Second

// GraceOf returns the least time that a worker gets to reach the service after any interruption.
func GraceOf(timeout time.Duration) time.Duration {
	if timeout > LongTimeout {
		return LongTimeout / 2
	}
	return timeout
}
