package throttle

import (
	"context"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// server refuses so many times, and then returns the request's body.
type server struct {
	times, status    int
	retryAfter, text string
}

func (s *server) RoundTrip(r *http.Request) (*http.Response, error) {
	body, err := io.ReadAll(r.Body)
	w := httptest.NewRecorder()
	if s.times > 0 {
		s.times--
		w.Header().Set("Retry-After", s.retryAfter)
		w.WriteHeader(s.status)
		body = []byte(s.text)
	}
	w.Body.Write(body)
	return w.Result(), err
}

func TestTransport_RepeatsOnlyWhatWasThrottled(t *testing.T) {
	t.Parallel()
	const ms = time.Millisecond
	for name, c := range map[string]struct {
		server      server
		limit, took time.Duration
		want        string
	}{
		"as asked":            {server{2, 429, "1", ""}, time.Minute, 2000 * ms, "sent"},
		"sooner, for a lease": {server{2, 429, "8", ""}, 4 * time.Second, 400 * ms, "sent"},
		"without a pause":     {server{3, 429, "soon", ""}, time.Minute, 350 * ms, "sent"},
		"the server's words":  {server{1, 503, "", "over the rate limit"}, time.Minute, 50 * ms, "sent"},
		"an outage":           {server{1, 503, "1", "no leader"}, time.Minute, 0, "no leader"},
		"for good":            {server{99, 429, "1", "busy"}, time.Second, 950 * ms, "busy"},
	} {
		synctest.Test(t, func(t *testing.T) {
			began := time.Now()
			ctx, cancel := context.WithTimeout(t.Context(), c.limit)
			defer cancel()
			request, err := http.NewRequestWithContext(ctx, http.MethodPut, "/", strings.NewReader("sent"))
			require.NoError(t, err)
			response, err := Transport{Next: &c.server, BusyText: "rate limit"}.RoundTrip(request)
			require.NoError(t, err)
			defer response.Body.Close()
			text, err := io.ReadAll(response.Body)
			require.NoError(t, err)
			assert.Equal(t, c.want, string(text), name)
			assert.Equal(t, c.took, time.Since(began), name)
		})
	}
}
