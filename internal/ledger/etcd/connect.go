// Package etcd implements kv.Engine on etcd. The lock is a key with a lease, and a commit is a transaction that
// compares that key's revision. It never compacts, because the history belongs to all users of an etcd.
package etcd

import (
	"context"
	"crypto/tls"
	"errors"
	"net"
	"net/url"
	"path"
	"sync"

	"go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
	"google.golang.org/grpc"

	"github.com/coordsvc/coordsvc/internal/ledger/kv"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/transport/endpoint"
)

type engine struct {
	*kv.Connection[*client]

	opts  kv.Options
	url   *endpoint.URL
	nodes []string
	// These are keys. records is a prefix.
	lock, head, missed, records string
	gauge                       gauge
}

// client is an etcd client that uses one stream for all lease renewals. KeepAliveOnce would open a new stream and log
// in each time, and etcd needs about 0.1 s of a core to check a password.
type client struct {
	*clientv3.Client

	// tls is nil for a plain connection.
	tls *tls.Config

	mu sync.Mutex
	// renewals is the keep-alive stream. It is nil before the first renewal, and after a failure.
	renewals etcdserverpb.Lease_LeaseKeepAliveClient
	end      context.CancelFunc
}

// New does not connect yet. The URL's scheme is etcd, or etcds for TLS. Its path precedes all keys.
func New(o kv.Options) (kv.Engine, error) {
	u, err := endpoint.ParseURL(o.URL)
	if err != nil {
		return nil, err
	}
	root := path.Join("/", u.Path, "coordsvc") + "/" + url.PathEscape(o.Cluster)
	e := &engine{
		opts: o, url: u, nodes: u.Addresses("2379"),
		lock: root + "/lock", head: root + "/head", missed: root + "/missed", records: root + "/record/",
		gauge: gauge{fill: model.Fill{Unknown: true}},
	}
	e.Connection = kv.NewConnection("etcd", &o, e.connect)
	e.IsBusy = func(err error) bool {
		err = rpctypes.Error(err)
		// An invalid token is temporary too: the stream of renewals outlives its login, and a new stream logs in again.
		return errors.Is(err, rpctypes.ErrTooManyRequests) || errors.Is(err, rpctypes.ErrInvalidAuthToken)
	}
	_, err = o.TLS.Dialer(u.Scheme == "etcds")
	return e, errors.Join(err, u.CheckParameters())
}

// connect connects to a single etcd node, chosen by attempt. A client that knew all nodes would keep sending some
// requests to one that is unreachable.
func (e *engine) connect(ctx context.Context, attempt int) (_ *client, err error) {
	dial := func(ctx context.Context, address string) (net.Conn, error) {
		return e.opts.WrapDialer(endpoint.DialAnyAddress)(ctx, "tcp", address)
	}
	// The client's context bounds its login, and then lasts as long as the client.
	life, end := context.WithCancel(context.WithoutCancel(ctx))
	defer context.AfterFunc(ctx, end)()
	config := clientv3.Config{
		Endpoints: []string{e.nodes[attempt%len(e.nodes)]}, Context: life, Logger: zap.NewNop(),
		MaxUnaryRetries: 2, // the second renews an expired login
		DialOptions:     []grpc.DialOption{grpc.WithContextDialer(dial), grpc.WithChainUnaryInterceptor(failFast)},
	}
	config.Username, config.Password = e.opts.Credentials(e.url)
	if e.url.Scheme == "etcds" {
		if config.TLS, err = e.opts.TLS.Config(); err != nil {
			return nil, err
		}
	}
	connected, err := clientv3.New(config)
	return &client{Client: connected, tls: config.TLS}, explainError(err)
}

// failFast is a gRPC interceptor that makes a call fail at once if the node is down or has no leader, instead of
// waiting for a timeout.
func failFast(
	ctx context.Context, method string, request, reply any, conn *grpc.ClientConn, invoke grpc.UnaryInvoker,
	options ...grpc.CallOption,
) error {
	return invoke(clientv3.WithRequireLeader(ctx), method, request, reply, conn,
		append(options, grpc.WaitForReady(false))...)
}
