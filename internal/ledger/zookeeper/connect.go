// Package zookeeper implements kv.Engine on ZooKeeper. The leader has an ephemeral node below the node lock, and a
// commit is a multi that checks it.
//
// The server chooses how long a session lasts, and rounds that up to its ticks. So the standbys time the lease
// themselves: each renewal writes the node lock, and they take it when that has not changed for a lease.
package zookeeper

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log"
	"net"
	"net/url"
	"path"
	"strings"
	"sync"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/coordsvc/coordsvc/internal/elector"
	"github.com/coordsvc/coordsvc/internal/ledger/kv"
	"github.com/coordsvc/coordsvc/internal/transport/endpoint"
)

// anyVersion makes a write unconditional.
const anyVersion = -1

type engine struct {
	*kv.Connection[*client]

	opts    kv.Options
	url     *endpoint.URL
	servers []string
	dial    endpoint.Dialer
	// These are paths.
	root, lock, head, missed string

	timer   elector.LeaseTimer
	caution string
	// stored is the set of records that have a node. ZooKeeper has no upsert, so the writer must know whether to create
	// or to set.
	stored map[digest]bool
}

// New does not connect yet. The URL's scheme is zk, or zks for TLS. Its path precedes all nodes.
func New(o kv.Options) (kv.Engine, error) {
	u, err := endpoint.ParseURL(o.URL)
	if err != nil {
		return nil, err
	}
	name := url.PathEscape(o.Cluster)
	if strings.Trim(name, ".") == "" {
		name = strings.ReplaceAll(name, ".", "%2E")
	}
	root := path.Join("/", u.Path, "coordsvc", name)
	e := &engine{
		opts: o, url: u, servers: u.Addresses("2181"),
		root: root, lock: root + "/lock", head: root + "/head", missed: root + "/missed",
	}
	e.Connection = kv.NewConnection("ZooKeeper", &o, e.connect)
	e.IsBusy = func(err error) bool { return strings.HasSuffix(err.Error(), ": -127") } // THROTTLEDOP
	e.dial, err = o.TLS.Dialer(u.Scheme == "zks")
	purges, wrong := u.BoolParam("purged", false)
	if !purges { // the server's setting cannot be read by a client
		e.caution = "By default, ZooKeeper's log grows until the disk is full. Set autopurge.purgeInterval, and then " +
			"add purged=true to the store's URL."
	}
	return e, errors.Join(err, wrong, u.CheckParameters("purged"))
}

// client is one session on one connection. The library would reconnect by itself, but it resolves names only once,
// hides why it fails, and never accepts a restored server.
type client struct {
	*zk.Conn

	socket net.Conn
}

// Close closes the socket without ending the session, so that the ephemeral node stays until the next session has taken
// it over.
func (c *client) Close() error {
	err := c.socket.Close()
	go c.Conn.Close() // it ends all calls at once, and then waits a second for an answer
	return err
}

func (e *engine) connect(ctx context.Context, attempt int) (*client, error) {
	socket, err := e.opts.WrapDialer(e.dial)(ctx, "tcp", e.servers[attempt%len(e.servers)])
	if err != nil {
		return nil, err
	}
	var once sync.Once
	onlyThat := func(string, string, time.Duration) (conn net.Conn, err error) {
		err = net.ErrClosed
		once.Do(func() { conn, err = socket, nil })
		return conn, err
	}
	conn, events, err := zk.Connect([]string{socket.RemoteAddr().String()}, 3*e.opts.Lease, zk.WithDialer(onlyThat),
		zk.WithLogger(log.New(io.Discard, "", 0)))
	if err != nil {
		return nil, errors.Join(err, socket.Close())
	}
	go func() {
		for event := range events {
			if event.State == zk.StateDisconnected {
				conn.Close()
			}
		}
	}()
	c := &client{conn, socket}
	if err := withContext(e.loginAndCreateNodes)(ctx, c); err != nil {
		_ = c.Close()
		return nil, err
	}
	return c, nil
}

// withContext wraps a call of the ZooKeeper library, which takes no context, so that it returns when its context ends.
func withContext(call func(*client) error) func(context.Context, *client) error {
	return func(ctx context.Context, c *client) error {
		// Wait a little before closing the connection, because other callers share it.
		const grace = 500 * time.Millisecond
		answered := make(chan struct{})
		defer close(answered)
		defer context.AfterFunc(ctx, func() {
			select {
			case <-answered:
			case <-time.After(grace):
				_ = c.Close()
			}
		})()
		return explainError(call(c))
	}
}

func explainError(err error) error {
	switch {
	case errors.Is(err, zk.ErrNoAuth):
		return fmt.Errorf("%w; the nodes' ACL lacks the URL's user and password", err)
	case errors.Is(err, zk.ErrConnectionClosed), errors.Is(err, zk.ErrNoServer):
		return fmt.Errorf("%w; the server may have no quorum, or need zks:// and a client certificate", err)
	}
	return err
}

// loginAndCreateNodes logs in, and creates the nodes of a new cluster. With a login, only that user may read them.
func (e *engine) loginAndCreateNodes(c *client) error {
	acl := zk.WorldACL(zk.PermAll)
	if user, password := e.opts.Credentials(e.url); user != "" {
		acl = zk.DigestACL(zk.PermAll, user, password)
		if err := c.AddAuth("digest", []byte(user+":"+password)); err != nil {
			return err
		}
	}
	if exists, _, err := c.Exists(e.head); exists || err != nil {
		return err
	}
	if err := c.ensureNode(e.root, acl); err != nil {
		return err
	}
	acl, _, err := c.GetACL(e.root)
	if err != nil {
		return err
	}
	var nodes []any
	for _, node := range append(e.buckets(), e.lock, e.head, e.missed) {
		nodes = append(nodes, &zk.CreateRequest{Path: node, Acl: acl})
	}
	_, err = c.commit(nodes...) // another replica may be faster
	return err
}

// ensureNode creates a node and its missing parents. The parents get an open ACL, so that other clusters can share
// them.
func (c *client) ensureNode(node string, acl []zk.ACL) error {
	if exists, _, err := c.Exists(node); exists || err != nil {
		return err
	}
	if err := c.ensureNode(path.Dir(node), zk.WorldACL(zk.PermAll)); err != nil {
		return err
	}
	_, err := c.commit(&zk.CreateRequest{Path: node, Acl: acl})
	return err
}

// commit runs the operations atomically. It returns false if a node is missing, exists or has another version than
// expected.
func (c *client) commit(operations ...any) (done bool, err error) {
	_, err = c.Multi(operations...)
	if errors.Is(err, zk.ErrBadVersion) || errors.Is(err, zk.ErrNoNode) || errors.Is(err, zk.ErrNodeExists) {
		return false, nil
	}
	return err == nil, err
}

// syncAndGet reads a node after the server has caught up with its leader.
func (c *client) syncAndGet(node string) ([]byte, *zk.Stat, error) {
	if _, err := c.Sync(node); err != nil {
		return nil, nil, err
	}
	return c.Get(node)
}
