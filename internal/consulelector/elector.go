package consulelector

import (
	"context"

	"github.com/coordsvc/coordsvc/internal/elector"
)

// Elector implements ports.Elector with a Consul session.
type Elector struct {
	*elector.Elector

	lock *lock
}

// New returns an elector that does not lead yet.
func New(options Options) (*Elector, error) {
	o, err := options.withDefaults()
	if err != nil {
		return nil, err
	}
	l := &lock{options: o}
	l.options.Logger = o.Logger.With("component", "elector")
	return &Elector{lock: l, Elector: elector.New(elector.Options{
		Lock: l, Kind: "consul", Identity: o.Identity, URL: o.URL, Epoch: o.Epoch, RenewEvery: o.RenewEvery,
		TrustWindow: o.TrustWindow, Abstain: o.Abstain, Keys: o.Keys, Logger: o.Logger,
		RequestTimeout: o.RequestTimeout, Installation: o.Installation,
	})}, nil
}

// Run implements ports.Elector. It fails only if it cannot listen for Consul's check.
func (e *Elector) Run(ctx context.Context) error {
	stopCheck, err := e.lock.startCheck(ctx)
	if err != nil {
		return err
	}
	defer stopCheck()
	return e.Elector.Run(ctx)
}

// startCheck starts to serve Consul's check, and waits briefly for the first call. The caller stops the check after
// releasing the lock.
func (l *lock) startCheck(ctx context.Context) (stop func(), err error) {
	if l.options.CheckListen == "" {
		return func() {}, nil
	}
	c, err := listenForCheck(ctx, l)
	if err != nil {
		return nil, err
	}
	checkCtx, cancel := context.WithCancel(context.WithoutCancel(ctx))
	done := make(chan struct{})
	go func() {
		defer close(done)
		c.run(checkCtx)
	}()
	l.check.Store(c)
	c.awaitProbe(ctx, syncTimeout)
	return func() {
		l.check.Store(nil)
		cancel()
		<-done
	}, nil
}
