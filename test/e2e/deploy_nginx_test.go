//go:build e2e && engines

package e2e

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/client"
	"github.com/coordsvc/coordsvc/test/engine"
	"github.com/coordsvc/coordsvc/test/program"
	"github.com/coordsvc/coordsvc/test/timed"
)

// behindNginx runs the configuration of docs/details/proxies.md before a service, and returns its origin.
func behindNginx(t *testing.T, upstream, cert string) string {
	t.Helper()
	// nginx inherits the listener, so that no other test can take the port.
	listener, err := net.ListenTCP("tcp", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)})
	require.NoError(t, err)
	socket, err := listener.File()
	require.NoError(t, err)
	defer func() { assert.NoError(t, errors.Join(listener.Close(), socket.Close())) }()
	dir := filepath.Dir(cert)
	blocks := quoted(t, "docs/details/proxies.md", "(?s)```nginx\n(.*?)```.*?```nginx\n(.*?)```")
	site := strings.NewReplacer("127.0.0.1:8080", upstream, "443", listener.Addr().String(), "/etc/nginx", dir).
		Replace(blocks[0])
	require.NoError(t, os.WriteFile(filepath.Join(dir, "nginx.conf"), []byte(`
		daemon off; pid pid; error_log stderr; `+blocks[1]+`
		user root; # keeps access to the directory under root; ignored under other users
		http { access_log off; client_body_temp_path temp; proxy_temp_path temp; fastcgi_temp_path temp;
		uwsgi_temp_path temp; scgi_temp_path temp; `+site+"}"), 0o600))
	nginx := exec.CommandContext(t.Context(), program.Need(t, "nginx"), "-p", dir, "-c", "nginx.conf", "-e",
		"stderr")
	nginx.Env, nginx.ExtraFiles, nginx.Stderr = []string{"NGINX=3;"}, []*os.File{socket}, t.Output()
	nginx.Cancel = func() error { return nginx.Process.Signal(syscall.SIGTERM) }
	require.NoError(t, nginx.Start())
	t.Cleanup(func() { _ = nginx.Wait() })
	return "https://" + listener.Addr().String()
}

func TestNginxConfigurationOfTheManual(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "tokens.yaml")
	token := newToken(t, file, "admin")
	flags := strings.Replace(quoted(t, "docs/details/proxies.md", `coordsvc serve (.*)`)[0], "tokens.yaml", file, 1)
	s := serve(t, t.TempDir(), strings.Fields(flags)...)
	cert := engine.NewCertificate(t)
	origin := behindNginx(t, strings.Split(s.url, "/")[2], cert.File)
	s.url = origin + "/coordination"
	s.secure(cert)
	s = s.with(token)

	events := s.openStream("/v1/events")
	s.beat("shop/worker 1", nil)
	assert.Contains(t, events.awaitEvent(t, "peer.joined"), "shop/worker 1")
	assert.Equal(t, "shop/worker 1", s.get("/v1/peers/shop%2Fworker%201")["instance_id"])
	large := object{"instance_id": "a", "subscriptions": slices.Repeat([]string{strings.Repeat("s", 200)}, 100)}
	s.call(http.StatusOK, http.MethodPost, "/v1/heartbeats/batch",
		object{"heartbeats": slices.Repeat([]object{large}, 100)})

	browse := func(args ...string) string {
		return curl(t, append(args, "-iL", "--cacert", cert.File, "--cookie", "", "-H", "Accept: text/html")...)
	}
	assert.Contains(t, browse(s.url), `action="/coordination/login`)
	page := browse(s.url+"/login", "-H", "Origin: "+origin, "-d", "token="+token)
	assert.Regexp(t, `Set-Cookie: .*; Secure`, page)
	assert.Contains(t, page, "shop/worker 1")
	assets := regexp.MustCompile(`"([^"]*/static/[^"]+)"`).FindAllStringSubmatch(page, -1)
	require.NotEmpty(t, assets)
	for _, asset := range assets {
		browse(origin + asset[1])
	}
}

// Without the manual's limits, nginx has room for fewer than 400 such workers.
func TestNginxConfigurationOfTheManualHoldsItsWorkers(t *testing.T) {
	t.Parallel()
	// An answer that is a twelfth of this late costs a handshake. If nginx is short of CPU, that delays more.
	timeout := timed.Timeout(36 * time.Second)
	workers := times(400, 5000)
	file := filepath.Join(t.TempDir(), "tokens.yaml")
	token := newToken(t, file, "worker")
	admin := newToken(t, file, "admin")
	s := serve(t, t.TempDir(), "--base-path", "/coordination", "--auth-file", file,
		"--heartbeat-timeout", timeout.String())
	cert := engine.NewCertificate(t)
	front := behindNginx(t, strings.Split(s.url, "/")[2], cert.File) + "/coordination"
	idle := func(ctx context.Context, _ *client.Share) error {
		<-ctx.Done()
		return nil
	}
	var all []*client.Worker
	for i := range workers {
		w, err := client.Start(context.WithoutCancel(t.Context()), client.Options{
			Servers: []string{front}, CAFile: cert.File, Token: token, InstanceID: fmt.Sprint("w", i),
			Handlers: map[string]client.Handler{"s": idle},
			// Each request that times out costs a TLS handshake, so an nginx that is short of CPU would fall behind.
			RequestTimeout: patience,
		})
		require.NoError(t, err)
		t.Cleanup(func() {
			w.Abandon()
			<-w.Done()
		})
		all = append(all, w)
		if i%20 == 19 { // the handshakes of those who join must not hold up the others' heartbeats
			eventually(t, "it joins", func() bool { return !w.Snapshot().AnsweredAt.IsZero() })
		}
	}
	ask := func(path string) string { return curl(t, "--cacert", cert.File, "--oauth2-bearer", admin, front+path) }
	require.Eventually(t, func() bool {
		return strings.Contains(ask("/metrics"), fmt.Sprintf("\ncoordsvc_held_heartbeats %d\n", workers))
	}, patience, time.Second/3, "nginx carries the held heartbeats of all at once")
	if timed.On() {
		outlasted := time.Now().Add(timeout)
		waits := func(w *client.Worker) bool { return w.Snapshot().AnsweredAt.Before(outlasted) }
		eventually(t, "all get answers for a whole timeout", func() bool { return !slices.ContainsFunc(all, waits) })
	}
	assert.Contains(t, ask("/v1/events?type=peer.stale&limit=1"), `"total":0`)
	assert.Contains(t, ask("/v1/peers?status=healthy&limit=1"), fmt.Sprintf(`"total":%d`, workers))
}

func curl(t *testing.T, args ...string) string {
	t.Helper()
	args = append([]string{"-fsS"}, args...)
	out, err := exec.CommandContext(t.Context(), program.Need(t, "curl"), args...).CombinedOutput()
	require.NoError(t, err, "%s", out)
	return string(out)
}
