package endpoint

import (
	"net"
	"net/netip"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestDialAnyOf_ReachesEachNodeOfAName(t *testing.T) {
	t.Parallel()
	port := "0"
	var nodes []netip.Addr
	for _, ip := range []string{"127.0.0.2", "127.0.0.3"} {
		l, err := new(net.ListenConfig).Listen(t.Context(), "tcp", ip+":"+port)
		require.NoError(t, err)
		t.Cleanup(func() { _ = l.Close() })
		_, port, _ = net.SplitHostPort(l.Addr().String())
		nodes = append(nodes, netip.MustParseAddr(ip))
	}
	nodes = append(nodes, netip.MustParseAddr("127.0.0.4")) // it is down
	reached := map[string]bool{}
	for range 100 {
		conn, err := dialAnyOf(t.Context(), "tcp", "127.0.0.2:"+port, nodes)
		require.NoError(t, err)
		reached[conn.RemoteAddr().String()] = true
		require.NoError(t, conn.Close())
	}
	assert.Len(t, reached, 2)
}
