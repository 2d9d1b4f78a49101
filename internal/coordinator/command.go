package coordinator

import (
	"context"
	"errors"
	"fmt"

	"go.opentelemetry.io/otel/trace"

	"github.com/coordsvc/coordsvc/internal/auth/author"
	"github.com/coordsvc/coordsvc/internal/ledger"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/rules/audit"
	"github.com/coordsvc/coordsvc/internal/state"
)

// A lane is a queue of commands, and each group has its own. Two more lanes take the commands that belong to no group:
// one for operators, and one for the results of webhook deliveries.
const (
	operatorLane = "\x00operator"
	deliveryLane = "\x00delivery"
)

var errSlow = errors.New("the store does not answer")

// commit queues change for the ledger's writer, and returns its result once it is stored. Each group has its own queue,
// called a lane. The writer serves the lanes round-robin, so one group's backlog does not delay another group.
func commit[T any](ctx context.Context, c *Coordinator, lane string, change func(*state.Draft) (T, error)) (T, error) {
	return submit(ctx, c, c.ledger.Do, lane, change)
}

// commitDetached is like commit, but the change is stored even if ctx ends first. It is for facts that must not be
// lost, such as a worker's message.
func commitDetached[T any](
	ctx context.Context, c *Coordinator, lane string, change func(*state.Draft) (T, error),
) (T, error) {
	return submit(ctx, c, c.ledger.Record, lane, change)
}

// withoutWaiting returns a context that is already cancelled, so that commitDetached queues its change and returns
// immediately.
func withoutWaiting(ctx context.Context) context.Context {
	ctx, cancel := context.WithCancel(ctx)
	cancel()
	return ctx
}

func submit[T any](
	ctx context.Context, c *Coordinator, queue func(context.Context, string, func(*state.Draft) error) error,
	lane string, change func(*state.Draft) (T, error),
) (T, error) {
	ctx, cancel := context.WithTimeoutCause(ctx, c.opts.StoreTimeout, errSlow)
	defer cancel()
	// After a timeout, the writer may still be writing to response. So read it only on success.
	response := new(T)
	if trace.SpanContextFromContext(ctx).IsValid() { // a request without a trace does not start one
		var span trace.Span
		ctx, span = c.opts.Tracer.Start(ctx, "store entry")
		defer span.End()
	}
	cause := traceparent(ctx)
	actor := c.opts.Actor(ctx)
	by := author.Of(ctx)
	err := queue(ctx, lane, func(d *state.Draft) error {
		d.Cause = cause
		d.Actor = actor
		defer func() {
			d.Cause = ""
			d.Actor = ""
		}()
		return audit.Record(d, by, func() (refused error) {
			*response, refused = change(d)
			return refused
		})
	})
	c.monitor.RecordQuotaError(err)
	var none T
	switch {
	case err == nil:
		return *response, nil
	case errors.Is(err, ledger.ErrDeposed) && !errors.Is(err, ledger.ErrInDoubt):
		return none, model.ErrNotLeading
	case errors.Is(err, ledger.ErrInDoubt), errors.Is(err, ledger.ErrBusy), errors.Is(err, ledger.ErrUnavailable):
		return none, fmt.Errorf("%w: %w", model.ErrUnavailable, err)
	}
	return none, err
}

// Change applies a change in the ledger's writer, and returns once it is stored.
func (c *Coordinator) Change(ctx context.Context, change func(*state.Draft) error) error {
	return c.changeIn(ctx, operatorLane, change)
}

func (c *Coordinator) changeIn(ctx context.Context, lane string, change func(*state.Draft) error) error {
	_, err := commit(ctx, c, lane, func(d *state.Draft) (struct{}, error) { return struct{}{}, change(d) })
	return err
}

// createResult is the result of an idempotent command: the record, and whether this request created it.
type createResult[T any] struct {
	record  T
	created bool
}

// idField is an identifier in a request, with the JSON pointer at which an error is reported.
type idField struct{ pointer, value string }

// checkIDs validates identifiers, and returns one error that lists all invalid ones.
func (c *Coordinator) checkIDs(ids ...idField) error {
	all := &model.InvalidError{}
	for _, i := range ids {
		if wrong, ok := errors.AsType[*model.InvalidError](c.opts.Limits.CheckID(i.pointer, i.value)); ok {
			all.Fields = append(all.Fields, wrong.Fields...)
		}
	}
	if len(all.Fields) > 0 {
		return all
	}
	return nil
}
