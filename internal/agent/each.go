package agent

import (
	"context"
	"encoding/json"
	"strconv"
	"time"

	"github.com/coordsvc/coordsvc/client"
)

// handler returns the handler of every subscription.
func (m *managed) handler() client.Handler {
	switch {
	case m.list != nil:
		return m.list.serve
	case m.opts.Every > 0:
		return client.Step(client.StepOptions{Every: m.opts.Every, Timeout: m.opts.StepTimeout}, m.step)
	}
	return m.serve
}

// serve runs the program until its subscription must stop.
func (m *managed) serve(ctx context.Context, share *client.Share) error {
	end, err := m.runFor(ctx, share)
	if err != nil || isAsked(share) {
		return err
	}
	return end.asFailure()
}

func isAsked(share *client.Share) bool {
	_, asked := share.Stop()
	return asked
}

// runFor runs the program for one subscription, until it exits or ctx has ended it.
func (m *managed) runFor(ctx context.Context, share *client.Share, environ ...string) (exit, error) {
	values := map[string]string{"subscription": share.Subscription, "index": share.Index, "fencing_token": ""}
	if !m.opts.Prepare {
		token, err := share.Own(ctx)
		if err != nil {
			return exit{}, err
		}
		values["fencing_token"] = strconv.FormatInt(token, 10)
	}
	environ = append(environ, "COORDSVC_SUBSCRIPTION_CONFIG="+share.Config)
	var checkpoint json.RawMessage
	if _, err := share.Checkpoint(&checkpoint); err == nil {
		environ = append(environ, EnvCheckpoint+"="+string(checkpoint))
	}
	if m.endpoint != nil {
		r := &shareRun{share: share, own: func() (int64, error) { return share.Own(ctx) }}
		r.owned.Store(!m.opts.Prepare)
		url, remove := m.endpoint.add(r)
		defer remove()
		environ = append(environ, EnvEndpoint+"="+url)
	}
	c, err := m.start(values, environ...)
	if err != nil {
		return exit{}, err
	}
	if m.opts.ReadyAfter > 0 {
		defer time.AfterFunc(m.opts.ReadyAfter, share.Ready).Stop()
	}
	m.opts.Logger.Info("child started", "subscription", share.Subscription, "pid", c.program.Pid())
	const every = 100 * time.Millisecond
	mayRun := func() bool {
		deadline, cutOff := share.Deadline()
		return !cutOff || time.Until(deadline) > 5*every
	}
	return m.await(ctx, c, mayRun, every), nil
}
