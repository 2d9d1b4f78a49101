package auth

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"time"
)

// How long a session lasts: without a request, and in all.
const (
	Idle     = 30 * time.Minute
	Absolute = 12 * time.Hour
)

// TokenSource finds the principal of a token.
type TokenSource interface {
	// Identify returns the principal of a token. An error other than ErrRefused has a cause that the caller may read.
	Identify(token string) (Principal, error)
	// Lookup returns the principal of a token that was verified before, by its id.
	Lookup(id string) (Principal, bool)
}

// Logouts stores the sessions that have ended, for all replicas, until they would have expired.
type Logouts interface {
	LogOut(ctx context.Context, principal, session string, expires time.Time) error
	LoggedOut(principal, session string, expires time.Time) bool
}

// GateOptions configures a Gate. All fields but Now are required.
type GateOptions struct {
	Tokens  TokenSource
	Logouts Logouts
	// Key returns the key that signs sessions, which all replicas share. It may fail while the store is unavailable.
	Key func(ctx context.Context) ([]byte, error)
	// Now defaults to time.Now.
	Now func() time.Time
}

// Gate authenticates requests, by a bearer token or by a session's cookie.
type Gate struct{ opts GateOptions }

// ErrRefused says that a token is unknown.
var ErrRefused = errors.New("the token is unknown, was revoked, or has expired")

// ErrNoIssuer says that a login could not ask its issuer. The rest of such an error is only for the log.
var ErrNoIssuer = errors.New("the issuer is unavailable")

// LoginAgainError sends a browser to the issuer once more, with fewer scopes.
type LoginAgainError struct{ Page string }

func (*LoginAgainError) Error() string { return "the issuer has refused a guessed scope" }

// NewGate makes a Gate.
func NewGate(o GateOptions) (*Gate, error) {
	switch {
	case o.Tokens == nil:
		return nil, errors.New("login: Tokens is missing")
	case o.Key == nil:
		return nil, errors.New("login: Key is missing")
	case o.Logouts == nil:
		return nil, errors.New("login: Logouts is missing")
	case o.Now == nil:
		o.Now = time.Now
	}
	return &Gate{o}, nil
}

// Authenticate returns the principal of a request. A bearer token takes precedence over a session.
func (g *Gate) Authenticate(r *http.Request) (Principal, error) {
	if header := r.Header.Get("Authorization"); header != "" {
		token, ok := FromHeader(header)
		if !ok {
			return Principal{}, ErrRefused
		}
		return g.opts.Tokens.Identify(token)
	}
	s, p, ok := g.loggedIn(r)
	if !ok || s.idle(g.opts.Now()) {
		return Principal{}, ErrRefused
	}
	return p, nil
}

// loggedIn returns the request's session, unless it has ended. It may be idle: a copy of it need not be.
func (g *Gate) loggedIn(r *http.Request) (session, Principal, bool) {
	s, ok := g.session(r)
	if !ok {
		return session{}, Principal{}, false
	}
	p, known := g.opts.Tokens.Lookup(s.id)
	if !known || g.opts.Logouts.LoggedOut(p.Name, s.name(), s.expires()) {
		return session{}, Principal{}, false
	}
	return s, p, true
}

// Login begins a session for a token's principal. It returns ErrRefused for an unknown token, or the store's error.
func (g *Gate) Login(w http.ResponseWriter, r *http.Request, token string) (Principal, error) {
	id, formed := ID(token)
	if !formed {
		return Principal{}, ErrRefused
	}
	if _, err := g.opts.Tokens.Identify(token); err != nil {
		return Principal{}, ErrRefused
	}
	return g.BeginSession(w, r, id)
}

// Begin is Login for a caller who has proved an id that the TokenSource can look up. The id has no dot.
func (g *Gate) BeginSession(w http.ResponseWriter, r *http.Request, id string) (Principal, error) {
	p, known := g.opts.Tokens.Lookup(id)
	if !known {
		return Principal{}, ErrRefused
	}
	now := g.opts.Now()
	return p, g.setCookie(w, r, session{id: id, began: now, used: now, nonce: rand.Text()})
}

// renewAfter is how old a session's last use may be before the cookie is written anew.
const renewAfter = time.Minute

// Renew keeps the session of a request from running out of time, if it has one.
func (g *Gate) Renew(w http.ResponseWriter, r *http.Request) {
	s, ok := g.session(r)
	now := g.opts.Now()
	if !ok || s.idle(now) || now.Sub(s.used) < renewAfter {
		return
	}
	s.used = now
	// The session holds all the same until it is idle for too long.
	_ = g.setCookie(w, r, s)
}

// Logout revokes the session, including copies of its cookie, and deletes the cookie. After an error, the browser keeps
// the cookie, so that its user can try again.
func (g *Gate) Logout(w http.ResponseWriter, r *http.Request) error {
	if s, p, ok := g.loggedIn(r); ok {
		// A browser that is closed right after the click must not cancel it.
		if err := g.opts.Logouts.LogOut(context.WithoutCancel(r.Context()), p.Name, s.name(), s.expires()); err != nil {
			return err
		}
	}
	http.SetCookie(w, cookie(r, nil, "", -1))
	if key, err := g.opts.Key(r.Context()); err == nil { // a service without its key has no sessions
		http.SetCookie(w, cookie(r, key, "", -1))
	}
	return nil
}

func (g *Gate) setCookie(w http.ResponseWriter, r *http.Request, s session) error {
	key, err := g.opts.Key(r.Context())
	if err != nil {
		return fmt.Errorf("sign the session: %w", err)
	}
	// The browser forgets it with the session; the server does not rely on it.
	http.SetCookie(w, cookie(r, key, s.sign(key), int(s.expires().Sub(g.opts.Now()).Seconds())))
	return nil
}

func (g *Gate) session(r *http.Request) (session, bool) {
	if !strings.Contains(strings.Join(r.Header.Values("Cookie"), ";"), plainName) {
		return session{}, false
	}
	key, err := g.opts.Key(r.Context())
	if err != nil {
		return session{}, false
	}
	sent := append(r.CookiesNamed(cookieName(r, key)), r.CookiesNamed(cookieName(r, nil))...)
	if len(sent) == 0 {
		return session{}, false
	}
	s, ok := readSession(sent[0].Value, key)
	now := g.opts.Now()
	return s, ok && !now.Before(s.began.Add(-time.Minute)) && now.Before(s.expires())
}

// The cookie's names. A browser accepts the prefix __Host- only over TLS.
const (
	secureName = "__Host-coordsvc_session"
	plainName  = "coordsvc_session"
)

// cookieName differs between installations, because browsers share cookies among the ports of a host. Without a key it
// is the name that older versions set.
func cookieName(r *http.Request, key []byte) string {
	name := plainName
	if OverTLS(r) {
		name = secureName
	}
	if key == nil {
		return name
	}
	return fmt.Sprintf("%s_%.4x", name, sha256.Sum256(key))
}

func cookie(r *http.Request, key []byte, value string, maxAge int) *http.Cookie {
	return Cookie(r, cookieName(r, key), value, maxAge)
}

// Cookie returns one that no script reads, and that other sites send only with a link.
func Cookie(r *http.Request, name, value string, maxAge int) *http.Cookie {
	//nolint:gosec // G124: over TLS it is secure; without, no browser would take it.
	return &http.Cookie{
		Name: name, Value: value, MaxAge: maxAge, Path: "/", HttpOnly: true, Secure: OverTLS(r),
		SameSite: http.SameSiteLaxMode,
	}
}

// OverTLS reports whether the client uses TLS, to this process or to a trusted proxy in front of it.
func OverTLS(r *http.Request) bool { return r.TLS != nil || r.URL.Scheme == "https" }
