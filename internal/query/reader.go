package query

import (
	"sync"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/monitor"
	"github.com/coordsvc/coordsvc/internal/rules"
	"github.com/coordsvc/coordsvc/internal/state"
)

// Options are the sources of a Reader. All are required.
type Options struct {
	// View returns the newest stored state.
	View    func() *state.State
	Now     func() time.Time
	Rules   *rules.Rules
	Monitor *monitor.Monitor
	Replica Replica
}

// Replica describes the process in which a Reader runs.
type Replica interface {
	// Leader returns which replica leads.
	Leader() Leader
	// Health returns the readiness of the store, the elector and the bus.
	Health() []model.PartHealth
	// Replicas returns the registered replicas, including this one.
	Replicas() []model.ReplicaView
}

// Reader answers reads. It is safe for concurrent use.
type Reader struct {
	view    func() *state.State
	now     func() time.Time
	rules   *rules.Rules
	monitor *monitor.Monitor
	replica Replica

	signals       signals
	replicaStatus replicaStatus
	owners        ownerMaps
	gaps          gapCache
	history       history
	// copying serialises copies of a snapshot, because a copy writes to the bookkeeping of the original's trees.
	copying sync.Mutex
}

// New returns a Reader. The caller must call Wake for each stored ledger entry, or long polls will not return early.
func New(o Options) *Reader {
	return &Reader{view: o.View, now: o.Now, rules: o.Rules, monitor: o.Monitor, replica: o.Replica}
}
