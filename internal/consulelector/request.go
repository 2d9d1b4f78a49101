package consulelector

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"time"

	"github.com/hashicorp/consul/api"

	"github.com/coordsvc/coordsvc/internal/coordinator"
	"github.com/coordsvc/coordsvc/internal/model"
)

var errNoAnswer = fmt.Errorf("%w: Consul did not answer in time", model.ErrUnavailable)

// outliving is for what Consul must still hear when this replica stops meanwhile, or has stopped.
func outliving(ctx context.Context) (context.Context, context.CancelFunc) {
	return context.WithTimeoutCause(context.WithoutCancel(ctx), releaseTimeout, errNoAnswer)
}

// readTimeout bounds a read beyond the time that it may block.
const readTimeout = time.Second

// holding is the key's value: who holds it, for operators and followers.
type holding struct {
	Identity string `json:"identity"`
	// Epoch is 0 until it was taken.
	Epoch uint64 `json:"epoch"`

	coordinator.Address
}

// sight is what a read of the key saw.
type sight struct {
	// session holds the key; "" when it is free.
	session string
	value   holding
	index   uint64
}

// read reads the key as of now, or waits up to wait for a change after index.
func (e *Elector) read(ctx context.Context, index uint64, wait time.Duration) (sight, error) {
	// Consul adds up to a sixteenth to the time that a query blocks.
	ctx, cancel := context.WithTimeoutCause(ctx, wait+wait/16+readTimeout, errNoAnswer)
	defer cancel()
	query := &api.QueryOptions{RequireConsistent: true, WaitIndex: index, WaitTime: wait}
	pair, meta, err := e.options.Client.KV().Get(e.options.Key, query.WithContext(ctx))
	if err != nil {
		return sight{}, e.explain(ctx, err)
	}
	s := sight{index: meta.LastIndex}
	if s.index < index {
		s.index = 0 // Consul was restored: wait from the beginning
	}
	if pair == nil {
		return s, nil
	}
	s.session = pair.Session
	if err := json.Unmarshal(pair.Value, &s.value); err != nil {
		e.options.Logger.Warn("the leader key holds something else than a leader", "key", e.options.Key, "error", err)
	}
	return s, nil
}

// createSession makes a session that ends with any of the service checks, too. It asks by hand: the client leaves an
// empty NodeChecks out, and Consul then binds the session to serfHealth, which fails with the node of the agent.
func (e *Elector) createSession(ctx context.Context, checks ...string) (string, error) {
	type serviceCheck struct{ ID string }
	request := struct {
		Name, TTL, LockDelay, Behavior string
		NodeChecks                     []string
		ServiceChecks                  []serviceCheck
	}{
		Name:          "coordsvc leader " + e.options.Identity,
		TTL:           e.options.SessionTTL.String(),
		LockDelay:     e.options.LockDelay.String(),
		Behavior:      api.SessionBehaviorRelease,
		NodeChecks:    []string{},
		ServiceChecks: []serviceCheck{},
	}
	for _, id := range checks {
		request.ServiceChecks = append(request.ServiceChecks, serviceCheck{id})
	}
	var answer struct{ ID string }
	_, err := e.options.Client.Raw().Write("/v1/session/create", request, &answer,
		(&api.WriteOptions{}).WithContext(ctx))
	if err != nil {
		return "", e.explain(ctx, err)
	}
	return answer.ID, nil
}

// acquire locks the key, or writes its value anew where the session holds it already.
func (e *Elector) acquire(ctx context.Context, fence model.Fence, address coordinator.Address) (bool, error) {
	value, err := json.Marshal(holding{e.options.Identity, fence.Epoch, address})
	if err != nil {
		return false, fmt.Errorf("encode the leader key: %w", err)
	}
	pair := &api.KVPair{Key: e.options.Key, Value: value, Session: fence.Session}
	acquired, _, err := e.options.Client.KV().Acquire(pair, (&api.WriteOptions{}).WithContext(ctx))
	if err != nil {
		return false, e.explain(ctx, err)
	}
	return acquired, nil
}

// confirm renews the session and sees that it still holds the key; errLost when not.
func (e *Elector) confirm(ctx context.Context, session string) error {
	entry, _, err := e.options.Client.Session().Renew(session, (&api.WriteOptions{}).WithContext(ctx))
	if err != nil {
		return e.explain(ctx, err)
	}
	seen, err := e.read(ctx, 0, 0)
	if err != nil {
		return err
	}
	if seen.session != session {
		return errLost
	}
	if entry == nil { // a server that replays its log answers 404 for a session that it has not reached yet
		return fmt.Errorf("%w: Consul does not know the session yet, but it holds the key", model.ErrUnavailable)
	}
	return nil
}

// free releases the key, which an explicit release does without lock-delay, and ends the session.
func (e *Elector) free(ctx context.Context, fence model.Fence) error {
	e.abandoned.Store(&fence)
	options := (&api.WriteOptions{}).WithContext(ctx)
	value, err := json.Marshal(holding{Identity: e.options.Identity, Epoch: fence.Epoch})
	if err != nil {
		return fmt.Errorf("encode the leader key: %w", err)
	}
	pair := &api.KVPair{Key: e.options.Key, Value: value, Session: fence.Session}
	_, _, err = e.options.Client.KV().Release(pair, options)
	if err != nil && !strings.Contains(err.Error(), "invalid session") {
		return e.explain(ctx, err)
	}
	if _, err := e.options.Client.Session().Destroy(fence.Session, options); err != nil {
		return e.explain(ctx, err)
	}
	return nil
}

// explain makes a reason that an operator understands of what the client returned.
func (e *Elector) explain(ctx context.Context, err error) error {
	var status api.StatusError
	switch {
	case ctx.Err() != nil:
		return fmt.Errorf("ask Consul: %w", context.Cause(ctx))
	case errors.As(err, &status) && status.Code == http.StatusForbidden,
		strings.Contains(err.Error(), "Permission denied"):
		return fmt.Errorf("%w: Consul's access control denies the elector's token; it needs session_prefix \"\" { policy = \"write\" } and key %q { policy = \"write\" } or more: %w",
			model.ErrUnavailable, e.options.Key, err)
	case strings.Contains(err.Error(), "invalid key name"):
		return fmt.Errorf("%w: this Consul refuses the key %q; use only letters, digits, - and _ in --cluster: %w",
			model.ErrUnavailable, e.options.Key, err)
	case strings.Contains(err.Error(), "No cluster leader"):
		return fmt.Errorf("%w: Consul has no leader at the moment: %w", model.ErrUnavailable, err)
	case errors.As(err, &status), strings.Contains(err.Error(), "Unexpected response code"):
		return fmt.Errorf("%w: Consul failed: %w", model.ErrUnavailable, err)
	default:
		return fmt.Errorf("%w: Consul cannot be reached: %w", model.ErrUnavailable, err)
	}
}
