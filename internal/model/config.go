package model

import (
	"time"
)

// Config holds the settings and limits that the coordination rules depend on.
type Config struct {
	// Default has the service's flags. A group's workload overrides it, and the group's entry in Groups overrides both.
	Default GroupSettings
	Groups  map[string]Overrides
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

// MemoryUse returns how full the process's memory is.
func (c *Config) MemoryUse() MemoryUse {
	if c.Memory == nil {
		return MemoryUse{}
	}
	return c.Memory()
}

// MaxServed returns the maximum number of subscriptions that one heartbeat may report.
func (c *Config) MaxServed() int {
	if c.MaxSubscriptions > 0 {
		return c.MaxSubscriptions
	}
	return DefaultLimits().Subscriptions
}
