package engine

import (
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/test/program"
)

// StartHAProxy runs deploy/haproxy.cfg before replicas until the test ends, and returns its URL. With a certificate,
// it serves TLS and reaches the replicas by TLS.
func StartHAProxy(tb testing.TB, cert *Certificate, replicaURLs ...string) (url string) {
	tb.Helper()
	haproxy := program.Need(tb, "haproxy")
	shipped, err := os.ReadFile(program.Path(tb, "deploy/haproxy.cfg"))
	require.NoError(tb, err)
	listener, err := new(net.ListenConfig).Listen(tb.Context(), "tcp", "127.0.0.1:0")
	require.NoError(tb, err)
	socket, err := listener.(*net.TCPListener).File()
	require.NoError(tb, err)

	scheme := "http://"
	bind := "bind fd@3"
	config, _, _ := strings.Cut(string(shipped), " init-addr") // the rest is for Docker's names
	if cert != nil {
		scheme = "https://"
		bind += " ssl crt " + cert.File
		config = strings.Replace(config, "\nglobal\n", "\nglobal\n\tssl-load-extra-del-ext\n", 1) // finds tls.key
		config += " ssl verify required ca-file " + cert.File
	}
	lines := []string{strings.Replace(config, "bind :8080", bind, 1)}
	for i, replica := range replicaURLs {
		lines = append(lines, fmt.Sprintf("\tserver replica-%d %s", i, strings.TrimPrefix(replica, scheme)))
	}
	file := filepath.Join(tb.TempDir(), "haproxy.cfg")
	require.NoError(tb, os.WriteFile(file, []byte(strings.Join(lines, "\n")+"\n"), 0o600)) //nolint:gosec // the test's own directory

	cmd := exec.CommandContext(tb.Context(), haproxy, "-n", "400", "-db", "-f", file)
	cmd.ExtraFiles = []*os.File{socket}
	require.NoError(tb, cmd.Start())
	tb.Cleanup(func() {
		_ = cmd.Wait() // the end of the test has killed it
		_ = socket.Close()
		_ = listener.Close()
	})
	return scheme + listener.Addr().String()
}
