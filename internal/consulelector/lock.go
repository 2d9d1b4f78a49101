package consulelector

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"sync/atomic"
	"time"

	"github.com/hashicorp/consul/api"

	"github.com/coordsvc/coordsvc/internal/elector"
	"github.com/coordsvc/coordsvc/internal/model"
)

var errNoAnswer = fmt.Errorf("%w: Consul did not answer in time", model.ErrUnavailable)

// lockDelayRetry is the polling interval during a lock-delay, because the end of that delay wakes no blocking query.
const lockDelayRetry = 75 * time.Millisecond

// readTimeout is added to the time for which a read may block.
const readTimeout = time.Second

// lock implements elector.Lock with one Consul key.
type lock struct {
	options Options
	// check is nil unless Run serves a health check.
	check atomic.Pointer[check]
	// renewalFailed is true from a failed renewal until the next successful read.
	renewalFailed atomic.Bool
	// unchecked is the newest session that had to do without the check. It becomes outdated once the check works.
	unchecked, outdated atomic.Pointer[string]
}

// Read implements elector.Lock.
func (l *lock) Read(ctx context.Context, index uint64, wait time.Duration) (elector.LockState, error) {
	// Consul adds up to a sixteenth to the time that a query blocks.
	limit := wait + wait/16 + cmp.Or(l.options.RequestTimeout, readTimeout)
	ctx, cancel := context.WithTimeoutCause(ctx, limit, errNoAnswer)
	defer cancel()
	query := &api.QueryOptions{RequireConsistent: true, WaitIndex: index, WaitTime: wait}
	pair, meta, err := l.options.Client.KV().Get(l.options.Key, query.WithContext(ctx))
	if err != nil {
		return elector.LockState{}, l.explain(ctx, err)
	}
	l.renewalFailed.Store(false)
	s := elector.LockState{Index: meta.LastIndex}
	if s.Index < index {
		s.Index = 0 // Consul was restored from a snapshot, so reset the blocking index
	}
	if pair == nil {
		return s, nil
	}
	s.Session = pair.Session
	if err := json.Unmarshal(pair.Value, &s.Holder); err != nil {
		l.options.Logger.Warn("the leader key has an unreadable value", "key", l.options.Key, "error", err)
	}
	return s, nil
}

// createSession creates a session that also ends if one of the given checks fails. It builds the request itself,
// because the client library omits an empty NodeChecks. Consul would then bind the session to serfHealth, which fails
// with the agent's node.
func (l *lock) createSession(ctx context.Context, checks ...string) (string, error) {
	type serviceCheck struct{ ID string }
	request := struct {
		Name, TTL, LockDelay, Behavior string
		NodeChecks                     []string
		ServiceChecks                  []serviceCheck
	}{
		Name:          "coordsvc leader " + l.options.Identity,
		TTL:           l.options.SessionTTL.String(),
		LockDelay:     l.options.LockDelay.String(),
		Behavior:      api.SessionBehaviorRelease,
		NodeChecks:    []string{},
		ServiceChecks: []serviceCheck{},
	}
	for _, id := range checks {
		request.ServiceChecks = append(request.ServiceChecks, serviceCheck{id})
	}
	var response struct{ ID string }
	_, err := l.options.Client.Raw().Write("/v1/session/create", request, &response,
		(&api.WriteOptions{}).WithContext(ctx))
	if err != nil {
		return "", l.explain(ctx, err)
	}
	return response.ID, nil
}

// Take implements elector.Lock. It waits out a lock-delay.
func (l *lock) Take(ctx context.Context, h elector.Holder) (session string, taken bool, err error) {
	if session, err = l.sessionWithCheck(ctx); err != nil {
		return "", false, err
	}
	for {
		if taken, err := l.acquire(ctx, session, h); err != nil || taken {
			return session, taken, err
		}
		if seen, err := l.Read(ctx, 0, 0); err != nil || seen.Session != "" {
			return session, false, err
		}
		elector.Sleep(ctx, lockDelayRetry)
	}
}

// Announce implements elector.Lock.
func (l *lock) Announce(ctx context.Context, session string, h elector.Holder) error {
	held, err := l.acquire(ctx, session, h)
	if err == nil && !held {
		return elector.ErrLost
	}
	return err
}

// acquire locks the key, or rewrites its value if the session already holds it.
func (l *lock) acquire(ctx context.Context, session string, h elector.Holder) (bool, error) {
	value, err := json.Marshal(h)
	if err != nil {
		return false, fmt.Errorf("encode the leader key: %w", err)
	}
	pair := &api.KVPair{Key: l.options.Key, Value: value, Session: session}
	acquired, _, err := l.options.Client.KV().Acquire(pair, (&api.WriteOptions{}).WithContext(ctx))
	if err != nil {
		return false, l.explain(ctx, err)
	}
	return acquired, nil
}

// Renew implements elector.Lock.
func (l *lock) Renew(ctx context.Context, session string) error {
	if outdated := l.outdated.Load(); outdated != nil && *outdated == session {
		l.options.Logger.Info("the health check works now; electing a leader whose session has it")
		return elector.ErrLost
	}
	entry, _, err := l.options.Client.Session().Renew(session, (&api.WriteOptions{}).WithContext(ctx))
	if err != nil {
		l.renewalFailed.Store(true)
		return l.explain(ctx, err)
	}
	seen, err := l.Read(ctx, 0, 0)
	if err != nil {
		return err
	}
	if seen.Session != session {
		return elector.ErrLost
	}
	if entry == nil { // a server that replays its log answers 404 for a session that it has not reached yet
		return fmt.Errorf("%w: Consul does not know the session yet, but it holds the key", model.ErrUnavailable)
	}
	return nil
}

// Free implements elector.Lock. An explicit release has no lock-delay.
func (l *lock) Free(ctx context.Context, session string, h elector.Holder) error {
	options := (&api.WriteOptions{}).WithContext(ctx)
	value, err := json.Marshal(h)
	if err != nil {
		return fmt.Errorf("encode the leader key: %w", err)
	}
	pair := &api.KVPair{Key: l.options.Key, Value: value, Session: session}
	_, _, err = l.options.Client.KV().Release(pair, options)
	if err != nil && !strings.Contains(err.Error(), "invalid session") {
		return l.explain(ctx, err)
	}
	if _, err := l.options.Client.Session().Destroy(session, options); err != nil {
		return l.explain(ctx, err)
	}
	return nil
}

// explain turns an error of the client library into a message that an operator understands.
func (l *lock) explain(ctx context.Context, err error) error {
	var status api.StatusError
	switch {
	case ctx.Err() != nil:
		return fmt.Errorf("ask Consul: %w", context.Cause(ctx))
	case errors.As(err, &status) && status.Code == http.StatusForbidden,
		strings.Contains(err.Error(), "Permission denied"):
		return fmt.Errorf("%w: Consul's access control denies the elector's token; it needs session_prefix \"\" { policy = \"write\" } and key %q { policy = \"write\" } or more: %w",
			model.ErrUnavailable, l.options.Key, err)
	case strings.Contains(err.Error(), "invalid key name"):
		return fmt.Errorf("%w: this Consul refuses the key %q; use only letters, digits, - and _ in --cluster: %w",
			model.ErrUnavailable, l.options.Key, err)
	case strings.Contains(err.Error(), "No cluster leader"):
		return fmt.Errorf("%w: Consul has no leader at the moment: %w", model.ErrUnavailable, err)
	case errors.As(err, &status), strings.Contains(err.Error(), "Unexpected response code"):
		return fmt.Errorf("%w: Consul failed: %w", model.ErrUnavailable, err)
	default:
		return fmt.Errorf("%w: Consul cannot be reached: %w", model.ErrUnavailable, err)
	}
}
