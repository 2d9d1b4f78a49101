package monitor

import (
	"errors"
	"maps"
	"sync"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
)

// These limit how often a group that stays at a limit is logged. Trimming is logged less often, because it is normal
// for a full history.
const (
	logRefusalEvery = time.Minute
	logTrimEvery    = time.Hour
)

// maxLimited limits the number of counters. At that limit, those that were idle for logRefusalEvery are dropped to make
// room.
const maxLimited = 1000

// Limited identifies a group's resource that has reached a limit. Refused is true if a request was rejected, and false
// if something was dropped to make room.
type Limited struct {
	model.UsageKey

	Refused bool
}

// LimitCount says how often this replica has enforced a limit, and when it last did.
type LimitCount struct {
	Times    int
	Last     time.Time
	loggedAt time.Time
}

type limitCounts struct {
	mu     sync.Mutex
	counts map[Limited]LimitCount
}

// add counts one hit of a limit, and reports whether it should be logged.
func (c *limitCounts) add(now time.Time, l Limited, logEvery time.Duration) (due bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	count, known := c.counts[l]
	if !known && len(c.counts) == maxLimited {
		maps.DeleteFunc(c.counts, func(_ Limited, old LimitCount) bool { return now.Sub(old.Last) > logRefusalEvery })
		if len(c.counts) == maxLimited {
			return false
		}
	}
	due = now.Sub(count.loggedAt) >= logEvery
	if due {
		count.loggedAt = now
	}
	count.Times++
	count.Last = now
	c.counts[l] = count
	return due
}

// RecordQuotaError counts and logs a *model.QuotaError. It ignores any other error.
func (m *Monitor) RecordQuotaError(err error) {
	refusal, is := errors.AsType[*model.QuotaError](err)
	if is && m.limits.add(m.opts.Now(), Limited{UsageKey: refusal.UsageKey, Refused: true}, logRefusalEvery) {
		m.opts.Logger.Warn("group refused at a limit", "group", refusal.Group, "resource", refusal.Resource,
			"reason", refusal.Reason)
	}
}

// RecordTrim counts and logs that a group has lost something to stay within a limit, such as old records or metric
// series.
func (m *Monitor) RecordTrim(a model.UsageKey) {
	if m.limits.add(m.opts.Now(), Limited{UsageKey: a}, logTrimEvery) {
		m.opts.Logger.Info("group trimmed at a limit", "group", a.Group, "resource", a.Resource)
	}
}

// LimitCounts returns a copy of the counters.
func (m *Monitor) LimitCounts() map[Limited]LimitCount {
	m.limits.mu.Lock()
	defer m.limits.mu.Unlock()
	return maps.Clone(m.limits.counts)
}
