//go:build e2e

package e2e

import (
	"bufio"
	"context"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// stream is an open event stream.
type stream struct {
	lines chan string
	ended chan struct{}
}

// openStream follows events until the service ends the stream or the test does.
func (s *service) openStream(path string) *stream {
	s.t.Helper()
	ctx, cancel := context.WithCancel(context.WithoutCancel(s.t.Context()))
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, s.url+path, http.NoBody)
	require.NoError(s.t, err)
	req.Header.Set("Accept", "text/event-stream")
	client := &http.Client{Transport: s.client.Transport} // without its timeout
	resp, err := client.Do(req)                           //nolint:bodyclose // closed by the goroutine below
	require.NoError(s.t, err)
	require.Equal(s.t, http.StatusOK, resp.StatusCode)
	st := &stream{lines: make(chan string, 10_000), ended: make(chan struct{})}
	go func() {
		defer close(st.ended)
		defer resp.Body.Close()
		for lines := bufio.NewScanner(resp.Body); lines.Scan(); {
			st.lines <- lines.Text()
		}
	}()
	s.t.Cleanup(func() {
		cancel()
		<-st.ended
	})
	return st
}

// awaitEvent waits for an event of the type and answers its data line.
func (st *stream) awaitEvent(t *testing.T, eventType string) string {
	t.Helper()
	deadline := time.After(patience)
	for {
		select {
		case line := <-st.lines:
			if line == "event: "+eventType {
				return strings.TrimPrefix(<-st.lines, "data: ")
			}
		case <-st.ended:
			require.Fail(t, "the stream ended before "+eventType)
		case <-deadline:
			require.Fail(t, "no "+eventType+" came")
		}
	}
}
