package web

import (
	"cmp"
	"errors"
	"log/slog"
	"net/http"
	"strings"

	"github.com/coordsvc/coordsvc/internal/auth"
	"github.com/coordsvc/coordsvc/internal/auth/ratelimit"
	"github.com/coordsvc/coordsvc/internal/model/wire"
	"github.com/coordsvc/coordsvc/internal/web/views"
)

// Login authenticates the dashboard's users, and manages their sessions.
type Login interface {
	// Authenticate returns the principal of a request, or why the caller is unknown.
	Authenticate(r *http.Request) (auth.Principal, error)
	// Login begins a session for the token's principal. It returns auth.ErrRefused for an unknown token.
	Login(w http.ResponseWriter, r *http.Request, token string) (auth.Principal, error)
	// BeginSession is like Login, for a user whom single sign-on has identified as id.
	BeginSession(w http.ResponseWriter, r *http.Request, id string) (auth.Principal, error)
	// Renew extends a session that is about to expire.
	Renew(w http.ResponseWriter, r *http.Request)
	// Logout ends the session. If it returns an error, the session continues.
	Logout(w http.ResponseWriter, r *http.Request) error
}

const (
	loginPath  = "/login"
	logoutPath = "/logout"
	paramNext  = "next"
	paramToken = "token"
	// maxLogin bounds the body of the login form.
	maxLogin = 16 << 10
)

// authenticate authenticates a request, and returns it with its principal. If that fails, it sends the response itself.
// If logins are required, a request for a public path gets no principal.
func (s *site) authenticate(w http.ResponseWriter, r *http.Request, p string) (*http.Request, bool) {
	if s.Login == nil {
		r = r.WithContext(auth.With(r.Context(), auth.Unrestricted()))
		return r, public(p) || !sendRateLimited(w, s.Limiter.Request(r))
	}
	if public(p) {
		return r, true
	}
	reader, err := s.Login.Authenticate(r)
	known := err == nil
	reader = reader.For(auth.Viewer)
	switch {
	case !known && r.Header.Get("Authorization") != "" && sendRateLimited(w, s.Limiter.Unauthenticated(r)):
		return r, false
	case !known && r.Method == http.MethodGet && acceptsHTML(r) && !isUpdate(r):
		w.Header().Set("Location", s.url(view{route: loginPath}.set(paramNext, view{p, r.URL.Query()}.String())))
		w.Header().Set("Cache-Control", "no-store")
		w.WriteHeader(http.StatusSeeOther)
		return r, false
	case !known:
		s.refuse(auth.RefusedUnknown)
		w.Header().Set("HX-Refresh", "true") // a full reload then shows the login page
		w.Header().Set("WWW-Authenticate", `Bearer realm="coordsvc"`)
		wire.WriteProblem(w, http.StatusUnauthorized, "about:blank", "Log in first",
			"This page is for people who logged in at "+s.BasePath+loginPath+".")
		return r, false
	case !reader.Scope.Allows(auth.Viewer) || len(reader.Instances) > 0:
		s.refuse(auth.RefusedScope)
		s.loginPage(w, r, http.StatusForbidden,
			"This token cannot open the dashboard. Use a viewer's token that is not bound to instances.")
		return r, false
	}
	s.Login.Renew(w, r)
	r = r.WithContext(auth.With(r.Context(), reader))
	return r, !sendRateLimited(w, s.Limiter.Request(r))
}

// sendRateLimited answers a request that the rate limit has refused. It renders no page, because rendering is the cost
// that the limit prevents.
func sendRateLimited(w http.ResponseWriter, limited *ratelimit.Error) bool {
	if limited == nil {
		return false
	}
	w.Header().Set("Retry-After", limited.RetryAfter())
	w.Header().Set("Refresh", limited.RetryAfter())
	http.Error(w, limited.Detail+" The page reloads by itself.", http.StatusTooManyRequests)
	return true
}

func (s *site) refuse(reason string) {
	if s.OnRejected != nil {
		s.OnRejected(reason)
	}
}

// login serves the login page, and handles its form.
func (s *site) login(w http.ResponseWriter, r *http.Request) {
	switch {
	case s.Login == nil:
		s.fail(w, r, http.StatusNotFound, "There is no such page", "This service has no authentication.")
		return
	case r.Method != http.MethodPost:
		s.loginPage(w, r, http.StatusOK, "")
		return
	}
	r.Body = http.MaxBytesReader(w, r.Body, maxLogin)
	if err := r.ParseForm(); err != nil {
		s.loginPage(w, r, http.StatusBadRequest, "The form cannot be read. Try again.")
		return
	}
	p, err := s.Login.Login(w, r, strings.TrimSpace(r.PostForm.Get(paramToken)))
	s.finishLogin(w, r, p, r.PostForm.Get(paramNext), err)
}

// finishLogin responds to a login attempt.
func (s *site) finishLogin(w http.ResponseWriter, r *http.Request, p auth.Principal, next string, err error) {
	switch {
	case errors.Is(err, auth.ErrRefused):
		s.refuseLogin(w, r, next, "No such token is known. It may be revoked, expired or incomplete.")
	case err != nil:
		s.Logger.Error("login failed", slog.Any("error", err))
		s.loginPage(w, r, http.StatusServiceUnavailable,
			"The store is unavailable. Try again in a moment.")
	default:
		s.Logger.Info("login", slog.String("principal", p.Name), slog.String("scope", string(p.Scope)),
			slog.String("remote", r.RemoteAddr))
		s.redirectToNext(w, next)
	}
}

func (s *site) refuseLogin(w http.ResponseWriter, r *http.Request, next, reason string) {
	if limited := s.Limiter.FailedSignIn(r); limited != nil {
		w.Header().Set("Retry-After", limited.RetryAfter())
		s.loginPageFor(w, r, http.StatusTooManyRequests, next, reason+" "+limited.Detail)
		return
	}
	s.refuse(auth.RefusedUnknown)
	s.Logger.Warn("login refused", slog.String("remote", r.RemoteAddr), slog.String("reason", reason))
	s.loginPageFor(w, r, http.StatusUnauthorized, next, reason)
}

// redirectToNext redirects to the page that the user wanted before the login.
func (s *site) redirectToNext(w http.ResponseWriter, next string) {
	next = localPath(next)
	if path, _, _ := strings.Cut(next, "?"); public(path) {
		next = "/"
	}
	w.Header().Set("Location", s.BasePath+next)
	w.WriteHeader(http.StatusSeeOther)
}

// logout ends the session.
func (s *site) logout(w http.ResponseWriter, r *http.Request) {
	if s.Login == nil || r.Method != http.MethodPost {
		s.fail(w, r, http.StatusNotFound, "There is no such page", "Log out with the button in the footer.")
		return
	}
	if p, err := s.Login.Authenticate(r); err == nil {
		s.Logger.Info("logout", slog.String("principal", p.Name), slog.String("remote", r.RemoteAddr))
	}
	if err := s.Login.Logout(w, r); err != nil {
		s.Logger.Error("logout not stored", slog.Any("error", err))
		w.Header().Set("Retry-After", "5")
		http.Error(w, "You are still logged in, because the store is unavailable. Reload this page to try again.",
			http.StatusServiceUnavailable)
		return
	}
	w.Header().Set("Location", s.BasePath+loginPath)
	w.WriteHeader(http.StatusSeeOther)
}

func (s *site) loginPage(w http.ResponseWriter, r *http.Request, status int, fault string) {
	next := r.URL.Query().Get(paramNext)
	if r.Method == http.MethodPost {
		next = r.PostForm.Get(paramNext)
	} else if status == http.StatusForbidden { // the login form is shown at the URL of the page that was requested
		next = strings.TrimPrefix(r.URL.RequestURI(), s.BasePath)
	}
	s.loginPageFor(w, r, status, next, fault)
}

func (s *site) loginPageFor(w http.ResponseWriter, r *http.Request, status int, next, fault string) {
	s.renderOnce(w, r, status, views.LoginPage(views.Login{
		Theme: theme(r), Asset: s.assets.url, Action: s.BasePath + loginPath, Next: localPath(next), Fault: fault,
		SignOn: s.signOnLink(next),
	}))
}

// userOf returns the logged-in user for the footer. It returns nil for a live update, because several users share one
// rendering, and the script keeps the old footer.
func userOf(r *http.Request) *views.User {
	p := auth.From(r.Context())
	return pick(p.Authenticated() && !isUpdate(r), &views.User{Name: p.Name, Scope: rightsOf(p)}, nil)
}

func rightsOf(p auth.Principal) string {
	if p.Entries == nil {
		return string(p.Scope)
	}
	return strings.Join(each(p.Entries, func(e auth.Principal) string {
		return string(e.Scope) + " of " + cmp.Or(e.Team().String(), "all groups")
	}), "; ")
}
