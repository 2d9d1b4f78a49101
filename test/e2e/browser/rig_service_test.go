//go:build browser

package browser

import (
	"bytes"
	"context"
	"encoding/json"
	"maps"
	"net"
	"net/http"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// coordsvc is one running service.
type coordsvc struct {
	t       *testing.T
	address string
	dataDir string
	base    string   // the value of --base-path
	args    []string // further flags
	process *exec.Cmd
	log     *bytes.Buffer
}

func startService(t *testing.T, args ...string) *coordsvc {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0") //nolint:noctx // a free port
	require.NoError(t, err)
	s := &coordsvc{t: t, address: l.Addr().String(), dataDir: t.TempDir(), args: args}
	require.NoError(t, l.Close())
	for _, arg := range args {
		if base, found := strings.CutPrefix(arg, "--base-path="); found {
			s.base = base
		}
	}
	s.start()
	t.Cleanup(s.stop)
	return s
}

func (s *coordsvc) start() {
	s.t.Helper()
	s.log = &bytes.Buffer{}
	args := append([]string{
		"serve", "--listen", s.address, "--data-dir", s.dataDir, "--identity", "replica-a", "--heartbeat-timeout", "1h",
	}, s.args...)
	s.process = exec.Command(binary, args...) //nolint:noctx // stopped by signal
	// What the tests are told by the environment is no setting of the service, which would refuse to start.
	s.process.Env = slices.DeleteFunc(os.Environ(), func(v string) bool { return strings.HasPrefix(v, "COORDSVC_") })
	s.process.Stdout, s.process.Stderr = s.log, s.log
	require.NoError(s.t, s.process.Start())
	require.Eventually(s.t, func() bool {
		w, err := http.Get(s.url("/readyz")) //nolint:noctx // bounded by Eventually
		if err != nil {
			return false
		}
		return w.Body.Close() == nil && w.StatusCode == http.StatusOK
	}, patience, 20*time.Millisecond, "the service is not ready")
}

func (s *coordsvc) stop() {
	if s.process == nil {
		return
	}
	assert.NoError(s.t, s.process.Process.Signal(syscall.SIGTERM))
	assert.NoError(s.t, s.process.Wait(), "%s", s.log)
	s.process = nil
}

func (s *coordsvc) url(path string) string { return "http://" + s.address + s.base + path }

func (s *coordsvc) post(path string, body map[string]any) (answer map[string]any) {
	s.t.Helper()
	return s.send(http.MethodPost, path, body)
}

func (s *coordsvc) delete(path string) {
	s.t.Helper()
	s.send(http.MethodDelete, path, nil)
}

func (s *coordsvc) send(method, path string, body map[string]any) (answer map[string]any) {
	s.t.Helper()
	var text bytes.Buffer
	if body != nil {
		require.NoError(s.t, json.NewEncoder(&text).Encode(body))
	}
	r, err := http.NewRequestWithContext(context.WithoutCancel(s.t.Context()), method, s.url(path), &text)
	require.NoError(s.t, err)
	r.Header.Set("Content-Type", "application/json")
	w, err := http.DefaultClient.Do(r)
	require.NoError(s.t, err)
	defer w.Body.Close()
	require.Less(s.t, w.StatusCode, 300, "%s %s", method, path)
	_ = json.NewDecoder(w.Body).Decode(&answer) // some have none
	return answer
}

func (s *coordsvc) beat(id string, more map[string]any) {
	s.t.Helper()
	body := map[string]any{"instance_id": id}
	maps.Copy(body, more)
	s.post("/v1/heartbeats", body)
}

func (s *coordsvc) beatAll(ids []string) {
	s.t.Helper()
	for _, id := range ids {
		s.beat(id, nil)
	}
}

// leave ends a peer at once, so that its subscriptions are orphans.
func (s *coordsvc) leave(id string) {
	s.t.Helper()
	s.post("/v1/shutdowns", map[string]any{"instance_id": id, "intent": "graceful", "finished": true})
}

// keepAlive beats until the test ends or the returned function is called.
func (s *coordsvc) keepAlive(id string, more map[string]any) (stop func()) {
	s.t.Helper()
	return s.keepAllAlive([]string{id}, more)
}

func (s *coordsvc) keepAllAlive(ids []string, more map[string]any) (stop func()) {
	s.t.Helper()
	beats := make([]map[string]any, len(ids))
	for i, id := range ids {
		beats[i] = map[string]any{"instance_id": id}
		maps.Copy(beats[i], more)
	}
	all := map[string]any{"heartbeats": beats}
	s.post("/v1/heartbeats/batch", all)
	raw, err := json.Marshal(all)
	require.NoError(s.t, err)
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan struct{})
	go func() {
		defer close(done)
		tick := time.NewTicker(400 * time.Millisecond)
		defer tick.Stop()
		for {
			select {
			case <-ctx.Done():
				return
			case <-tick.C:
				// The service may be between two lives; the next beat finds it.
				if w, err := http.Post(s.url("/v1/heartbeats/batch"), "application/json", bytes.NewReader(raw)); err == nil { //nolint:noctx // short
					_ = w.Body.Close()
				}
			}
		}
	}()
	var once sync.Once
	stop = func() { once.Do(func() { cancel(); <-done }) }
	s.t.Cleanup(stop)
	return stop
}
