//go:build e2e && engines

package e2e

import (
	"bytes"
	"compress/gzip"
	"encoding/base64"
	"fmt"
	"io"
	"net/http"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/klauspost/compress/zstd"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// decodeValues replaces each base64 value in an engine's answer by its content.
func decodeValues(answer string) string {
	unpacker, _ := zstd.NewReader(nil) // only options can be wrong
	defer unpacker.Close()
	return regexp.MustCompile(`[\w+/]{16,}=*`).ReplaceAllStringFunc(answer, func(value string) string {
		plain, _ := base64.StdEncoding.DecodeString(value)
		if packed, err := gzip.NewReader(bytes.NewReader(plain)); err == nil {
			plain, _ = io.ReadAll(packed)
		}
		if unpacked, err := unpacker.DecodeAll(plain, nil); err == nil {
			plain = unpacked
		}
		return string(plain)
	})
}

func TestOnPostgresKeysRotateWhileReplicasServe(t *testing.T) {
	t.Parallel()
	c := newCluster(t, postgresURL(t))
	c.rotateKeys(func() string {
		return postgresOf(t).SQL(1, fmt.Sprintf(`SELECT max(holder) || string_agg(encode(value, 'escape'), '')
			FROM coordsvc.coordsvc_leases JOIN coordsvc.coordsvc_records USING (cluster) WHERE cluster = '%s'`, c.name))
	})
}

func TestOnConsulKeysRotateWhileReplicasServe(t *testing.T) {
	t.Parallel()
	c := newCluster(t, consulOf(t).Addr(1))
	agent := &service{t: t, url: "http://" + c.store, client: &http.Client{Transport: http.DefaultTransport}}
	c.rotateKeys(func() string { return decodeValues(agent.fetch("/v1/kv/coordsvc/"+c.name+"/?recurse", nil).text) })
}

// rotateKeys starts the replicas. stored returns all values of the store, with the leader's lock.
func (c *cluster) rotateKeys(stored func() string) {
	t := c.t
	keys, old, next := filepath.Join(t.TempDir(), "keys"), newKey(), newKey()
	c.args = append(c.args, "--secret-key-file", writeKeys(t, keys, "none", old))
	c.replicas = []*service{c.start(0), c.start(1)}
	i := c.leader()
	leader, standby := c.replicas[i], c.replicas[1-i]
	hooks := newReceiver(t)
	hooks.register(standby, "peer.joined")
	epoch := epochOf(standby)
	require.Contains(t, stored(), receiverSecret, "the search finds what is stored in clear")
	require.NotContains(t, stored(), "sealed:")

	for step, lines := range [][]string{{old, next}, {next, old}, {next}} {
		writeKeys(t, keys, lines...)
		eventually(t, "the replicas have the keys", func() bool {
			standby.beat("steady", nil)
			loaded := min(strings.Count(leader.logged(), "key file loaded"),
				strings.Count(standby.logged(), "key file loaded"))
			return loaded == step+2 && strings.Count(leader.logged(), resealed) == min(step+1, 2)
		})
		eventually(t, "the replicas' secret is encrypted", func() bool { return strings.Contains(stored(), "sealed:") })
		assert.NotRegexp(t, receiverSecret+"|"+hooks.URL, stored())
	}
	assert.InDelta(t, epoch, epochOf(standby), 0, "the term goes on")
	assert.EqualValues(t, 2, standby.get("/v1/audit?action=key.change")["total"])

	stranger, _ := c.tryStart(2, "--secret-key-file", writeKeys(t, keys+".old", old))
	stranger.awaitLogged("--secret-key-file must have that key", 1)
	<-stranger.exited
	assert.Equal(t, 1, stranger.code)
	c.replicas[1-i].terminate()
	late := c.start(1 - i)
	late.beat("through-a-new-standby", nil)
	leader.terminate()
	late.takes("/v1/heartbeats", object{"instance_id": "after-the-failover"})
	assert.Contains(t, stored(), "sealed:", "a replica that starts with a key encrypts its secret")
	eventually(t, "a signed delivery arrives", func() bool {
		return slices.ContainsFunc(hooks.deliveries("peer.joined"), func(d delivery) bool {
			return strings.Contains(d.body, "after-the-failover")
		})
	})
}
