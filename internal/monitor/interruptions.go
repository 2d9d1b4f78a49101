package monitor

import (
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/coordsvc/coordsvc/internal/ledger"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/rules/notify"
	"github.com/coordsvc/coordsvc/internal/state"
)

// Any code that restarts, suspends or extends heartbeat timeouts must call interrupt. The rules add up those periods,
// and raise an alarm if crash detection stays suspended: see notify.UpdateSuspensionAlarm.

// Cause is why crash detection is interrupted.
type Cause int32

// The causes. The first three restart the heartbeat timeouts.
const (
	// NoLeader means that there was a failover, or that no replica could lead.
	NoLeader Cause = iota + 1
	// RefusedCallers means that a replica has refused connections at one of its own limits, such as open files.
	RefusedCallers
	pausedProcess
	unavailableBus
	endlessCongestion
	stalledWriter
)

const (
	// steadyAfter is how long detection must work after a cause that has restarted no timeouts.
	steadyAfter = 15 * time.Second
	// maxSteadyAfter keeps a group with a timeout of hours from holding the alarm open for that long.
	maxSteadyAfter = 3 * time.Minute
	// storeTime is the extra time that the writer needs to store the timeouts that have expired.
	storeTime = 2 * time.Second
	// stalledAfter is how long the writer may go without applying the expired timeouts.
	stalledAfter = 10 * time.Second
)

type interruptions struct {
	// writeTook is the duration of this replica's last write to the store.
	writeTook atomic.Int64
	// blindFor is the longest time that any group's workers get after each restart of their timeouts.
	blindFor atomic.Int64

	mu     sync.Mutex
	newest notify.Interruption
	cause  Cause
	// storeFault is the store's error if it has been unavailable since detection last worked, or "".
	storeFault string
	// expiredAt is when the writer last applied the expired timeouts, or began its term.
	expiredAt time.Time
}

// RecordWriteDuration records how long the store has taken for a write.
func (m *Monitor) RecordWriteDuration(took time.Duration) {
	m.interruptions.writeTook.Store(int64(took))
}

// RecordStoreFault records why the store is unavailable, so that an alarm can name that as its cause.
func (m *Monitor) RecordStoreFault(reason string) {
	i := &m.interruptions
	i.mu.Lock()
	defer i.mu.Unlock()
	i.storeFault = reason
}

// RecordLeaderless records that this replica has known no leader from a time until now.
func (m *Monitor) RecordLeaderless(since time.Time) { m.interrupt(NoLeader, since) }

// interrupt records that crash detection has not worked from a time until now.
func (m *Monitor) interrupt(cause Cause, since time.Time) {
	now := m.opts.Now()
	steady := steadyAfter
	// These causes restart the timeouts, so detection works again only after a whole timeout.
	if cause <= pausedProcess {
		steady = time.Duration(m.interruptions.blindFor.Load()) + storeTime
	}
	i := &m.interruptions
	i.mu.Lock()
	defer i.mu.Unlock()
	if continues := since.Sub(i.newest.To) <= time.Second; continues {
		since = model.Earlier(since, i.newest.From)
	}
	i.newest = notify.Interruption{From: since, To: now, WorksAt: model.Later(i.newest.WorksAt, now.Add(steady))}
	i.cause = cause
}

func (i *interruptions) recordExpiry(now time.Time) {
	i.mu.Lock()
	defer i.mu.Unlock()
	i.expiredAt = now
}

func (i *interruptions) isWriterStalled(now time.Time) bool {
	i.mu.Lock()
	defer i.mu.Unlock()
	return !i.expiredAt.IsZero() && now.Sub(i.expiredAt) > stalledAfter
}

// reportInterruption passes the newest interruption to the rules.
func (m *Monitor) reportInterruption(d *state.Draft) {
	i := &m.interruptions
	i.mu.Lock()
	if notify.IsBusAlarmOpen(&d.State) && d.Suspensions.Current() == nil { // the bus alarm already covers this period
		i.newest.From = i.newest.To
	}
	newest := i.newest
	cause, storeFault := i.cause, i.storeFault
	if !d.Now.Before(newest.WorksAt) {
		i.storeFault = ""
	}
	i.mu.Unlock()
	switch {
	case !d.Now.Before(newest.WorksAt):
	case storeFault != "" && (cause == NoLeader || cause == stalledWriter):
		storeFault = strings.TrimPrefix(storeFault, ledger.ErrUnavailable.Error()+": ")
		newest.Reason = "The store was unavailable: " + model.TruncateDetail(model.MaskSecrets(storeFault))
	default:
		newest.Reason = m.explain(cause)
	}
	notify.UpdateSuspensionAlarm(d, newest)
}

// explain names a cause, and what an operator can do about it.
func (m *Monitor) explain(cause Cause) string {
	var delay string
	if took := time.Duration(m.interruptions.writeTook.Load()); took > 0 {
		delay = fmt.Sprintf(" The last write to the store took %d ms.", took.Milliseconds())
	}
	switch cause {
	case NoLeader:
		reason := "No replica has stayed the leader for a whole heartbeat timeout." + delay
		if m.opts.LeaseSettings != "" {
			reason += " If the store is slow, raise " + m.opts.LeaseSettings + "."
		}
		return reason + " The replicas' logs show restarts, and outages of the store."
	case RefusedCallers:
		return "A replica is refusing callers at one of its limits, such as open files. " +
			`Raise the limit that its log names in the line "limit reached".`
	case pausedProcess:
		return "The leader's process keeps being paused. Raise its CPU limit, and check that its machine does not swap."
	case unavailableBus:
		return "The message bus keeps becoming unavailable. Check the broker, and the network to it."
	case endlessCongestion:
		return "Workers keep joining faster than coordsvc can store them." + delay +
			" Stop the group that keeps starting workers, or give the leader a faster store."
	case stalledWriter:
		return "The leader is too far behind to apply heartbeat timeouts." + delay +
			" Check the store, and the leader's CPU."
	}
	return ""
}
