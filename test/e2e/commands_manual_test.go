//go:build e2e

package e2e

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/test/engine"
	"github.com/coordsvc/coordsvc/test/program"
)

func TestOperatorCommandsOfTheManualWorkWithAndWithoutATokenFile(t *testing.T) {
	t.Parallel()
	program.Need(t, "curl")
	file, tokens := filepath.Join(t.TempDir(), "tokens.yaml"), map[string]string{}
	for _, scope := range []string{"viewer", "operator", "admin"} {
		tokens[scope] = newToken(t, file, scope)
	}
	open, guarded := serve(t, t.TempDir()), serve(t, t.TempDir(), "--auth-file", file).with(tokens["admin"])
	for _, section := range [][3]string{
		{"runbooks.md", "# Runbooks", `"peer.joined"`},
		{"integrate/webhooks.md", "## Register", "whsec_"},
	} {
		found := quoted(t, "docs/"+section[0], "(?s)"+section[1]+".*?scope.*?`(\\w+)`.*?```sh\n(.*?)```")
		for s, token := range map[*service]string{open: "", guarded: tokens[found[0]]} {
			s.beat("worker-1", object{"group": "orders"})
			script := strings.ReplaceAll(found[1], "http://127.0.0.1:8080", s.url)
			shell := exec.CommandContext(t.Context(), "bash", "-ec", script)
			shell.Env = append(os.Environ(), "B="+s.url, "COORDSVC_SERVER="+s.url, "TOKEN="+token)
			out, err := shell.Output()
			require.NoError(t, err, script)
			assert.Contains(t, string(out), section[2])
			assert.NotContains(t, string(out), "urn:coordsvc:problem")
		}
	}
}

// An empty COORDSVC_BUS_URL is what a pod gets from a Secret without RabbitMQ.
func TestASingleReplicaHasThePartsAndVariablesOfTheManual(t *testing.T) {
	t.Parallel()
	cert := engine.NewCertificate(t)
	file := filepath.Join(t.TempDir(), "tokens.yaml")
	token := newToken(t, file, "admin")
	s, err := tryServeIn(t, []string{"COORDSVC_BUS_URL="}, t.TempDir(),
		"--auth-file", file, "--tls-cert-file", cert.File, "--tls-key-file", cert.KeyFile)
	require.NoError(t, err)
	s.secure(cert)
	for _, args := range []string{
		"heartbeat --instance-id a", "shutdown --instance-id a", "healthcheck --ready",
		"healthcheck --server " + s.url,
	} {
		cmd := command(t.Context(), strings.Fields(args)...)
		cmd.Env = append(cmd.Env, "COORDSVC_SERVER="+s.url, "COORDSVC_TOKEN="+token, "COORDSVC_TLS_CA_FILE="+cert.File)
		out, err := cmd.CombinedOutput()
		require.NoError(t, err, "%s", out)
	}
	s.get("/healthz")
	assert.Contains(t, s.text("/docs/runbooks.md"), `id="coordsvcalarm"`, "without a token")
	var parts []string
	for _, part := range items(t, object{"items": s.with(token).get("/readyz?verbose")["parts"]}) {
		parts = append(parts, fmt.Sprint(part["name"]))
		assert.Equal(t, true, part["ready"], part)
	}
	assert.Equal(t, []string{"store", "bus", "elector", "tokens", "certificate"}, parts)
	assert.Regexp(t, `(?m)^coordsvc_replicas 0$`, s.with(token).text("/metrics"))
}
