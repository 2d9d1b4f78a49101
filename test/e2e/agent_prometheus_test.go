//go:build e2e && engines

package e2e

import (
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/test/program"
)

func TestARealPrometheusScrapesItsAgentsTargetsAndItsDeathFailsThem(t *testing.T) {
	t.Parallel()
	program.Need(t, "prometheus")
	var scrapes atomic.Int64
	target := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "text/plain; version=0.0.4")
		scrapes.Add(1)
	}))
	defer target.Close()
	dir := t.TempDir()
	example, err := os.ReadFile(program.Path(t, "deploy/examples/prometheus/prometheus.yml"))
	require.NoError(t, err)
	quicker := strings.Replace(string(example), "15s", "1s", 1)
	require.NoError(t, os.WriteFile(filepath.Join(dir, "prometheus.yml"), []byte(quicker), 0o600))

	s := serve(t, t.TempDir())
	w := wrap(t, s.url, "a", `cd `+dir+`; [ ! -e died ] || exit 1; echo $$; `+
		`exec prometheus --config.file=prometheus.yml --web.listen-address=127.0.0.1:0 --storage.tsdb.path=data`,
		"--all", "target-{..}", "--list", dir+"/targets.json", "--list-format", "configs", "--reload", "HUP",
		"--ready-after", "3s")
	pid := w.nextToken()
	s.prints("workload", "add", "default", "target-1", "--config",
		`{"targets": [`+strconv.Quote(target.Listener.Addr().String())+`]}`)
	state := func() any { return s.get("/v1/workloads/default/subscriptions/target-1")["state"] }
	eventually(t, "it is scraped", func() bool { return scrapes.Load() > 0 && state() == "served" })

	require.NoError(t, os.WriteFile(filepath.Join(dir, "died"), nil, 0o600))
	require.NoError(t, syscall.Kill(int(pid), syscall.SIGKILL))
	eventually(t, "it is failing", func() bool { return state() == "failing" })
}
