package zookeeper

import (
	"bytes"
	"context"
	"crypto/sha256"
	"fmt"
	"slices"
	"sync"

	"github.com/go-zookeeper/zk"
	"golang.org/x/sync/errgroup"

	"github.com/coordsvc/coordsvc/internal/ledger"
	"github.com/coordsvc/coordsvc/internal/ledger/kv"
)

const (
	// maxRequest is below jute.maxbuffer. The server answers a larger request by closing the connection.
	maxRequest = 1000 << 10
	// readsAtOnce is the number of concurrent reads during a load, which needs one request for each record.
	readsAtOnce = 64
)

// digest is the hash of a record's key, and the name of its node. The node holds the key, a zero byte, and the value.
// The first byte of the hash chooses one of 256 parent nodes, so that a list of children stays below 1 MiB for 7
// million records.
type digest [16]byte

func digestOf(key string) digest {
	sum := sha256.Sum256([]byte(key))
	return digest(sum[:])
}

func (e *engine) bucket(number int) string { return fmt.Sprintf("%s/records-%02x", e.root, number) }

func (e *engine) buckets() (all []string) {
	for number := range 256 {
		all = append(all, e.bucket(number))
	}
	return all
}

// Commit implements kv.Engine.
func (e *engine) Commit(ctx context.Context, commit kv.Commit) (done bool, err error) {
	err = e.Do(ctx, withContext(func(c *client) error {
		head, stat, err := c.syncAndGet(e.head)
		done = string(head) == commit.Head
		if err != nil || string(head) != commit.After {
			return err
		}
		writes, err := e.operations(c, commit.Writes)
		if err != nil {
			return err
		}
		done, err = c.commit(append(writes,
			&zk.CheckVersionRequest{Path: e.nodeOf(commit.Session), Version: anyVersion},
			&zk.SetDataRequest{Path: e.head, Data: []byte(commit.Head), Version: stat.Version})...)
		return err
	}))
	if !done {
		return false, err
	}
	for key, value := range commit.Writes {
		if value == nil {
			delete(e.stored, digestOf(key))
		} else {
			e.stored[digestOf(key)] = true
		}
	}
	return true, err
}

// operations converts writes into ZooKeeper operations. New nodes get the root's current ACL, so that an operator can
// add a login later.
func (e *engine) operations(c *client, writes map[string][]byte) (all []any, err error) {
	acl, _, err := c.GetACL(e.root)
	size := 0
	for key, value := range writes {
		name := digestOf(key)
		node := fmt.Sprintf("%s/%x", e.bucket(int(name[0])), name)
		data := slices.Concat([]byte(key), []byte{0}, value)
		size += len(node) + len(data) + 100*len(acl)
		switch {
		case value != nil && e.stored[name]:
			all = append(all, &zk.SetDataRequest{Path: node, Data: data, Version: anyVersion})
		case value != nil:
			all = append(all, &zk.CreateRequest{Path: node, Data: data, Acl: acl})
		case e.stored[name]:
			all = append(all, &zk.DeleteRequest{Path: node, Version: anyVersion})
		}
	}
	if size > maxRequest {
		return nil, fmt.Errorf("%w: ZooKeeper takes 1 MiB, and it has %d bytes", ledger.ErrTooLarge, size)
	}
	return all, err
}

// Records implements kv.Engine.
func (e *engine) Records(ctx context.Context) (map[string][]byte, error) {
	var mu sync.Mutex
	records := map[string][]byte{}
	e.stored = map[digest]bool{}
	add := func(data []byte) {
		key, value, _ := bytes.Cut(data, []byte{0})
		mu.Lock()
		defer mu.Unlock()
		records[string(key)] = value
		e.stored[digestOf(string(key))] = true
	}
	reads, ctx := errgroup.WithContext(ctx)
	reads.SetLimit(readsAtOnce)
	for _, bucket := range e.buckets() {
		reads.Go(func() error {
			return e.DoPage(ctx, withContext(func(c *client) error { return c.forEachChild(bucket, add) }))
		})
	}
	return records, reads.Wait()
}

// forEachChild calls take with the data of each child of a node. It syncs first, because the client may be connected to
// a server that lags behind.
func (c *client) forEachChild(parent string, take func(data []byte)) error {
	if _, err := c.Sync(parent); err != nil {
		return err
	}
	children, _, err := c.Children(parent)
	for _, child := range children {
		data, _, err := c.Get(parent + "/" + child)
		if err != nil {
			return err
		}
		take(data)
	}
	return err
}

// SetMissed implements kv.Engine.
func (e *engine) SetMissed(ctx context.Context, missed string) error {
	return e.Do(ctx, withContext(func(c *client) error {
		_, err := c.Set(e.missed, []byte(missed), anyVersion)
		return err
	}))
}
