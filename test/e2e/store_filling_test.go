//go:build e2e && engines

package e2e

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/coordsvc/coordsvc/test/engine"
)

func TestAnEtcdThatFillsUpPagesBeforeItIsFull(t *testing.T) {
	t.Setenv("ETCD_QUOTA_BACKEND_BYTES", strconv.Itoa(16<<20)) // the only setting that is not etcd's default
	server, ctx := engine.StartStore(t, "etcd", 1), t.Context()
	s := startCluster(t, server.URL(), 1).replicas[0]
	var page atomic.Value
	pager := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		page.Store(string(body))
	}))
	defer pager.Close()
	paged := func(text string) {
		eventually(t, text, func() bool { return strings.Contains(fmt.Sprint(page.Load()), text) })
	}
	s.prints("webhook", "add", pager.URL, "--format", "pagerduty", "--routing-key", strings.Repeat("k", 32))
	assert.Zero(t, operate(t, s.url, "status", "--check").code)

	neighbour, err := clientv3.NewFromURL(server.Addr(1))
	require.NoError(t, err)
	defer func() { assert.NoError(t, neighbour.Close()) }()
	var status *clientv3.StatusResponse
	for status == nil || status.DbSize < 12<<20 {
		_, err = neighbour.Put(ctx, "history", strings.Repeat("x", 16<<10))
		require.NoError(t, err)
		_, err = neighbour.HashKV(ctx, server.Addr(1), 0) // it slows the writes down, so that the size keeps up
		require.NoError(t, err)
		status, err = neighbour.Status(ctx, server.Addr(1))
		require.NoError(t, err)
	}
	paged("of its 16 MiB. Run etcdctl compact")
	checked := operate(t, s.url, "status", "--check")
	assert.Equal(t, 7, checked.code)
	assert.Contains(t, checked.err, "--auto-compaction-retention")
	assert.Regexp(t, `coordsvc_store_used_percent [789]\d`, s.fetch("/metrics", nil).text)
	assert.Contains(t, s.fetch("/", nil).text, "The store is filling up")

	_, err = neighbour.Compact(ctx, status.Header.GetRevision(), clientv3.WithCompactPhysical())
	require.NoError(t, err)
	_, err = neighbour.Defragment(ctx, server.Addr(1))
	require.NoError(t, err)
	paged(`"event_action":"resolve"`)
	assert.Zero(t, operate(t, s.url, "status", "--check").code)
}
