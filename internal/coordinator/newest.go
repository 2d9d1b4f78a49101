package coordinator

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/coordsvc/coordsvc/internal/ledger"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// A worker retries a request if the writer has not processed it in time. If every retry stayed in the queue, a short
// backlog would grow without limit. So a retry replaces the queued request that it repeats.

// repeatKey identifies the requests of one process that may replace each other.
type repeatKey struct{ lane, instanceID, incarnation string }

// supersedable is the content of a request that a newer one can replace.
type supersedable[R any] interface {
	// supersedes reports whether this request makes an earlier one unnecessary.
	supersedes(earlier R) bool
}

// coalescer merges a worker's repeated requests, so that at most one change for each key waits to be applied.
type coalescer[R supersedable[R], T any] struct {
	mu      sync.Mutex
	waiting map[repeatKey]*sharedCommand[R, T]
}

// sharedCommand is the one change for several merged requests. It runs at the position of the first request,
// and all of them get its result.
type sharedCommand[R, T any] struct {
	content R
	// change is nil once the writer has taken it. Only the writer uses result and err.
	change func(*state.Draft) (T, error)
	result T
	err    error
}

// submit queues a change, and returns its result. If a command with the same key is already queued, the two are merged:
// the new change replaces the old one if it supersedes it, and is dropped otherwise.
func (n *coalescer[R, T]) submit(
	ctx context.Context, c *Coordinator, key repeatKey, content R, change func(*state.Draft) (T, error),
) (T, error) {
	shared := n.join(key, content, change)
	result, err := commitDetached(ctx, c, key.lane, func(d *state.Draft) (T, error) {
		if apply := n.take(key, shared); apply != nil {
			shared.result, shared.err = apply(d)
		}
		return shared.result, shared.err
	})
	if errors.Is(err, ledger.ErrBusy) || errors.Is(err, model.ErrNotLeading) { // the writer will never run this command
		n.stopMerging(key)
	}
	return result, err
}

func (n *coalescer[R, T]) join(key repeatKey, content R, change func(*state.Draft) (T, error)) *sharedCommand[R, T] {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.waiting == nil {
		n.waiting = map[repeatKey]*sharedCommand[R, T]{}
	}
	shared := n.waiting[key]
	if shared == nil {
		shared = &sharedCommand[R, T]{err: ledger.ErrPanicked} // this error remains if the change panics
		n.waiting[key] = shared
	} else if !content.supersedes(shared.content) {
		return shared
	}
	shared.content = content
	shared.change = change
	return shared
}

func (n *coalescer[R, T]) take(key repeatKey, shared *sharedCommand[R, T]) func(*state.Draft) (T, error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.waiting[key] == shared {
		delete(n.waiting, key)
	}
	change := shared.change
	shared.change = nil
	return change
}

// stopMerging makes the next request with a key apply a change of its own.
func (n *coalescer[R, T]) stopMerging(key repeatKey) {
	n.mu.Lock()
	defer n.mu.Unlock()
	delete(n.waiting, key)
}

// reset forgets the commands of a term that has ended.
func (n *coalescer[R, T]) reset() {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.waiting = nil
}

// heartbeatOrder orders the heartbeats of one process. Each heartbeat has the worker's whole state, so a later one
// supersedes an earlier one.
type heartbeatOrder struct {
	follows int64
	sentAt  time.Time
}

func (r heartbeatOrder) supersedes(earlier heartbeatOrder) bool {
	return r.follows >= earlier.follows && !r.sentAt.Before(earlier.sentAt)
}

type saveList []model.Save

func (l saveList) supersedes(earlier saveList) bool {
	byName := make(map[string]*model.Save, len(l))
	for i := range l {
		byName[l[i].Subscription] = &l[i]
	}
	return !slices.ContainsFunc(earlier, func(old model.Save) bool {
		s := byName[old.Subscription]
		if s == nil || s.Token != old.Token || s.Sequence < old.Sequence {
			return true
		}
		return s.JSON == nil && old.JSON != nil || s.StepAgeSeconds == nil && old.StepAgeSeconds != nil
	})
}

// isConfirmedBy reports whether the receipts belong to these saves, and not to another request that was merged with
// them.
func (l saveList) isConfirmedBy(receipts []model.Receipt) bool {
	same := func(r model.Receipt, s model.Save) bool { return r.SaveID == s.SaveID }
	return slices.EqualFunc(receipts, l[:min(len(receipts), len(l))], same)
}
