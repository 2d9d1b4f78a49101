package redis

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/coordsvc/coordsvc/internal/ledger/kv"
	"github.com/coordsvc/coordsvc/internal/transport/redisdial"
)

// connections allows one connection each for the writer, the elector, and releasing the lock.
const connections = 3

// primary is a connection to the primary Redis server that holds the cluster's keys.
type primary struct {
	client *redis.Client

	// At most one of these is set.
	cluster   *redis.ClusterClient
	sentinels *redisdial.Sentinels

	waitForDisk    bool
	replicaCounter *replicaCounter
	settings       atomic.Pointer[settings]
}

// Close implements io.Closer.
func (p *primary) Close() error {
	switch {
	case p.cluster != nil:
		return p.cluster.Close()
	case p.sentinels != nil:
		return errors.Join(p.sentinels.Close(), p.client.Close())
	}
	return p.client.Close()
}

// findPrimary locates the primary server. The caller must close the result, even after an error.
func (e *engine) findPrimary(ctx context.Context) (p *primary, err error) {
	p = &primary{sentinels: e.server.Sentinels(), replicaCounter: &e.replicaCounter, waitForDisk: e.waitForDisk}
	if p.sentinels != nil {
		address, err := p.sentinels.Master(ctx)
		p.client = e.server.Node(address, connections)
		return p, err
	}
	client, err := e.server.Client(ctx, connections)
	switch client := client.(type) {
	case *redis.ClusterClient:
		p.cluster = client
		p.client, err = client.MasterForKey(ctx, e.records)
	case *redis.Client:
		p.client = client
	}
	return p, err
}

// isReplaced reports whether the Sentinels now name another primary. The old one keeps accepting writes for some
// seconds after a failover.
func (p *primary) isReplaced(ctx context.Context) bool {
	if p.sentinels == nil {
		return false
	}
	ctx, cancel := context.WithTimeout(ctx, time.Second/4)
	defer cancel()
	address, err := p.sentinels.Master(ctx)
	return err == nil && address != p.client.Options().Addr
}

// connect connects to the primary. Until one server has passed the check, it rejects any whose eviction policy could
// delete the records. After that it accepts them, because failing would stop a running service.
func (e *engine) connect(ctx context.Context, _ int) (p *primary, err error) {
	p, err = e.findPrimary(ctx)
	var s *settings
	if err == nil {
		s, err = p.currentSettings(ctx)
	}
	if err == nil && s.eviction != "" && !e.accepted {
		err = fmt.Errorf("%w: %s", kv.ErrUnsafeServer, s.eviction)
	}
	if err != nil {
		return nil, errors.Join(e.server.Explain(err), p.Close())
	}
	e.accepted = true
	return p, nil
}

// currentSettings returns the server's settings, which it caches for half a second.
func (p *primary) currentSettings(ctx context.Context) (*settings, error) {
	known := p.settings.Load()
	if known != nil && time.Since(known.readAt) < time.Second/2 {
		return known, nil
	}
	if known != nil && p.isReplaced(ctx) {
		return nil, errors.New("its Sentinels name another primary")
	}
	info, err := p.client.Info(ctx).Result()
	if err != nil {
		return nil, err
	}
	s := readSettings(info)
	s.usesWaitAOF = s.usesWaitAOF && p.waitForDisk
	s.replicas = p.replicaCounter.expected(s)
	s.forgets = s.forgets && p.waitForDisk && s.replicas == 0
	if refusedBefore := known != nil && known.fsync == ""; s.fsync == "" && !refusedBefore {
		config, err := p.client.ConfigGet(ctx, "appendfsync").Result()
		if _, refused := errors.AsType[redis.Error](err); err != nil && !refused { // managed services forbid CONFIG
			return nil, err
		}
		s.fsync = config["appendfsync"]
	}
	p.settings.Store(s)
	return s, nil
}
