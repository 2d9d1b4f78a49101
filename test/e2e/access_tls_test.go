//go:build e2e && engines

package e2e

import (
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/client"
	"github.com/coordsvc/coordsvc/client/rest"

	"github.com/coordsvc/coordsvc/test/engine"
)

// The certificate names no address but 127.0.0.1, and the replicas call one another at the one that Consul's
// agent advertises.
func TestOverTLSWorkersReplicasAndCommandsReachTheService(t *testing.T) {
	t.Parallel()
	cert := engine.NewCertificate(t)
	c := newCluster(t, consulOf(t).Addr(1), "--listen", "0.0.0.0:0", "--insecure-no-auth", "--tls-cert-file", cert.File,
		"--tls-key-file", cert.KeyFile)
	for i := range 2 {
		c.replicas = append(c.replicas, c.start(i))
		c.replicas[i].url = strings.Replace(c.replicas[i].url, "[::]", "127.0.0.1", 1)
		c.replicas[i].secure(cert)
	}
	standby := c.replicas[1-c.leader()]
	events := standby.openStream("/v1/events")
	w, _ := goWorker(t, "in-go", client.Options{CAFile: cert.File}, standby)
	eventually(t, "the worker is heard", func() bool { return w.Snapshot().Status == rest.PeerStatusHealthy })
	events.awaitEvent(t, "peer.joined")

	run := func(env []string, args ...string) {
		t.Helper()
		cmd := command(t.Context(), args...)
		cmd.Env = append(cmd.Env, env...)
		out, err := cmd.CombinedOutput()
		require.NoError(t, err, "%s", out)
	}
	run(nil, "heartbeat", "--server", standby.url, "--tls-ca-file", cert.File, "--instance-id", "by-hand")
	run([]string{"COORDSVC_TLS_CA_FILE=" + cert.File},
		"agent", "--server", standby.url, "--instance-id", "wrapped", "--", "sleep", "1")
	run([]string{
		"COORDSVC_LISTEN=0.0.0.0:" + standby.url[strings.LastIndex(standby.url, ":")+1:],
		"COORDSVC_TLS_CERT_FILE=" + cert.File,
	}, "healthcheck", "--ready")
	for _, s := range c.replicas {
		assert.Len(t, items(t, s.get("/v1/peers")), 3)
	}

	status, _, err := (&service{
		client: http.DefaultClient, url: strings.Replace(standby.url, "https", "http", 1),
	}).try(http.MethodGet, "/livez", nil)
	assert.True(t, err != nil || status == http.StatusBadRequest, "plain HTTP is not served beside it")
}
