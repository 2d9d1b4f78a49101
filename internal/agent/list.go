package agent

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"syscall"
	"time"

	"github.com/coordsvc/coordsvc/client"
)

const (
	// DefaultReload is how long a program of Options.List gets to follow a change, unless ReadyAfter is set.
	DefaultReload = time.Second
	// reloadDebounce is a short delay, so that all changes of one response cause a single reload.
	reloadDebounce = 50 * time.Millisecond
)

// listRunner runs one program for all of the agent's subscriptions, which it lists in a file. The agent cannot see what
// the program does with the file, so a subscription counts as started or stopped ReadyAfter after the program was told.
//
// If the program exits within ReadyAfter of its start, all subscriptions fail. If it exits later, one of them may have
// killed it. That counts as a crash of the worker, so that the service can isolate the subscription.
type listRunner struct {
	m       *managedAgent
	changed chan struct{}

	mu      sync.Mutex
	entries map[string]entry
	// reloaded is closed when the program has had time to apply the changes that are still to be written.
	reloaded chan struct{}
	// current is the running program's lifetime, or that of the next one to start.
	current *programRun
}

// programRun tracks one execution of the program. err is set before ended is closed.
type programRun struct {
	ended chan struct{}
	err   error
}

func newList(m *managedAgent) *listRunner {
	return &listRunner{
		m: m, changed: make(chan struct{}, 1), entries: map[string]entry{}, reloaded: make(chan struct{}),
		current: &programRun{ended: make(chan struct{})},
	}
}

// serve is the handler of each subscription. It keeps the subscription in the list until it must stop.
func (l *listRunner) serve(ctx context.Context, share *client.Share) error {
	token, err := share.Own(ctx)
	if err != nil {
		return err
	}
	if share.Config == "" && l.m.opts.List.Format == formatConfigs {
		return errors.New("it has no config, which --list-format configs needs")
	}
	name := share.Subscription
	life, followed := l.edit(nil, func() { l.entries[name] = entry{name, token, []byte(share.Config)} })
	for ctx.Err() == nil {
		select {
		case <-followed:
			share.Ready()
			followed = nil
		case <-life.ended:
			return life.err
		case <-ctx.Done():
		}
	}
	_, followed = l.edit(life, func() { delete(l.entries, name) })
	select {
	case <-followed:
	case <-life.ended:
	}
	return nil
}

// edit applies a change to the entries, unless the given execution of the program has already ended.
func (l *listRunner) edit(of *programRun, change func()) (_ *programRun, followed <-chan struct{}) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if of == nil || of == l.current {
		change()
		select {
		case l.changed <- struct{}{}:
		default:
		}
	}
	return l.current, l.reloaded
}

// write writes the list file. It returns the channel to close once the program has had time to reload.
func (l *listRunner) write() (followed chan struct{}, _ error) {
	l.mu.Lock()
	entries := slices.SortedFunc(maps.Values(l.entries), func(a, b entry) int {
		return cmp.Compare(a.Subscription, b.Subscription)
	})
	l.forgetChanges()
	followed = l.reloaded
	l.reloaded = make(chan struct{})
	l.mu.Unlock()
	return followed, l.m.opts.List.write(entries)
}

// forgetChanges discards the pending change notification. The caller must hold the lock, so that no later change is
// lost.
func (l *listRunner) forgetChanges() {
	select {
	case <-l.changed:
	default:
	}
}

func (l *listRunner) closeLater(followed chan struct{}) {
	time.AfterFunc(l.m.opts.ReadyAfter, func() { close(followed) })
}

func (l *listRunner) start() (*child, error) {
	followed, err := l.write()
	if err != nil {
		return nil, err
	}
	c, err := l.m.start(map[string]string{"list": l.m.opts.List.Path})
	if err == nil {
		l.closeLater(followed)
	}
	return c, err
}

// run supervises the started program until ctx is cancelled. After a failure, the next subscription starts it again.
func (l *listRunner) run(ctx context.Context, c *child) {
	for err := l.notifyOfChanges(ctx, c); ctx.Err() == nil; {
		if l.reportCrash(err) {
			<-ctx.Done()
			break
		}
		l.fail(err)
		select {
		case <-ctx.Done():
			return
		case <-l.changed:
		}
		if c, err = l.start(); err == nil {
			err = l.notifyOfChanges(ctx, c)
		}
	}
	l.fail(ctx.Err())
}

// crashError means that the program exited after it had started successfully, while it was running subscriptions.
type crashError struct{ error }

// reportCrash reports a crashError as a crash of the worker. It returns false for any other error, and while the agent
// shuts down.
func (l *listRunner) reportCrash(end error) bool {
	if _, crashed := errors.AsType[crashError](end); !crashed {
		return false
	}
	select {
	case l.m.crashed <- end:
		return true
	default:
		return false
	}
}

// notifyOfChanges rewrites the list and signals the program after each change. It returns when the program has exited.
func (l *listRunner) notifyOfChanges(ctx context.Context, c *child) (failure error) {
	ended := make(chan exitStatus, 1)
	go func() { ended <- l.m.await(ctx, c, func() bool { return true }, reloadDebounce) }()
	// A program that has not installed its handler yet would die of the signal.
	due := time.After(l.m.opts.ReadyAfter)
	var changed <-chan struct{}
	for {
		select {
		case end := <-ended:
			return cmp.Or(failure, l.failureOf(end, changed != nil))
		case <-due:
			changed = l.changed
		case <-changed:
			<-time.After(reloadDebounce)
			followed, err := l.write()
			if err != nil { // otherwise it would keep running subscriptions that must stop
				failure = err
				c.signal(syscall.SIGKILL)
				continue
			}
			if reload := l.m.opts.List.Reload; reload != 0 {
				c.program.Reload(reload)
			}
			l.closeLater(followed)
		}
	}
}

func (l *listRunner) failureOf(end exitStatus, hadStarted bool) error {
	if end.signal != 0 && end.signal == l.m.opts.List.Reload {
		return fmt.Errorf("%w, which --reload sends; if it was still starting, raise --ready-after", end.asFailure())
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if hadStarted && len(l.entries) > 0 {
		return crashError{end.asFailure()}
	}
	return end.asFailure()
}

// fail fails all subscriptions of the program's current execution.
func (l *listRunner) fail(err error) {
	if !errors.Is(err, context.Canceled) {
		l.m.opts.Logger.Warn("the program has ended, so all its subscriptions have failed", "error", err)
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	clear(l.entries)
	l.forgetChanges()
	l.current.err = err
	close(l.current.ended)
	l.current = &programRun{ended: make(chan struct{})}
}

// begin starts the program with an empty list. stop returns when it has ended.
func (l *listRunner) begin(ctx context.Context) (stop func(), _ error) {
	c, err := l.start()
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithCancel(ctx)
	var running sync.WaitGroup
	running.Go(func() { l.run(ctx, c) })
	return func() {
		cancel()
		running.Wait()
		_ = l.m.opts.List.write(nil) // a program that died just before has left its names there
	}, nil
}
