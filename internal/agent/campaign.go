package agent

import (
	"context"
	"errors"
	"fmt"
	"strconv"

	"github.com/coordsvc/coordsvc/client"
)

// ErrUnanswered means that the agent could not reach any server while it campaigned with Options.Once.
var ErrUnanswered = errors.New("no server answered")

// term is the outcome of running the command for one term of leadership.
type term struct {
	end exitStatus
	// notStarted and failure are nil if the command started, and ended in order.
	notStarted, failure error
	// interrupted is true if the agent stopped the command.
	interrupted bool
}

// campaign stands for election, and runs the command during each term, until the command exits by itself or the agent
// shuts down. The client renews the lease while the child stops, so the child gets the whole drain timeout.
func (m *managedAgent) campaign(ctx context.Context) (code int, err error) {
	defer close(m.campaigned)
	var e *client.Election
	var last term
	ready := make(chan struct{})
	lead := func(leading context.Context, epoch int64) {
		<-ready
		last = m.runTerm(leading, epoch, e)
		switch {
		case !last.interrupted:
			e.Resign()
		case !m.opts.Once && !m.worker.Snapshot().Draining: // it has lost the lease, and campaigns again
			last = term{}
		}
	}
	candidacy := client.Candidacy{Name: m.opts.Elect, TTL: m.opts.Lease, Once: m.opts.Once, Lead: lead}
	e, err = m.worker.Campaign(candidacy)
	close(ready)
	if err != nil { // the agent is leaving already
		return 0, nil
	}
	<-e.Done()
	m.reportEnd(last)
	switch {
	case m.opts.Once && e.Epoch() == 0 && e.Err() != nil:
		return 0, fmt.Errorf("%w: %w", ErrUnanswered, e.Err())
	case m.opts.Once && e.Epoch() == 0:
		m.opts.Logger.Info("another agent was elected, so the program was not run", "election", m.opts.Elect)
	case last.interrupted && !m.opts.Once && !m.signalled.Load() && ctx.Err() == nil:
		return 0, nil // it was asked to drain, which is no failure of the program
	}
	return last.end.exitCode(), last.notStarted
}

func (m *managedAgent) runTerm(leading context.Context, epoch int64, e *client.Election) term {
	if leading.Err() != nil {
		return term{interrupted: true}
	}
	m.worker.Join() // with Options.Once, only the winner is a peer
	c, err := m.start(map[string]string{"fencing_token": strconv.FormatInt(epoch, 10)})
	if err != nil {
		return term{notStarted: err, failure: failedError{exitStatus{code: NotStartedCode(err)}}}
	}
	// The client stops leading a twentieth of the lease early, and the child is killed within half of that margin.
	end := m.await(leading, c, e.Leads, m.opts.Lease/40)
	t := term{end: end, failure: c.failure(end), interrupted: leading.Err() != nil}
	if m.opts.isJob() && t.interrupted {
		t.failure = end.asInterruption()
	} else if m.opts.Once && t.interrupted && end.exitCode() != 0 { // it is not done, and no other agent will run it
		t.failure = failedError{end}
	}
	return t
}

// reportEnd shuts the worker down, and reports a failure if the command failed.
func (m *managedAgent) reportEnd(last term) {
	m.failure = last.failure
	departure := client.Departure{}
	if failed, is := errors.AsType[failedError](last.failure); is {
		departure = client.Departure{Intent: client.HealthFailure, Metadata: failed.Metadata()}
	}
	m.worker.Drain(departure)
}

// awaitCampaign waits until the campaign has ended. It is the worker's OnDrain callback.
func (m *managedAgent) awaitCampaign(context.Context, client.Departure) error {
	<-m.campaigned
	return m.failure
}
