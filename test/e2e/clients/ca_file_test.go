//go:build clients

package clients_test

import (
	"net/http"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/test/engine"
	"github.com/coordsvc/coordsvc/test/loopback"
	"github.com/coordsvc/coordsvc/test/program"
)

func TestEveryClientFollowsItsCAFile(t *testing.T) {
	t.Parallel()
	address, caFile := loopback.ReserveAddr(t), filepath.Join(t.TempDir(), "ca.crt")
	// Each service is empty, so it lists only the workers that have verified its certificate.
	allConnectTo := func(c *engine.Certificate) {
		_, stop := serveWith(t, program.Current(t), "--listen", address, briefly,
			"--tls-cert-file", c.File, "--tls-key-file", c.KeyFile)
		defer stop()
		awaitPage(t, &http.Client{Transport: c.Transport()}, "https://"+address+"/v1/peers", "", `"total":5`)
	}
	first, second := engine.NewCertificate(t), engine.NewCertificate(t)
	require.NoError(t, os.Symlink(first.File, caFile))
	startEveryClient(t, "COORDSVC_SERVER=https://"+address, "COORDSVC_TLS_CA_FILE="+caFile)
	allConnectTo(first)

	require.NoError(t, os.Remove(caFile))
	require.NoError(t, os.WriteFile(caFile, nil, 0o600))
	allConnectTo(first)

	require.NoError(t, os.Remove(caFile))
	require.NoError(t, os.Symlink(second.File, caFile))
	allConnectTo(second)
}
