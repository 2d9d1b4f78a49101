package web

import (
	"cmp"
	"errors"
	"log/slog"
	"net/http"

	"github.com/coordsvc/coordsvc/internal/auth"
)

// SignOn logs people in at an OpenID Connect issuer. callback is the URL to which the issuer sends them back.
type SignOn interface {
	// BeginLogin starts a login, and returns the issuer's URL to redirect to.
	BeginLogin(w http.ResponseWriter, r *http.Request, callback, next string) (string, error)
	// FinishLogin handles the issuer's callback. It returns the ID for the user's session, and the page that was passed
	// to BeginLogin as next.
	FinishLogin(w http.ResponseWriter, r *http.Request, callback string) (id, next string, err error)
}

const signOnPath, callbackPath = "/login/oidc", "/login/callback"

// signOnLink returns the URL that begins a login. It is on the callback's host, because the login's cookie must be set
// there.
func (s *site) signOnLink(next string) string {
	begin := view{route: signOnPath}.set(paramNext, localPath(next))
	return pick(s.SignOn != nil, cmp.Or(s.PublicURL, s.BasePath)+begin.String(), "")
}

// callbackURL returns the URL to which the issuer redirects after a login. It can trust the Host header, because the
// issuer accepts only registered URLs.
func (s *site) callbackURL(r *http.Request) string {
	return cmp.Or(s.PublicURL, pick(auth.OverTLS(r), "https://", "http://")+r.Host+s.BasePath) + callbackPath
}

func (s *site) beginSignOn(w http.ResponseWriter, r *http.Request) {
	next := localPath(r.URL.Query().Get(paramNext))
	page, err := s.SignOn.BeginLogin(w, r, s.callbackURL(r), next)
	if err != nil {
		s.failSignOn(w, r, next, err)
		return
	}
	w.Header().Set("Location", page)
	w.WriteHeader(http.StatusSeeOther)
}

func (s *site) finishSignOn(w http.ResponseWriter, r *http.Request) {
	id, next, err := s.SignOn.FinishLogin(w, r, s.callbackURL(r))
	if again, is := errors.AsType[*auth.LoginAgainError](err); is {
		w.Header().Set("Location", again.Page)
		w.WriteHeader(http.StatusSeeOther)
		return
	}
	if err != nil {
		s.failSignOn(w, r, next, err)
		return
	}
	p, err := s.Login.BeginSession(w, r, id)
	s.finishLogin(w, r, p, next, err)
}

func (s *site) failSignOn(w http.ResponseWriter, r *http.Request, next string, err error) {
	if !errors.Is(err, auth.ErrNoIssuer) {
		s.refuseLogin(w, r, next, "Single sign-on failed: "+err.Error()+".")
		return
	}
	s.Logger.Error("login failed", slog.Any("error", err))
	s.loginPageFor(w, r, http.StatusServiceUnavailable, next,
		"The issuer is unavailable. Try again later, or log in with a token. The service's log has the cause.")
}
