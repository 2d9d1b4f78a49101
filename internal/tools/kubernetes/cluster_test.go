package kubernetes

import (
	"context"
	"fmt"
	"net"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	clients "k8s.io/client-go/kubernetes"
	"k8s.io/client-go/tools/clientcmd"

	"github.com/coordsvc/coordsvc/internal/tools/kubernetes/standin"
)

// clusterTimeout bounds what a cluster does in its own time.
const clusterTimeout = 4 * time.Minute

// cluster is a control plane with stand-in nodes, and the shell of its user.
type cluster struct {
	*standin.Nodes

	t *testing.T
	// home is the shell's directory, and work has a file for each subscription with the process that ran it last.
	home, work string
	env        []string
	// local turns the guide's ports and its database into this test's.
	local *strings.Replacer
}

func root(t *testing.T, path ...string) string {
	t.Helper()
	absolute, err := filepath.Abs(filepath.Join(append([]string{deploy, ".."}, path...)...))
	require.NoError(t, err)
	return absolute
}

// startEngine starts one with scripts/services, and returns its variables.
func startEngine(t *testing.T, name string, calls ...string) map[string]string {
	t.Helper()
	dir, err := os.MkdirTemp("", fmt.Sprintf("coordsvc-engine-%d-", os.Getpid())) //nolint:usetesting // PostgreSQL's user must reach it
	require.NoError(t, err)
	services := func(args ...string) string {
		cmd := exec.CommandContext(context.WithoutCancel(t.Context()), root(t, "scripts/services"), args...)
		cmd.Env = append(os.Environ(), "SERVICES_DIR="+dir)
		out, err := cmd.CombinedOutput()
		require.NoError(t, err, "%s", out)
		return string(out)
	}
	t.Cleanup(func() { services("down", name) })
	services("up", name)
	for _, call := range calls {
		services("call", name, call)
	}
	env := map[string]string{}
	for _, m := range regexp.MustCompile(`export (\w+)=(.*)`).FindAllStringSubmatch(services("env", name), -1) {
		env[m[1]] = m[2]
	}
	return env
}

func startCluster(t *testing.T, store string) *cluster {
	t.Helper()
	kubeconfig := startEngine(t, "kubernetes", "controllers")["SERVICES_KUBERNETES_CONFIG"]
	config, err := clientcmd.BuildConfigFromFlags("", kubeconfig)
	require.NoError(t, err)
	config.QPS = -1
	server, err := url.Parse(config.Host)
	require.NoError(t, err)
	c := &cluster{t: t, home: t.TempDir(), work: t.TempDir()}
	require.NoError(t, os.Symlink(root(t, "deploy"), filepath.Join(c.home, "deploy")))
	forwarded, proxied, database := freePort(t), freePort(t), ""
	if store == "postgres" {
		database = startEngine(t, "postgres")["SERVICES_POSTGRES_URL"]
	}
	c.local = strings.NewReplacer(
		"service/coordsvc 8080", "service/coordsvc "+forwarded+":8080", "8001", proxied,
		"postgres://coordsvc:PASSWORD@db.db.svc/coordsvc", database,
	)
	path := []string{filepath.Dir(program(t)), root(t, "bin/kubernetes-tools/bin"), os.Getenv("PATH")}
	c.env = []string{
		"PATH=" + strings.Join(path, ":"),
		"HOME=" + c.home, "KUBECONFIG=" + kubeconfig, "COORDSVC_SERVER=http://127.0.0.1:" + forwarded,
	}
	api := clients.NewForConfigOrDie(config)
	c.Nodes = standin.Start(t, standin.Options{API: api, Server: server, Images: c.images()})
	return c
}

func (c *cluster) images() map[string]standin.Image {
	worker := func(script string) standin.Image {
		file := filepath.Join(c.t.TempDir(), "worker")
		require.NoError(c.t, os.WriteFile(file, []byte("#!/bin/sh\ncd "+c.work+"\n"+script), 0o700))
		return standin.Image{Paths: map[string]string{"/app/worker": file}}
	}
	const accountDir = "/var/run/secrets/kubernetes.io/serviceaccount"
	coordsvc := standin.Image{
		Entrypoint: []string{program(c.t)},
		// Without a mount, these paths lead nowhere.
		Paths: map[string]string{"/data": "/dev/null/data", accountDir: "/dev/null/account"},
		Env:   map[string]string{"COORDSVC_DATA_DIR": "/data", "COORDSVC_KUBERNETES_ACCOUNT_DIR": accountDir},
	}
	return map[string]standin.Image{
		"registry.example.com/coordsvc:v1": coordsvc,
		"registry.example.com/coordsvc:v2": coordsvc,
		"registry.example.com/invoices-worker:1.4.0": worker(`
			name=$COORDSVC_SUBSCRIPTION
			if [ -s "$name" ] && kill -0 "$(cat "$name")" 2>/dev/null; then echo "$name" >>overlaps; fi
			echo $$ >"$name"
			exec sleep 3600`),
		"registry.example.com/invoices-worker:1.5.0": worker("exit 1"),
	}
}

func freePort(t *testing.T) string {
	t.Helper()
	l, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	require.NoError(t, err)
	require.NoError(t, l.Close())
	_, port, err := net.SplitHostPort(l.Addr().String())
	require.NoError(t, err)
	return port
}

// try runs a script until a command fails, and then ends what it left in the background.
func (c *cluster) try(script string) (string, error) {
	c.t.Helper()
	ctx, cancel := context.WithTimeout(c.t.Context(), clusterTimeout)
	defer cancel()
	out, err := os.CreateTemp(c.home, "output")
	require.NoError(c.t, err)
	shell := exec.CommandContext(ctx, "bash", "-e", "-o", "pipefail", "-c", c.local.Replace(script))
	shell.Dir = c.home
	shell.Env = c.env
	shell.Stdout = out
	shell.Stderr = out
	shell.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	require.NoError(c.t, shell.Start())
	failure := shell.Wait()
	_ = syscall.Kill(-shell.Process.Pid, syscall.SIGKILL) // there may be none
	require.NoError(c.t, out.Close())
	text, err := os.ReadFile(out.Name())
	require.NoError(c.t, err)
	return string(text), failure
}

func (c *cluster) run(scripts ...string) string {
	c.t.Helper()
	script := strings.Join(scripts, "\n")
	out, err := c.try(script)
	require.NoError(c.t, err, "%s\n%s", script, out)
	return out
}

func (c *cluster) refuses(script, reason string) {
	c.t.Helper()
	out, err := c.try(script)
	require.Error(c.t, err, script)
	require.Contains(c.t, out, reason, script)
}

func (c *cluster) eventually(what string, holds func() bool) {
	c.t.Helper()
	ticks := time.Tick(100 * time.Millisecond)
	for end := time.Now().Add(clusterTimeout); !holds(); <-ticks {
		require.True(c.t, time.Now().Before(end), what)
	}
}
