package teams

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"github.com/coordsvc/coordsvc/internal/coordinator"
	"github.com/coordsvc/coordsvc/internal/elector"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/rules"
	"github.com/coordsvc/coordsvc/internal/webhook"
)

// service is three replicas on one store, and a message bus.
type service struct {
	store     *store
	config    model.Config
	receivers http.RoundTripper
	running   sync.WaitGroup
	clock     clock

	memoryIsFull atomic.Bool
	// These are true while callers cannot reach the service, which notices nothing of it.
	proxyIsAway, brokerIsUnreachable atomic.Bool

	mu        sync.Mutex
	replicas  [3]*replica
	busIsDown bool
}

type replica struct {
	*coordinator.Coordinator

	hooks      *webhook.Webhooks
	connection *connection
	stop       context.CancelFunc
}

var (
	errBusDown  = errors.New("connection refused")
	errNoLeader = errors.New("no replica leads")
)

func (s *service) memoryUse() model.MemoryUse {
	if s.memoryIsFull.Load() {
		return model.MemoryUse{Fill: 1.8, Limit: 1}
	}
	return model.MemoryUse{}
}

// start runs the replica with an index, until ctx ends or the replica is stopped.
func (s *service) start(ctx context.Context, i int) {
	r := &replica{connection: &connection{store: s.store}}
	ctx, r.stop = context.WithCancel(ctx)
	began := time.Now()
	seat := elector.New(elector.Options{
		Lock: r.connection, Identity: fmt.Sprint("replica-", i), RenewEvery: renewEvery, TrustWindow: trustWindow,
		Epoch:   func(ctx context.Context, session string) (uint64, error) { return r.Begin(ctx, session) },
		Elapsed: func() time.Duration { return time.Since(began) },
	})
	sending := webhook.Options{Elector: seat, Transport: s.receivers, Now: s.clock.now}
	r.Coordinator = coordinator.New(coordinator.Options{
		Store: r.connection, Elector: seat, Limits: model.DefaultLimits(), Now: s.clock.now,
		Rules: rules.Rules{Config: s.config, Sending: sending.NotifySettings()},
	})
	r.hooks = webhook.New(r, sending)
	s.mu.Lock()
	defer s.mu.Unlock()
	s.replicas[i] = r
	r.followBus(s.busIsDown)
	for _, run := range []func(context.Context) error{seat.Run, r.Run, r.hooks.Run} {
		s.running.Go(func() { _ = run(ctx) }) // each ends with the context's error
	}
}

// stop ends a replica. Unless it is killed, it releases its lock.
func (s *service) stop(i int, kill bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.replicas[i].connection.killed.Store(kill)
	s.replicas[i].stop()
	s.replicas[i] = nil
}

func (r *replica) followBus(down bool) {
	if down {
		r.BusDown(errBusDown)
	} else {
		r.BusUp()
	}
}

func (s *service) setBusDown(down bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.busIsDown = down
	for _, r := range s.replicas {
		if r != nil {
			r.followBus(down)
		}
	}
}

// leader returns the replica that serves, with its index, or nil. For a message on the bus, the bus must work too.
func (s *service) leader(overBus bool) (*replica, int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for i, r := range s.replicas {
		if r != nil && r.Serves() && (!overBus || !s.busIsDown) {
			return r, i
		}
	}
	return nil, 0
}

// request waits for a leader and repeats what no leader has begun, as a standby does. Its caller gives up after 3 s.
func (s *service) request(ctx context.Context, overBus bool, send func(context.Context, *replica) error) error {
	ctx, cancel := context.WithTimeout(ctx, 3*time.Second)
	defer cancel()
	for ; ctx.Err() == nil; elector.Sleep(ctx, 200*time.Millisecond) {
		isCut := !overBus && s.proxyIsAway.Load() || overBus && s.brokerIsUnreachable.Load()
		if r, _ := s.leader(overBus); r != nil && !isCut {
			if err := send(ctx, r); !errors.Is(err, model.ErrNotLeading) {
				return err
			}
		}
	}
	return errNoLeader
}

// insist repeats a request until the service has taken it or refused it, as a person or a durable queue does.
func (s *service) insist(ctx context.Context, overBus bool, send func(context.Context, *replica) error) error {
	for {
		err := s.request(ctx, overBus, send)
		if ctx.Err() != nil || !errors.Is(err, errNoLeader) && !errors.Is(err, model.ErrUnavailable) {
			return err
		}
		elector.Sleep(ctx, time.Second)
	}
}
