package cluster

import (
	"bufio"
	"io"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestStop_EndsLongPolls(t *testing.T) {
	bubble(t, func(t *testing.T, r *rig) {
		r.set("a", func(w http.ResponseWriter, in *http.Request) {
			if in.URL.Query().Has("wait") {
				hangs(w, in)
			}
			_, _ = io.WriteString(w, in.URL.RawQuery)
		})
		r.leads("a")
		time.AfterFunc(time.Second, r.Stop)
		status, response, took := r.ask(http.MethodGet, "/v1/orphans?claimable=true&wait=30s", "")
		assert.Equal(t, http.StatusOK, status)
		assert.Equal(t, "claimable=true", response)
		assert.Equal(t, time.Second, took)
		status, _, took = r.ask(http.MethodGet, "/v1/peers?await=30s", "")
		assert.Equal(t, http.StatusOK, status, "it does not wait for a change")
		assert.Zero(t, took)
	})
}

func TestStop_AStopRefusesAStreamThatHasNotBegun(t *testing.T) {
	bubble(t, func(t *testing.T, r *rig) {
		r.set("a", hangs)
		r.leads("a")
		time.AfterFunc(time.Second, r.Stop)
		began := time.Now()
		in := httptest.NewRequestWithContext(t.Context(), http.MethodGet, "/v1/events", http.NoBody)
		in.Header.Set("Accept", "text/event-stream")
		w := httptest.NewRecorder()
		r.ServeHTTP(w, in)
		assert.Equal(t, http.StatusServiceUnavailable, w.Code)
		assert.Contains(t, w.Body.String(), "Nothing was done: this replica is stopping.")
		assert.Equal(t, time.Second, time.Since(began))
	})
}

// Over real connections: an event comes through at once, and the stream ends in order when this replica is stopping.
func TestForward_AStreamIsPassedOnAsItComesAndEndsWithTheReplica(t *testing.T) {
	t.Parallel()
	next := make(chan string)
	behind := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path != "/v1/events" { // whether it can be reached
			return
		}
		w.Header().Set("Content-Type", "text/event-stream")
		for {
			select {
			case event := <-next:
				_, _ = io.WriteString(w, event+"\n")
				_ = http.NewResponseController(w).Flush()
			case <-r.Context().Done():
				return
			}
		}
	}))
	defer behind.Close()
	s := standbyOf(t, behind)
	front := httptest.NewServer(s)
	defer front.Close()

	r, err := http.NewRequestWithContext(t.Context(), http.MethodGet, front.URL+"/v1/events", http.NoBody)
	require.NoError(t, err)
	r.Header.Set("Accept", "text/event-stream")
	sent := make(chan bool)
	go func() {
		next <- "first"
		<-sent
		next <- "second"
	}()
	resp, err := http.DefaultClient.Do(r)
	require.NoError(t, err)
	defer resp.Body.Close()
	lines := bufio.NewReader(resp.Body)
	line, err := lines.ReadString('\n')
	require.NoError(t, err)
	assert.Equal(t, "first\n", line, "before there is more")
	sent <- true
	line, err = lines.ReadString('\n')
	require.NoError(t, err)
	assert.Equal(t, "second\n", line)
	s.Stop()
	_, err = lines.ReadString('\n')
	require.ErrorIs(t, err, io.EOF, "it is not cut off")
	http.DefaultClient.CloseIdleConnections()
}

func TestForward_SendsHeadersAtOnceAndPassesABreakOnBothWays(t *testing.T) {
	t.Parallel()
	crash, left := make(chan struct{}), make(chan struct{})
	leader := server(t, "", func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == statusPath {
			return
		}
		w.Header().Set("Content-Type", "text/event-stream")
		_ = http.NewResponseController(w).Flush()
		select {
		case <-crash:
			breaks(w, r)
		case <-r.Context().Done():
			close(left)
		}
	})
	front := server(t, "", standbyOf(t, leader).ServeHTTP)
	open := func() io.ReadCloser {
		r, err := http.NewRequestWithContext(t.Context(), http.MethodGet, front.URL+"/v1/events", http.NoBody)
		require.NoError(t, err)
		r.Header.Set("Accept", "text/event-stream")
		resp, err := front.Client().Do(r)
		require.NoError(t, err, "the headers arrive before any event")
		return resp.Body
	}
	require.NoError(t, open().Close())
	<-left
	stream := open()
	defer stream.Close()
	close(crash)
	_, err := io.ReadAll(stream)
	assert.ErrorIs(t, err, io.ErrUnexpectedEOF)
}
