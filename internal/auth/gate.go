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

// A session ends after Idle without a request, and Absolute after the login.
const (
	Idle     = 30 * time.Minute
	Absolute = 12 * time.Hour
)

// TokenSource finds the principal of a token.
type TokenSource interface {
	// Identify returns the principal of a token. The text of an error other than ErrRefused is safe to show to the
	// caller.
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

// ErrRefused means that a token is unknown, revoked or expired.
var ErrRefused = errors.New("the token is unknown, was revoked, or has expired")

// ErrNoIssuer means that the identity provider could not be reached during a login. Log the wrapped details, but do not
// show them.
var ErrNoIssuer = errors.New("the issuer is unavailable")

// LoginAgainError asks the caller to redirect the browser to Page, to retry the login with fewer OAuth scopes.
type LoginAgainError struct{ Page string }

func (*LoginAgainError) Error() string { return "the issuer has refused a guessed scope" }

// NewGate returns a Gate with the given options.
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

// loggedIn returns the request's session, unless it has expired or was logged out. It accepts an idle session, because
// a copy of the cookie may have been used more recently.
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

// BeginSession starts a session for a caller who was authenticated elsewhere, such as by single sign-on. The
// TokenSource must know the id, which must not contain a dot.
func (g *Gate) BeginSession(w http.ResponseWriter, r *http.Request, id string) (Principal, error) {
	p, known := g.opts.Tokens.Lookup(id)
	if !known {
		return Principal{}, ErrRefused
	}
	now := g.opts.Now()
	return p, g.setCookie(w, r, session{id: id, began: now, used: now, nonce: rand.Text()})
}

// renewAfter is the minimum time between two renewals of a session's cookie.
const renewAfter = time.Minute

// Renew resets the idle timer of the request's session, if it has one.
func (g *Gate) Renew(w http.ResponseWriter, r *http.Request) {
	s, ok := g.session(r)
	now := g.opts.Now()
	if !ok || s.idle(now) || now.Sub(s.used) < renewAfter {
		return
	}
	s.used = now
	// If this fails, the session stays valid until its idle timeout.
	_ = g.setCookie(w, r, s)
}

// Logout revokes the session, including copies of its cookie, and deletes the cookie. After an error, the browser keeps
// the cookie, so that its user can try again.
func (g *Gate) Logout(w http.ResponseWriter, r *http.Request) error {
	if s, p, ok := g.loggedIn(r); ok {
		// The logout must complete even if the browser is closed right after the click.
		if err := g.opts.Logouts.LogOut(context.WithoutCancel(r.Context()), p.Name, s.name(), s.expires()); err != nil {
			return err
		}
	}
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
	// Max-Age lets the browser drop the cookie when the session expires. The server checks the expiry itself.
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
	sent := r.CookiesNamed(cookieName(r, key))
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

// cookieName returns the session cookie's name. It differs between installations, because browsers share cookies among
// the ports of a host.
func cookieName(r *http.Request, key []byte) string {
	name := plainName
	if OverTLS(r) {
		name = secureName
	}
	return fmt.Sprintf("%s_%.4x", name, sha256.Sum256(key))
}

func cookie(r *http.Request, key []byte, value string, maxAge int) *http.Cookie {
	return Cookie(r, cookieName(r, key), value, maxAge)
}

// Cookie returns an HttpOnly, SameSite=Lax cookie.
func Cookie(r *http.Request, name, value string, maxAge int) *http.Cookie {
	//nolint:gosec // G124: over TLS it is secure; without, no browser would take it.
	return &http.Cookie{
		Name: name, Value: value, MaxAge: maxAge, Path: "/", HttpOnly: true, Secure: OverTLS(r),
		SameSite: http.SameSiteLaxMode,
	}
}

// OverTLS reports whether the client uses TLS, to this process or to a trusted proxy in front of it.
func OverTLS(r *http.Request) bool { return r.TLS != nil || r.URL.Scheme == "https" }
