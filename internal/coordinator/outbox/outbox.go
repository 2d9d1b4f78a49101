// Package outbox publishes the leader's messages to workers on the bus: assignments, and the serve lists of placed
// workers. The writer only queues them, so a slow broker delays no entry.
//
// A message may be lost. A worker's next heartbeat shows that it lacks its list, which is then published again.
package outbox

import (
	"cmp"
	"context"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/monitor/presence"
	"github.com/coordsvc/coordsvc/internal/ports"
	"github.com/coordsvc/coordsvc/internal/rules"
	"github.com/coordsvc/coordsvc/internal/state"
)

// Options configures New. All are required.
type Options struct {
	Bus   ports.Bus
	Rules *rules.Rules
	// View returns the newest stored state.
	View     func() *state.State
	Presence *presence.Presence
	Now      func() time.Time
	Logger   *slog.Logger
}

const (
	// maxQueuedAssignments limits the assignments that wait for the bus. Further ones are not published.
	maxQueuedAssignments = 1000
	// maxListsAtOnce is how many serve lists may wait for the broker's confirmation at the same time.
	maxListsAtOnce = 32
)

// Outbox queues and publishes messages. It is safe for concurrent use.
type Outbox struct {
	opts        Options
	assignments chan *state.Assignment

	mu sync.Mutex
	// pending has the processes whose subscription lists are waiting to be published.
	pending    map[process]bool
	listQueued ports.Broadcast
}

type process struct {
	peer        model.PeerKey
	incarnation string
}

func (p process) name() string { return state.Name(p.peer.Group, p.peer.InstanceID, p.incarnation) }

// New returns an Outbox that publishes nothing until Run.
func New(o Options) *Outbox {
	return &Outbox{
		opts:        o,
		assignments: make(chan *state.Assignment, maxQueuedAssignments),
		pending:     map[process]bool{},
	}
}

// Reset drops the queued subscription lists when this replica becomes the leader. They may be responses to heartbeats
// that a restored store does not have.
func (o *Outbox) Reset() { o.takePending() }

// Stored queues the assignments that a ledger entry created, and the serve lists that it changed.
func (o *Outbox) Stored(d *state.Draft) {
	for _, a := range d.Assigned() {
		select {
		case o.assignments <- a:
		default:
			o.opts.Logger.Warn("assignment not published: the bus is too slow", "assignment_id", a.ID)
		}
	}
	for _, name := range d.ChangedReplies() {
		if p := d.Peers.Get(name); p.Placed() && o.opts.Presence.OverBus(name) {
			o.queueList(process{p.Key(), p.Incarnation})
		}
	}
}

// RespondTo queues the serve list of a heartbeat's sender, unless the heartbeat shows that it already follows that
// list. A worker with when_cut_off: stop always gets its list, because it stops without one.
func (o *Outbox) RespondTo(hb *model.Heartbeat) {
	list := o.opts.Rules.Placement().ServeList(o.opts.View(), o.opts.Now(), hb.Key(), hb.Incarnation)
	if list != nil && (list.StopWhenCutOff || !hasAppliedList(hb, list)) {
		o.queueList(process{hb.Key(), hb.Incarnation})
	}
}

// hasAppliedList reports whether a heartbeat acknowledges a list's latest change, and runs exactly the list's
// subscriptions.
func hasAppliedList(hb *model.Heartbeat, list *model.ServeList) bool {
	if hb.Follows == 0 || uint64(hb.Follows) < list.Changed {
		return false
	}
	for _, sub := range hb.Prepared {
		if !slices.ContainsFunc(list.Prepare, func(g model.Grant) bool { return g.Subscription == sub }) {
			return false
		}
	}
	runs := state.Set(hb.Subscriptions, hb.Pending)
	missing := slices.ContainsFunc(list.Grants, func(g model.Grant) bool { return !runs[g.Subscription] })
	return !missing && len(runs) == len(list.Grants)
}

func (o *Outbox) queueList(p process) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.pending[p] = true
	o.listQueued.Notify()
}

func (o *Outbox) takePending() []process {
	o.mu.Lock()
	defer o.mu.Unlock()
	owed := slices.SortedFunc(maps.Keys(o.pending), func(a, b process) int { return cmp.Compare(a.name(), b.name()) })
	clear(o.pending)
	return owed
}

// Run publishes the queued messages until ctx ends.
func (o *Outbox) Run(ctx context.Context) {
	var both sync.WaitGroup
	both.Go(func() { o.publishAssignments(ctx) })
	both.Go(func() { o.publishLists(ctx) })
	both.Wait()
}

func (o *Outbox) publishAssignments(ctx context.Context) {
	for {
		select {
		case a := <-o.assignments:
			err := o.opts.Bus.PublishAssignment(ctx, model.Assignment{
				ID: a.ID, Group: a.Group, TargetInstanceID: a.Target, Subscriptions: a.Subscriptions,
				SourceInstanceID: a.Source, AssignedAt: a.AssignedAt, Priority: a.Priority,
			})
			if err != nil {
				o.opts.Logger.Warn("assignment not published", "assignment_id", a.ID, "error", err)
			}
		case <-ctx.Done():
			return
		}
	}
}

func (o *Outbox) publishLists(ctx context.Context) {
	for ctx.Err() == nil {
		more := o.listQueued.Changed()
		var sending errgroup.Group
		sending.SetLimit(maxListsAtOnce)
		for _, to := range o.takePending() {
			sending.Go(func() error { return o.publishList(ctx, to) })
		}
		if err := sending.Wait(); err != nil && ctx.Err() == nil {
			o.opts.Logger.Warn("serve list not published; retrying at the next heartbeat", "error", err)
		}
		select {
		case <-more:
		case <-ctx.Done():
		}
	}
}

// publishList computes the list just before sending it, so that several changes need only one message.
func (o *Outbox) publishList(ctx context.Context, to process) error {
	now := o.opts.Now()
	list := o.opts.Rules.Placement().ServeList(o.opts.View(), now, to.peer, to.incarnation)
	if list == nil {
		return nil
	}
	a := model.Assignment{
		Group: to.peer.Group, TargetInstanceID: to.peer.InstanceID, TargetIncarnation: to.incarnation,
		AssignedAt: now.UTC(), List: list,
	}
	for _, g := range list.Grants {
		a.Subscriptions = append(a.Subscriptions, g.Subscription)
	}
	return o.opts.Bus.PublishAssignment(ctx, a)
}
