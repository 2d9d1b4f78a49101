package agent

import (
	"context"
	"strconv"
	"time"

	"github.com/coordsvc/coordsvc/client"
	"github.com/coordsvc/coordsvc/internal/agent/keeper"
)

// handler returns the handler of every subscription.
func (m *managedAgent) handler() client.Handler {
	switch {
	case m.list != nil:
		return m.list.serve
	case m.opts.Every > 0:
		return client.Step(client.StepOptions{Every: m.opts.Every, Timeout: m.opts.StepTimeout}, m.step)
	}
	return m.serve
}

// serve runs the program for a subscription until that must stop.
func (m *managedAgent) serve(ctx context.Context, share *client.Share) error {
	end, err := m.runFor(ctx, share)
	if err != nil || isStopRequested(share) {
		return err
	}
	return end.asFailure()
}

func isStopRequested(share *client.Share) bool {
	_, asked := share.Stop()
	return asked
}

// runFor runs the program for one subscription, until it exits or ctx is cancelled.
func (m *managedAgent) runFor(ctx context.Context, share *client.Share, environ ...string) (exitStatus, error) {
	values := map[string]string{"subscription": share.Subscription, "index": share.Index, "fencing_token": ""}
	if !m.opts.Prepare {
		token, err := share.Own(ctx)
		if err != nil {
			return exitStatus{}, err
		}
		values["fencing_token"] = strconv.FormatInt(token, 10)
	}
	environ = append(environ, "COORDSVC_SUBSCRIPTION_CONFIG="+share.Config)
	r := &shareRun{share: share, log: m.opts.Logger, own: func() (int64, error) { return share.Own(ctx) }}
	r.owned.Store(!m.opts.Prepare)
	if m.endpoint != nil {
		url, remove := m.endpoint.add(r)
		defer remove()
		environ = append(environ, EnvEndpoint+"="+url)
	}
	start := func() (*child, error) { return m.start(values, append(r.checkpointVariable(), environ...)...) }
	c, err := start()
	if err != nil {
		return exitStatus{}, err
	}
	if m.opts.ReadyAfter > 0 {
		defer time.AfterFunc(m.opts.ReadyAfter, share.Ready).Stop()
	}
	m.opts.Logger.Info("child started", "subscription", share.Subscription, "pid", c.program.Pid())
	return m.awaitLast(ctx, share, c, start)
}

// awaitLast waits for the program, and restarts it whenever it exits with 0 under Options.Recycle. The keeper process
// cannot do that, because each start needs the newest checkpoint.
func (m *managedAgent) awaitLast(
	ctx context.Context, share *client.Share, c *child, start func() (*child, error),
) (end exitStatus, err error) {
	const every = 100 * time.Millisecond
	mayRun := func() bool {
		deadline, cutOff := share.Deadline()
		return !cutOff || time.Until(deadline) > 5*every
	}
	for ; err == nil; c, err = start() {
		pause, cancel := context.WithTimeout(ctx, keeper.RecycleEvery)
		end = m.await(ctx, c, mayRun, every)
		again := m.opts.Recycle && end.exitCode() == 0
		if again {
			<-pause.Done()
		}
		cancel()
		if !again || ctx.Err() != nil {
			break
		}
	}
	return end, err
}
