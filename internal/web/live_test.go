package web

import (
	"bufio"
	"context"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/auth"
	"github.com/coordsvc/coordsvc/internal/query"
)

func request(t *testing.T, method, path string) *http.Request {
	t.Helper()
	return httptest.NewRequestWithContext(t.Context(), method, path, http.NoBody)
}

func serve(h http.Handler, r *http.Request) *httptest.ResponseRecorder {
	w := httptest.NewRecorder()
	h.ServeHTTP(w, r)
	return w
}

// listener reads one stream.
type listener struct {
	*bufio.Reader
	response *http.Response
	id       string // of the newest event
}

func listen(t *testing.T, ctx context.Context, url string) *listener { //nolint:revive // t first reads better in tests
	t.Helper()
	return resume(t, ctx, url+"/live", "")
}

// resume opens a stream that knows of the event last.
func resume(t *testing.T, ctx context.Context, address, last string) *listener { //nolint:revive // as above
	t.Helper()
	r, err := http.NewRequestWithContext(ctx, http.MethodGet, address, http.NoBody)
	require.NoError(t, err)
	if last != "" {
		r.Header.Set("Last-Event-ID", last)
	}
	w, err := http.DefaultClient.Do(r)
	require.NoError(t, err)
	t.Cleanup(func() { _ = w.Body.Close() })
	return &listener{Reader: bufio.NewReader(w.Body), response: w}
}

// next is the next event, as "name data".
func (l *listener) next(t *testing.T) string {
	t.Helper()
	var name, data string
	for {
		line, err := l.ReadString('\n')
		require.NoError(t, err)
		line = strings.TrimRight(line, "\n")
		switch {
		case line == "":
			return name + " " + data
		case strings.HasPrefix(line, "id: "):
			l.id = line[len("id: "):]
		case strings.HasPrefix(line, "event: "):
			name = line[len("event: "):]
		case strings.HasPrefix(line, "data: "):
			data = line[len("data: "):]
		}
	}
}

func liveServer(t *testing.T, o Options) *httptest.Server {
	t.Helper()
	h, err := New(o)
	require.NoError(t, err)
	srv := httptest.NewServer(h)
	t.Cleanup(func() {
		srv.CloseClientConnections()
		srv.Close()
		http.DefaultClient.CloseIdleConnections()
	})
	return srv
}

func TestLive_SendsServerTimeThenOnlyInvalidations(t *testing.T) {
	s := rollout()
	srv := liveServer(t, Options{Service: s, Reader: s, Now: func() time.Time { return now }})
	l := listen(t, t.Context(), srv.URL)
	assert.Equal(t, http.StatusOK, l.response.StatusCode)
	assert.Equal(t, "text/event-stream", l.response.Header.Get("Content-Type"))
	assert.Equal(t, "no-store", l.response.Header.Get("Cache-Control"))
	assert.Equal(t, contentSecurityPolicy, l.response.Header.Get("Content-Security-Policy"))
	assert.Equal(t, `hello {"now":1773489791000,"missed":true}`, l.next(t))
	s.notices <- query.Invalidation{Scopes: []string{"peers"}, Revision: 12}
	assert.Equal(t, `invalidate {"scope":"peers","revision":12}`, l.next(t))
}

func TestInvalidationsGiveAnIDToTheLastScopeOnly(t *testing.T) {
	s := rollout()
	l := listen(t, t.Context(), liveServer(t, Options{Service: s, Reader: s}).URL)
	l.next(t)
	greeting := l.id
	s.notices <- query.Invalidation{Scopes: []string{"peers", "orphans"}, Revision: 22}
	assert.Equal(t, `invalidate {"scope":"peers","revision":22}`, l.next(t))
	assert.Equal(t, greeting, l.id)
	assert.Equal(t, `invalidate {"scope":"orphans","revision":22}`, l.next(t))
	assert.Regexp(t, `-22$`, l.id)
}

func TestLive_StreamsAreLimitedAndTheirPlaceIsGivenBack(t *testing.T) {
	srv := liveServer(t, Options{Reader: rollout(), Service: rollout(), MaxStreams: 1})
	ctx, cancel := context.WithCancel(t.Context())
	first := listen(t, ctx, srv.URL)
	assert.Contains(t, first.next(t), "hello")

	second := listen(t, t.Context(), srv.URL)
	assert.Equal(t, http.StatusServiceUnavailable, second.response.StatusCode)
	assert.NotEmpty(t, second.response.Header.Get("Retry-After"))

	cancel()
	assert.Eventually(t, func() bool {
		third := listen(t, t.Context(), srv.URL)
		return third.response.StatusCode == http.StatusOK
	}, time.Minute, 20*time.Millisecond)
}

func TestLive_StreamsEndWhenTheSiteStops(t *testing.T) {
	term, end := context.WithCancel(t.Context())
	srv := liveServer(t, Options{Reader: rollout(), Service: rollout(), Term: func() context.Context { return term }})
	l := listen(t, t.Context(), srv.URL)
	assert.Contains(t, l.next(t), "hello")
	end()
	_, err := l.ReadString('\n')
	assert.Error(t, err, "the stream goes on")
}

// session is one reader's, until it ends.
type session struct{ over atomic.Bool }

func (*session) BeginSession(http.ResponseWriter, *http.Request, string) (auth.Principal, error) {
	return auth.Principal{}, errors.ErrUnsupported
}

func (s *session) Authenticate(*http.Request) (auth.Principal, error) {
	return auth.Principal{Scope: auth.Viewer}, pick(s.over.Load(), auth.ErrRefused, nil)
}

func (*session) Login(http.ResponseWriter, *http.Request, string) (auth.Principal, error) {
	return auth.Principal{}, errors.ErrUnsupported
}

func (*session) Renew(http.ResponseWriter, *http.Request) {}

func (*session) Logout(http.ResponseWriter, *http.Request) error { return nil }

func TestLive_StreamEndsWithItsSession(t *testing.T) {
	stage, reader := rollout(), &session{}
	srv := liveServer(t, Options{Service: stage, Reader: stage, Login: reader})
	l := listen(t, t.Context(), srv.URL)
	assert.Contains(t, l.next(t), "hello")
	reader.over.Store(true)
	stage.notices <- query.Invalidation{Revision: 2, Scopes: []string{"peers"}}
	rest, err := io.ReadAll(l)
	require.NoError(t, err, "the stream ends in order")
	assert.Empty(t, string(rest))
}

func TestLive_HeadOfTheStreamAnswersAndEnds(t *testing.T) {
	w := serve(site1(t, rollout()), request(t, http.MethodHead, "/live"))
	assert.Equal(t, http.StatusOK, w.Code)
	assert.Equal(t, "text/event-stream", w.Header().Get("Content-Type"))
}

func TestLive_AReaderThatComesBackLearnsWhetherItMissedAnything(t *testing.T) {
	s := rollout()
	srv := liveServer(t, Options{Service: s, Reader: s, Now: func() time.Time { return now }})
	first := listen(t, t.Context(), srv.URL)
	first.next(t)
	again := resume(t, t.Context(), srv.URL+"/live", first.id)
	assert.Equal(t, `hello {"now":1773489791000,"missed":false}`, again.next(t))
	page := resume(t, t.Context(), srv.URL+"/live?last_event_id="+first.id, "")
	assert.Contains(t, page.next(t), `"missed":false`, "a page says it in the address")

	s.mu.Lock()
	s.revision++
	s.mu.Unlock()
	assert.Contains(t, resume(t, t.Context(), srv.URL+"/live", first.id).next(t), `"missed":true`)
	other := liveServer(t, Options{Service: s, Reader: s})
	assert.Contains(t, resume(t, t.Context(), other.URL+"/live", again.id).next(t), `"missed":true`,
		"another process counts anew")
}
