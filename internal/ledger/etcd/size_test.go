//go:build engines

package etcd

import (
	"os"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	clientv3 "go.etcd.io/etcd/client/v3"

	servers "github.com/coordsvc/coordsvc/test/engine"
)

func TestMain(m *testing.M) { os.Exit(servers.Main{M: m}.Run()) }

func TestReadMetrics_FindsTheDefaultQuotaWithoutTheStatus(t *testing.T) {
	t.Parallel()
	connected, err := clientv3.NewFromURL(servers.StartStore(t, "etcd", 1).Addr(1))
	require.NoError(t, err)
	size, quota := (&client{Client: connected}).readMetrics(t.Context())
	assert.Positive(t, size)
	assert.EqualValues(t, 2<<30, quota)
	assert.NoError(t, connected.Close())
}
