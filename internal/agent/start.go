package agent

import (
	"context"
	"encoding/csv"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"syscall"

	"github.com/coordsvc/coordsvc/client"
)

// envSubscriptions is the variable that tells the child its subscriptions.
const envSubscriptions = "COORDSVC_SUBSCRIPTIONS"

// begin starts the worker and the child. a.child stays nil if there is nothing to run.
func (a *agent) begin(ctx, life context.Context, w client.Options) (err error) {
	if len(w.Subscriptions) == 0 {
		return a.beginWithChild(life, w)
	}
	// Report nothing for a mistyped command, because a replacement would hand its work back in vain. For a job,
	// that is a failed run.
	if _, err := exec.LookPath(a.opts.Command[0]); err != nil && !a.opts.isJob() {
		return fmt.Errorf("%w: %w", ErrNotStarted, err)
	}
	w.JoinLater = a.opts.Replacement
	if a.worker, err = client.Start(life, w); err != nil {
		return err
	}
	subs, early, err := a.awaitTurn(ctx, w.Subscriptions)
	departure := client.Departure{Intent: client.Maintenance}
	switch {
	case err == nil && len(subs) > 0:
		environ := append(slices.Clip(a.environ), envSubscriptions+"="+joinNames(subs))
		a.opts.heartbeatTimeout = a.worker.Snapshot().HeartbeatTimeout
		if a.child, err = startChild(&a.opts, environ); err == nil {
			for _, s := range early {
				a.child.signal(s)
			}
			return nil
		}
		err = fmt.Errorf("%w: %w", ErrNotStarted, err)
		departure.Intent = client.HealthFailure
		departure.Metadata = exitStatus{code: NotStartedCode(err)}.Metadata()
	case a.opts.isJob():
		departure.Intent = client.HealthFailure
	case !a.opts.Replacement:
		departure.Intent = client.Graceful
	}
	close(a.ended)
	if a.worker.HasJoined() {
		a.worker.Drain(departure)
		a.awaitFinalMessage()
	}
	a.worker.Abandon()
	return err
}

// beginWithChild starts the child first, because only the child knows its subscriptions.
func (a *agent) beginWithChild(life context.Context, w client.Options) (err error) {
	if err := w.Validate(); err != nil {
		return err
	}
	if a.child, err = startChild(&a.opts, a.environ); err != nil {
		return fmt.Errorf("%w: %w", ErrNotStarted, err)
	}
	if a.worker, err = client.Start(life, w); err != nil {
		a.child.signal(syscall.SIGKILL)
		return errors.Join(err, fmt.Errorf("the program ended: %s", <-a.child.exited))
	}
	return nil
}

// awaitTurn returns the subscriptions of the child once it may start, or none if it should not. early has the signals
// that have arrived for the child meanwhile.
func (a *agent) awaitTurn(ctx context.Context, wanted []string) (subs []string, early []os.Signal, err error) {
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	done := make(chan struct{})
	go func() {
		defer close(done)
		if a.opts.Replacement {
			subs, err = a.worker.Replace(ctx, wanted)
			return
		}
		a.worker.AwaitReplacements(ctx)
		subs = wanted
	}()
	for {
		select {
		case s := <-a.opts.Signals:
			if isStopSignal(s) {
				stop()
			}
			early = append(early, s)
		case <-done:
			if ctx.Err() != nil {
				a.end.signal = syscall.SIGTERM // not a success, so that a supervisor can start the agent elsewhere
			}
			if ctx.Err() != nil || a.worker.Snapshot().Draining {
				return nil, nil, nil
			}
			return subs, early, err
		}
	}
}

// joinNames is the inverse of the parser of --subscriptions: it quotes a name that has a comma or a quote.
func joinNames(names []string) string {
	var text strings.Builder
	lines := csv.NewWriter(&text)
	_ = lines.WriteAll([][]string{names}) // a Builder cannot fail
	return strings.TrimSuffix(text.String(), "\n")
}
