//go:build e2e

package e2e

import (
	"encoding/json"
	"net"
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestReadingCommandsPassDeadReplicasAndPrintTextOrJSON(t *testing.T) {
	t.Parallel()
	s := serve(t, t.TempDir())
	s.call(http.StatusOK, http.MethodPut, "/v1/workloads/orders", object{"subscriptions": []string{"p-{9..10}"}})
	s.beat("w-10", object{"group": "orders", "labels": object{"version": "v1"}})
	s.beat("w-9", object{"group": "orders"})
	hanging, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	require.NoError(t, err)
	t.Cleanup(func() { assert.NoError(t, hanging.Close()) })
	assert.Zero(t, operate(t, "http://"+hanging.Addr().String()+","+s.url, "status", "--timeout", "6s").code)

	servers := "http://127.0.0.1:1, " + s.url + "/?group=orders"
	for line, want := range map[string]string{
		"status":                       `orders +2 +0 +0 +0 of 2 `,
		"workers --group orders":       `(?s)w-9 +healthy.*w-10 +healthy +v1`,
		"events --type peer.joined":    `peer.joined group=orders worker=w-9`,
		"workload show orders":         `(?s)p-9 .*p-10 `,
		"workload history orders p-10": `p-10 +without a worker`,
		"healthcheck":                  `status`,
	} {
		text := operate(t, servers, strings.Fields(line)...)
		assert.Regexp(t, want, text.out, text.err)
		asJSON := operate(t, servers, strings.Fields(line+" -o json")...)
		var first object
		assert.NoError(t, json.NewDecoder(strings.NewReader(asJSON.out)).Decode(&first), line)
	}
	assert.Contains(t, operate(t, servers, "drain", "w-9").err, "check --group")
	forgotten := operate(t, servers, "shutdown", "--instance-id", "w-9")
	assert.NotZero(t, forgotten.code)
	assert.Contains(t, forgotten.err, `is a worker of the group "orders"`)
	assert.Empty(t, operate(t, servers, "shutdown", "--instance-id", "w-9", "--group", "orders").err)
}
