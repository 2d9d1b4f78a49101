package auth

import (
	"context"
	"errors"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

var start = time.Date(2026, 7, 27, 12, 0, 0, 0, time.UTC)

// stand is a gate over a real token file, with a clock of its own.
type stand struct {
	*Gate

	file  *File
	token string
	now   time.Time
	key   []byte
	ended map[string]bool
}

func (s *stand) LogOut(_ context.Context, principal, session string, _ time.Time) error {
	s.ended[principal+session] = true
	return nil
}

func (s *stand) LoggedOut(principal, session string, _ time.Time) bool {
	return s.ended[principal+session]
}

func newStand(t *testing.T) *stand {
	t.Helper()
	path := filepath.Join(t.TempDir(), "tokens.yaml")
	token, err := appendToken(path, "ann", Operator, nil, nil, start)
	require.NoError(t, err)
	file, err := Open(Options{Path: path})
	require.NoError(t, err)
	s := &stand{file: file, token: token, now: start, key: []byte("a key of the replicas"), ended: map[string]bool{}}
	s.Gate, err = NewGate(GateOptions{
		Tokens: file, Logouts: s, Now: func() time.Time { return s.now },
		Key: func(context.Context) ([]byte, error) {
			if s.key == nil {
				return nil, errors.New("away")
			}
			return s.key, nil
		},
	})
	require.NoError(t, err)
	return s
}

func request(t *testing.T, url string, change func(*http.Request)) *http.Request {
	t.Helper()
	r := httptest.NewRequestWithContext(t.Context(), http.MethodGet, url, http.NoBody)
	change(r)
	return r
}

// login answers the cookie of a new session.
func (s *stand) login(t *testing.T, url string) *http.Cookie {
	t.Helper()
	w := httptest.NewRecorder()
	p, err := s.Login(w, request(t, url, func(*http.Request) {}), s.token)
	require.NoError(t, err)
	assert.Equal(t, "ann", p.Name)
	require.Len(t, w.Result().Cookies(), 1)
	return w.Result().Cookies()[0]
}

func (s *stand) knows(t *testing.T, url string, c *http.Cookie) bool {
	t.Helper()
	p, err := s.Authenticate(request(t, url, func(r *http.Request) { r.AddCookie(c) }))
	ok := err == nil
	assert.Equal(t, ok, p.Name == "ann")
	return ok
}

const overTLS, plain = "https://coordsvc.example/", "http://127.0.0.1:8080/"

func TestAuthenticate_ABearerTokenIsKnown(t *testing.T) {
	s := newStand(t)
	for header, want := range map[string]bool{
		"Bearer " + s.token: true, "bearer  " + s.token: true, s.token: false, "Bearer " + s.token + "x": false,
		"Basic " + s.token: false, "Bearer " + s.token[:len(s.token)-1] + "0": strings.HasSuffix(s.token, "0"),
		"": false,
	} {
		p, err := s.Authenticate(request(t, plain, func(r *http.Request) { r.Header.Set("Authorization", header) }))
		ok := err == nil
		assert.Equal(t, want, ok)
		assert.Equal(t, want, p.Name == "ann")
	}
}

func TestAuthenticate_ASessionHoldsForAWhile(t *testing.T) {
	for _, url := range []string{overTLS, plain} {
		s := newStand(t)
		c := s.login(t, url)
		assert.True(t, c.HttpOnly)
		assert.Equal(t, http.SameSiteLaxMode, c.SameSite)
		assert.Equal(t, url == overTLS, c.Secure)
		assert.Equal(t, url == overTLS, strings.HasPrefix(c.Name, "__Host-"))
		assert.Equal(t, "/", c.Path)
		assert.NotContains(t, c.Value, s.token)
		assert.True(t, s.knows(t, url, c))
		s.now = start.Add(Idle - time.Second)
		assert.True(t, s.knows(t, url, c))
		s.now = start.Add(Idle)
		assert.False(t, s.knows(t, url, c), "idle for too long")
		s.now = start.Add(-time.Hour)
		assert.False(t, s.knows(t, url, c), "from the future")
	}
}

func TestRenew_UseKeepsASessionUpToItsEnd(t *testing.T) {
	s := newStand(t)
	c := s.login(t, plain)
	for s.now.Before(start.Add(Absolute - Idle/2)) {
		s.now = s.now.Add(Idle / 2)
		require.True(t, s.knows(t, plain, c))
		w := httptest.NewRecorder()
		s.Renew(w, request(t, plain, func(r *http.Request) { r.AddCookie(c) }))
		require.Len(t, w.Result().Cookies(), 1)
		c = w.Result().Cookies()[0]
	}
	s.now = start.Add(Absolute - time.Second)
	assert.True(t, s.knows(t, plain, c))
	s.now = start.Add(Absolute)
	assert.False(t, s.knows(t, plain, c))
	w := httptest.NewRecorder()
	s.Renew(w, request(t, plain, func(r *http.Request) { r.AddCookie(c) }))
	assert.Empty(t, w.Result().Cookies(), "what is over is not renewed")
}

func TestAuthenticate_ASessionEndsWithItsToken(t *testing.T) {
	s := newStand(t)
	c := s.login(t, plain)
	other := newStand(t) // another file, without the token
	s.opts.Tokens = other.file
	assert.False(t, s.knows(t, plain, c))
}

func TestAuthenticate_NothingForgedIsASession(t *testing.T) {
	s := newStand(t)
	c := s.login(t, plain)
	for i := range len(c.Value) {
		forged := *c //nolint:gosec // G124: a request carries a name and a value, no attributes
		flipped := byte('A')
		if c.Value[i] == flipped {
			flipped = 'B'
		}
		forged.Value = c.Value[:i] + string(flipped) + c.Value[i+1:]
		assert.False(t, s.knows(t, plain, &forged), "with another character at %d", i)
	}
	for _, value := range []string{"", ".", "....", strings.Repeat("x", 10_000), c.Value + "."} {
		assert.False(t, s.knows(t, plain, &http.Cookie{Name: c.Name, Value: value})) //nolint:gosec // G124: as above
	}
	s.key = []byte("another key")
	assert.False(t, s.knows(t, plain, c))
	s.key = nil
	assert.False(t, s.knows(t, plain, c))
}

func TestAuthenticate_APlainCookieIsNoSessionOverTLS(t *testing.T) {
	s := newStand(t)
	assert.False(t, s.knows(t, overTLS, s.login(t, plain)), "somebody between could have set it")
}

func TestLogin_RefusesAMissingToken(t *testing.T) {
	s := newStand(t)
	for _, token := range []string{"", "x", s.token + "x"} {
		w := httptest.NewRecorder()
		_, err := s.Login(w, request(t, plain, func(*http.Request) {}), token)
		require.ErrorIs(t, err, ErrRefused)
		assert.Empty(t, w.Result().Cookies())
	}
	s.key = nil
	_, err := s.Login(httptest.NewRecorder(), request(t, plain, func(*http.Request) {}), s.token)
	require.Error(t, err)
	assert.NotErrorIs(t, err, ErrRefused)
}

func TestLogout_LoggingOutTakesTheCookie(t *testing.T) {
	s := newStand(t)
	w := httptest.NewRecorder()
	require.NoError(t, s.Logout(w, request(t, overTLS, func(*http.Request) {})))
	c := w.Result().Cookies()[0]
	assert.Negative(t, c.MaxAge)
	assert.Equal(t, s.login(t, overTLS).Name, c.Name)
}

func TestLogout_EndsEveryCopyOfThatSessionAndNoOther(t *testing.T) {
	s := newStand(t)
	mine, other := s.login(t, plain), s.login(t, plain)
	renewed := func(c *http.Cookie) *http.Cookie {
		w := httptest.NewRecorder()
		s.Renew(w, request(t, plain, func(r *http.Request) { r.AddCookie(c) }))
		return w.Result().Cookies()[0]
	}
	s.now = s.now.Add(Idle - time.Minute)
	stolen := renewed(mine)
	other = renewed(other)
	s.now = s.now.Add(2 * time.Minute)
	require.True(t, s.knows(t, plain, stolen))
	require.NoError(t, s.Logout(httptest.NewRecorder(), request(t, plain, func(r *http.Request) { r.AddCookie(mine) })))
	assert.False(t, s.knows(t, plain, stolen), "although the browser's own cookie was idle")
	assert.True(t, s.knows(t, plain, other), "it began in the same second")
}

func TestCookieNameDiffersBetweenInstallations(t *testing.T) {
	staging, production := newStand(t), newStand(t)
	production.key = []byte("another key")
	assert.NotEqual(t, staging.login(t, overTLS).Name, production.login(t, overTLS).Name)
}

func FuzzReadSession(f *testing.F) {
	key := []byte("key")
	f.Add(session{id: "abcd1234", began: start, used: start}.sign(key))
	f.Add("1.a.b.c.d")
	f.Fuzz(func(t *testing.T, value string) {
		s, ok := readSession(value, key)
		if ok && s.sign(key) != value {
			t.Errorf("%q is read as %q", value, s.sign(key))
		}
	})
}

// withCause refuses every token as the package issuers does one with two dots.
type withCause struct{ TokenSource }

func (withCause) Identify(string) (Principal, error) {
	return Principal{}, errors.New("it is not a JWT")
}

func TestLogin_ARefusalWithACauseIsNoOutage(t *testing.T) {
	s := newStand(t)
	s.opts.Tokens = withCause{s.file}
	_, err := s.Login(httptest.NewRecorder(), request(t, plain, func(*http.Request) {}), s.token)
	assert.ErrorIs(t, err, ErrRefused)
}
