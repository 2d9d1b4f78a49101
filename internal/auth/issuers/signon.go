package issuers

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/coreos/go-oidc/v3/oidc"
	"golang.org/x/oauth2"

	"github.com/coordsvc/coordsvc/internal/auth"
	"github.com/coordsvc/coordsvc/internal/model/plaintext"
)

// A login in progress is a cookie with the state in its name. So any replica can finish it, and two tabs can log in at
// once. It has the nonce, the verifier of PKCE, and the page to go to.
const (
	loginLasts = 10 * time.Minute
	// maxLogins and maxNext keep a browser's cookies within the header limits of proxies.
	maxLogins, maxNext = 3, 500
)

const invalidScope = "invalid_scope"

func loginCookieName(r *http.Request, state string) string {
	if auth.OverTLS(r) {
		return "__Host-coordsvc_login_" + state
	}
	return "coordsvc_login_" + state
}

// BeginLogin starts a single sign-on, and returns the URL of the provider's login page. The provider then redirects the
// browser to callback.
func (s *Source) BeginLogin(w http.ResponseWriter, r *http.Request, callback, next string) (string, error) {
	return s.beginLogin(w, r, callback, next, 0)
}

// beginLogin starts the given attempt of a login. It returns "" if the issuer has rejected all lists of scopes.
func (s *Source) beginLogin(w http.ResponseWriter, r *http.Request, callback, next string, try int) (string, error) {
	config, document, err := s.oauthConfig(callback)
	if err != nil {
		return "", err
	}
	lists := s.opts.Provider.scopesToTry(document.Scopes)
	if try < 0 || try >= len(lists) {
		return "", nil
	}
	config.Scopes = lists[try]
	earlier := slices.DeleteFunc(r.Cookies(), func(c *http.Cookie) bool {
		return !strings.HasPrefix(c.Name, loginCookieName(r, ""))
	})
	for _, c := range earlier[:max(0, len(earlier)-maxLogins+1)] {
		http.SetCookie(w, auth.Cookie(r, c.Name, "", -1))
	}
	state := rand.Text()
	nonce := rand.Text()
	verifier := oauth2.GenerateVerifier()
	login := url.Values{"nonce": {nonce}, "verifier": {verifier}, "try": {strconv.Itoa(try)}}
	if len(next) <= maxNext {
		login.Set("next", next)
	}
	http.SetCookie(w, auth.Cookie(r, loginCookieName(r, state), login.Encode(), int(loginLasts.Seconds())))
	return config.AuthCodeURL(state, oidc.Nonce(nonce), oauth2.S256ChallengeOption(verifier)), nil
}

// FinishLogin handles the request to callback. It returns an id for Lookup, and the page that BeginLogin got. Its
// errors may be shown to the user.
func (s *Source) FinishLogin(w http.ResponseWriter, r *http.Request, callback string) (id, next string, _ error) {
	response := r.URL.Query()
	cookie, err := r.Cookie(loginCookieName(r, response.Get("state")))
	if err != nil {
		return "", "", errors.New("this browser has no login with that state; it may be finished, or too old")
	}
	http.SetCookie(w, auth.Cookie(r, cookie.Name, "", -1))
	login, _ := url.ParseQuery(cookie.Value) // a damaged one fails below
	next = login.Get("next")
	// Cognito reports it in error_description.
	if response.Get("error") == invalidScope || response.Get("error_description") == invalidScope {
		try, _ := strconv.Atoi(login.Get("try"))
		if page, _ := s.beginLogin(w, r, callback, next, try+1); page != "" {
			return "", next, &auth.LoginAgainError{Page: page}
		}
	}
	if response.Has("error") {
		return "", next, refusedByIssuer(response.Get("error"), response.Get("error_description"))
	}
	t, err := s.redeem(oidc.ClientContext(r.Context(), s.client), callback, response.Get("code"), login)
	if err != nil {
		return "", next, err
	}
	matched, err := s.match(s.Tokens(), t)
	if err != nil {
		return "", next, err
	}
	id, err = s.sessionID(s.principalName(t), matched)
	return id, next, err
}

func refusedByIssuer(code, description string) error {
	return fmt.Errorf("the issuer answered %.300q", strings.TrimSuffix(code+": "+description, ": "))
}

// redeem exchanges a code for the person's ID token.
func (s *Source) redeem(ctx context.Context, callback, code string, login url.Values) (*token, error) {
	config, document, err := s.oauthConfig(callback)
	if err != nil {
		return nil, err
	}
	tokens, err := config.Exchange(ctx, code, oauth2.VerifierOption(login.Get("verifier")))
	if refusal, is := errors.AsType[*oauth2.RetrieveError](err); is && refusal.ErrorCode != "" {
		return nil, refusedByIssuer(refusal.ErrorCode, refusal.ErrorDescription)
	} else if err != nil {
		return nil, fmt.Errorf("%w: %.300s", auth.ErrNoIssuer, err.Error())
	}
	text, _ := tokens.Extra("id_token").(string)
	t, err := s.verify(text)
	if err == nil {
		err = s.checkIDToken(t, login.Get("nonce"))
	}
	if err != nil {
		return nil, fmt.Errorf("the ID token is refused: %w", err)
	}
	if err := addUserInfo(ctx, t, document, tokens); err != nil {
		s.opts.Logger.Warn("cannot read the user info; using the ID token alone", "error", err)
	}
	return t, nil
}

func (s *Source) checkIDToken(t *token, nonce string) error {
	switch provider := &s.opts.Provider; {
	case auth.IssuerName(t.Issuer) != provider.Issuer:
		return fmt.Errorf("its issuer is %q, not %q", t.Issuer, provider.Issuer)
	case !slices.Contains(t.Audience, provider.ClientID):
		return wrongAudience(t, provider.ClientID)
	case nonce == "" || t.Nonce != nonce:
		return errors.New("its nonce is not that of this login")
	}
	return nil
}

// addUserInfo adds the claims that the ID token lacks. In this flow, an issuer need not put them there.
func addUserInfo(ctx context.Context, t *token, document *keySet, tokens *oauth2.Token) error {
	if document.UserInfoURL == "" {
		return nil
	}
	provider := (&oidc.ProviderConfig{UserInfoURL: document.UserInfoURL, JWKSURL: document.KeysURL}).NewProvider(ctx)
	info, err := provider.UserInfo(ctx, oauth2.StaticTokenSource(tokens))
	if err != nil {
		return err
	}
	if info.Subject == "" || info.Subject != t.Subject {
		return errors.New("it is about another subject")
	}
	var all claims
	if err := info.Claims(&all); err != nil {
		return err
	}
	if signed, has := t.claims["email"].(string); has && all.verifyEmail() && info.Email != "" &&
		!strings.EqualFold(signed, info.Email) { // the verification is about another address
		delete(all, "email_verified")
		delete(all, "xms_edov")
	}
	maps.Copy(all, t.claims)
	t.claims = all
	return nil
}

func (s *Source) oauthConfig(callback string) (*oauth2.Config, *keySet, error) {
	provider := &s.opts.Provider
	document := s.issuerOf(provider.Issuer).awaitKeys()
	if document == nil {
		return nil, nil, auth.ErrNoIssuer
	}
	if document.AuthURL == "" {
		return nil, nil, errors.New("the issuer has no login page; list it under identities, and not as --oidc-issuer")
	}
	secret, err := provider.ClientSecret()
	if err != nil {
		return nil, nil, fmt.Errorf("%w: %w", auth.ErrNoIssuer, err)
	}
	config := &oauth2.Config{
		ClientID: provider.ClientID, ClientSecret: secret, RedirectURL: callback,
		Endpoint: oauth2.Endpoint{AuthURL: document.AuthURL, TokenURL: document.TokenURL},
	}
	if secret == "" {
		config.Endpoint.AuthStyle = oauth2.AuthStyleInParams
	}
	return config, document, nil
}

// ClientSecret reads the client secret from its file on every call, so that the secret can be rotated.
func (p *Provider) ClientSecret() (string, error) {
	if p.ClientSecretFile == "" {
		return "", nil
	}
	text, err := os.ReadFile(p.ClientSecretFile)
	return strings.TrimSpace(plaintext.Decode(string(text))), err
}

// scopesToTry returns the lists of OAuth scopes to try in turn: the configured one, or ever shorter guesses. An issuer
// advertises the scopes of all its clients, and its error need not say which one this client lacks.
func (p *Provider) scopesToTry(supported []string) (lists [][]string) {
	if scopes := strings.Fields(strings.ReplaceAll(p.Scopes, ",", " ")); slices.Contains(scopes, oidc.ScopeOpenID) {
		return [][]string{scopes}
	} else if len(scopes) > 0 {
		return [][]string{slices.Insert(scopes, 0, oidc.ScopeOpenID)}
	}
	if len(supported) == 0 {
		supported = []string{"email", "profile"}
	}
	unknown := func(scope string) bool { return !slices.Contains(supported, scope) }
	for _, guess := range []string{
		"email profile groups", "email profile", "email groups", "profile groups", "email", "groups", "profile", "",
	} {
		if scopes := strings.Fields(guess); !slices.ContainsFunc(scopes, unknown) {
			lists = append(lists, slices.Insert(scopes, 0, oidc.ScopeOpenID))
		}
	}
	return lists
}
