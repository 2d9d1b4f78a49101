package listeners

import (
	"log/slog"
	"runtime/debug"
	"slices"
	"sync"

	"github.com/coordsvc/coordsvc/internal/coordinator"
)

// Listeners calls leader-change listeners in registration order, one edge after the other, on one goroutine that
// lives only while there are edges to tell. Whoever notifies never waits.
type Listeners struct {
	logger *slog.Logger

	mu          sync.Mutex
	lastHandle  int
	registered  []listener
	edges       []edge
	dispatching bool
}

type listener struct {
	handle int
	call   func(coordinator.LeaderChange)
}

// edge is one change and those who were registered when it happened.
type edge struct {
	change    coordinator.LeaderChange
	listeners []listener
}

// New returns listeners of an elector; a panic of one is logged.
func New(logger *slog.Logger) *Listeners { return &Listeners{logger: logger} }

// Add registers a listener for the edges from now on; the handle removes it.
func (l *Listeners) Add(call func(coordinator.LeaderChange)) int {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.lastHandle++
	l.registered = append(slices.Clip(l.registered), listener{handle: l.lastHandle, call: call})
	return l.lastHandle
}

// Remove returns with the listener not called any more, save for a call that had begun.
func (l *Listeners) Remove(handle int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.registered = slices.DeleteFunc(slices.Clone(l.registered), func(r listener) bool { return r.handle == handle })
}

func (l *Listeners) isRegistered(handle int) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return slices.ContainsFunc(l.registered, func(r listener) bool { return r.handle == handle })
}

// Notify queues an edge for all who are registered now; it never waits.
func (l *Listeners) Notify(change coordinator.LeaderChange) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(l.registered) == 0 {
		return
	}
	l.edges = append(l.edges, edge{change: change, listeners: l.registered})
	if !l.dispatching {
		l.dispatching = true
		go l.dispatch()
	}
}

func (l *Listeners) dispatch() {
	for {
		e, ok := l.next()
		if !ok {
			return
		}
		for _, r := range e.listeners {
			if l.isRegistered(r.handle) {
				l.call(r, e.change)
			}
		}
	}
}

// next ends the dispatching when there is nothing left to tell.
func (l *Listeners) next() (edge, bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(l.edges) == 0 {
		l.dispatching = false
		return edge{}, false
	}
	e := l.edges[0]
	l.edges = l.edges[1:]
	return e, true
}

func (l *Listeners) call(r listener, change coordinator.LeaderChange) {
	defer func() {
		if p := recover(); p != nil {
			l.logger.Error("leader change listener panicked", "handle", r.handle, "panic", p,
				"stack", string(debug.Stack()))
		}
	}()
	r.call(change)
}
