package engine

import (
	"bytes"
	"io"
	"net/http"
	"strconv"
	"strings"
	"testing"

	"github.com/hashicorp/consul/api"
	"github.com/stretchr/testify/require"
)

// Consul is a cluster of Consul servers, each of which is an agent for its clients as well. Nodes are counted from 1.
type Consul struct{ *instance }

// StartConsul starts a cluster of one or three nodes, which serves, and removes it when the test ends.
func StartConsul(tb testing.TB, nodes int) *Consul {
	tb.Helper()
	return &Consul{start(tb, "consul", nodes)}
}

// Addr is the host:port on which node n serves HTTP.
func (c *Consul) Addr(n int) string { return c.list("SERVICES_CONSUL_NODES", n) }

// Token is the management token. Without a token everything is allowed; with it tests make tokens that are not.
func (c *Consul) Token() string { return c.env["SERVICES_CONSUL_MANAGEMENT_TOKEN"] }

// Leader is the number of the node that leads the others; it fails when there is none.
func (c *Consul) Leader() int {
	out, err := c.services("call", c.name, "leader")
	if err != nil {
		c.fail("%v", err)
	}
	n, err := strconv.Atoi(strings.TrimSpace(out))
	if err != nil {
		c.fail("the leader of consul is %q, not a number", out)
	}
	return n
}

// BackUp saves a snapshot. The returned function restores it in place.
func (c *Consul) BackUp(tb testing.TB) (restore func()) {
	tb.Helper()
	client, err := api.NewClient(&api.Config{
		Address: c.Addr(1), Token: c.Token(), Transport: &http.Transport{DisableKeepAlives: true},
	})
	require.NoError(tb, err)
	saved, _, err := client.Snapshot().Save(nil)
	require.NoError(tb, err)
	defer saved.Close()
	snapshot, err := io.ReadAll(saved)
	require.NoError(tb, err)
	return func() { require.NoError(tb, client.Snapshot().Restore(nil, bytes.NewReader(snapshot))) }
}
