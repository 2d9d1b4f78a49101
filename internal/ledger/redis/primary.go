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

// connections are the writer's, the elector's, and one for a release.
const connections = 3

// primary is the server that has the keys.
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

// find returns a primary that must be closed, even with an error.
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

// isReplaced reports whether the Sentinels name another server. The old one takes writes for seconds more.
func (p *primary) isReplaced(ctx context.Context) bool {
	if p.sentinels == nil {
		return false
	}
	ctx, cancel := context.WithTimeout(ctx, time.Second/4)
	defer cancel()
	address, err := p.sentinels.Master(ctx)
	return err == nil && address != p.client.Options().Addr
}

// connect refuses a server that may evict any key, until one has passed. A later refusal would stop all coordination.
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

// survey returns settings that are at most half a second old.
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
