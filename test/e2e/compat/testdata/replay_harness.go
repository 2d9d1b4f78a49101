package api

// This file joins a release's tests of its API, and makes them call the current program.

import (
	"bufio"
	"encoding/json"
	"io"
	"net/http"
	"os"
	"os/exec"
	"regexp"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/model"
)

func (h *harness) serveCurrent(with setup) {
	if with.api != nil || with.service != nil || with.server != nil {
		h.t.Skip("it sets options inside the process")
	}
	h.url = startCurrent(h.t)
	transport := &http.Transport{}
	h.client = &http.Client{Transport: &checkedTransport{h: h, next: transport}}
	h.t.Cleanup(transport.CloseIdleConnections)
}

func startCurrent(t *testing.T) (url string) {
	cmd := exec.Command(os.Getenv("COORDSVC_BINARY"), "serve", "--listen", "127.0.0.1:0", "--data-dir", t.TempDir(),
		"--identity", "node-a", "--log-format", "text")
	cmd.Env = []string{}
	stderr, err := cmd.StderrPipe()
	require.NoError(t, err)
	require.NoError(t, cmd.Start())
	t.Cleanup(func() {
		_ = cmd.Process.Kill()
		_ = cmd.Wait()
	})
	address := regexp.MustCompile(`\blisten=(127\.0\.0\.1:\d+)`)
	for lines := bufio.NewScanner(stderr); lines.Scan(); {
		if found := address.FindStringSubmatch(lines.Text()); found != nil {
			go io.Copy(io.Discard, stderr)
			return "http://" + found[1]
		}
	}
	t.Fatal("serve ended without an address")
	return ""
}

func (h *harness) awaitEvent(want model.EventType) model.Event {
	for deadline := time.Now().Add(time.Minute); time.Now().Before(deadline); time.Sleep(10 * time.Millisecond) {
		var page struct{ Items []model.Event }
		answer := h.do(http.MethodGet, "/v1/events?order=oldest&type="+string(want), nil)
		if json.Unmarshal(answer.body, &page) == nil && len(page.Items) > 0 {
			return page.Items[0]
		}
	}
	h.t.Fatalf("no event %s", want)
	return model.Event{}
}
