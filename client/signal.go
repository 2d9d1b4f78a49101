package client

import (
	"context"
	"os/signal"
	"syscall"
)

// UntilSignal returns a context that ends on SIGTERM or SIGINT. Pass it to Run, Watch or Job, which then drain. A
// second signal terminates the process.
func UntilSignal(parent context.Context) (context.Context, context.CancelFunc) {
	ctx, stop := signal.NotifyContext(parent, syscall.SIGTERM, syscall.SIGINT)
	context.AfterFunc(ctx, stop)
	return ctx, stop
}
