package model

import "time"

// GroupSettings rule one group.
type GroupSettings struct {
	// HeartbeatTimeout is the one setting behind both the stale status and the timeout event. > 0.
	HeartbeatTimeout time.Duration
	// Shared groups run their subscriptions on several peers on purpose: no subscription.conflict.
	Shared bool
	// StuckAfter is how long work may be in flight without progress, by the peer's own count; 0: nobody
	// is called stuck.
	StuckAfter time.Duration
	// DisconnectTimeout is how long a peer has to come back after its held heartbeat broke; 0 turns that off.
	DisconnectTimeout time.Duration
}

// Config is how peers are judged. All durations are > 0.
type Config struct {
	// Default applies to every group that Groups does not name.
	Default GroupSettings
	Groups  map[string]GroupSettings
	// PeerRetention is how long a stale or terminated peer without an open orphan stays known.
	PeerRetention time.Duration
	// MaxPeers and MaxPeersPerGroup bound what heartbeats can create.
	MaxPeers         int
	MaxPeersPerGroup int
	// MaxElections bounds the names of elections, which are never forgotten.
	MaxElections int
}

// DefaultConfig is the configuration of a service without settings.
func DefaultConfig() Config {
	return Config{
		Default: GroupSettings{
			HeartbeatTimeout: 15 * time.Second, StuckAfter: 5 * time.Minute, DisconnectTimeout: 3 * time.Second,
		},
		PeerRetention:    time.Hour,
		MaxPeers:         1_000_000,
		MaxPeersPerGroup: 1_000_000,
		MaxElections:     10_000,
	}
}

// The limits by which a peer flaps, and by which its orphans are then delayed.
const (
	// FlappingSwings returns from staleness within FlappingWindow make a peer flap, until none happened for
	// FlappingWindow.
	FlappingSwings = 3
	FlappingWindow = 10 * time.Minute
	// MaxFlappingDelay is the longest delay of a flapping peer's orphans, in heartbeat timeouts. Delays double from
	// one.
	MaxFlappingDelay = 8
)

// ShortestTimeout returns the shortest heartbeat timeout of all groups.
func (c *Config) ShortestTimeout() time.Duration {
	shortest := c.Default.HeartbeatTimeout
	for _, g := range c.Groups {
		shortest = min(shortest, g.HeartbeatTimeout)
	}
	return shortest
}

// LongestTimeout returns the longest heartbeat timeout of all groups.
func (c *Config) LongestTimeout() time.Duration {
	longest := c.Default.HeartbeatTimeout
	for _, g := range c.Groups {
		longest = max(longest, g.HeartbeatTimeout)
	}
	return longest
}
