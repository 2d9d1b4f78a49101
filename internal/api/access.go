package api

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"strings"

	"github.com/labstack/echo/v4"

	"github.com/coordsvc/coordsvc/internal/api/contract"
	"github.com/coordsvc/coordsvc/internal/auth"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/query"
)

// Access authenticates requests.
type Access interface {
	// Authenticate returns the principal of a request, or an error that says why the caller is unknown.
	Authenticate(r *http.Request) (auth.Principal, error)
}

var errUnauthenticated = errors.New("the token is refused")

// forbiddenError is the error for a principal that lacks a permission.
type forbiddenError struct{ reason, detail string }

func (e *forbiddenError) Error() string { return e.detail }

// authenticate authenticates a request, and returns its context with the principal added. Health probes need no
// principal, and neither does the dashboard, which has its own login.
func (a *API) authenticate(r *http.Request, path string) (context.Context, error) {
	if a.opts.Access == nil {
		return auth.With(r.Context(), auth.Unrestricted()), nil
	}
	if needsNoToken(r, path) || (a.opts.Web != nil && !isAPI(path)) {
		return r.Context(), nil
	}
	p, err := a.opts.Access.Authenticate(r)
	if err != nil {
		if limited := a.opts.Limiter.Unauthenticated(r); limited != nil {
			return nil, limited
		}
		a.countRefusal(auth.RefusedUnknown)
		a.logRefusal(r, auth.RefusedUnknown)
		return nil, fmt.Errorf("%w: %w", errUnauthenticated, err)
	}
	return auth.With(r.Context(), p), nil
}

// rejectUnauthenticated responds to a request that authenticate has rejected. A browser sends no token to /docs, so it
// gets a page that asks for one.
func (a *API) rejectUnauthenticated(w http.ResponseWriter, r *http.Request, path string, err error) {
	setSecurityHeaders(w.Header())
	if errors.Is(err, errUnauthenticated) && a.wantsViewer(r, path) {
		w.Header().Set("WWW-Authenticate", a.responseFor(err).challenge)
		docsPage{Viewer: true}.send(w, http.StatusUnauthorized)
		return
	}
	a.sendError(w, r, err)
}

// needsNoToken reports whether a request is for a public health probe. The verbose form needs a token, because it names
// the service's dependencies and their errors.
func needsNoToken(r *http.Request, path string) bool {
	switch path {
	case "/livez", "/healthz", "/docs/": // /docs/ only redirects
		return true
	case "/readyz":
		return !r.URL.Query().Has("verbose")
	}
	return false
}

func (a *API) countRefusal(reason string) {
	if a.opts.OnRejected != nil {
		a.opts.OnRejected(reason)
	}
}

// logIfForbidden logs a request that has failed for lack of a permission. It is not called for a rate-limited request.
func (a *API) logIfForbidden(r *http.Request, err error) {
	if no, is := errors.AsType[*forbiddenError](err); is {
		a.logRefusal(r, no.reason)
	}
}

func (a *API) logRefusal(r *http.Request, reason string) {
	p := auth.From(r.Context())
	a.log.LogAttrs(r.Context(), slog.LevelWarn, "request refused", slog.String("reason", reason),
		slog.String("principal", p.Name), slog.String("method", r.Method), slog.String("path", r.URL.Path),
		slog.String("remote", r.RemoteAddr))
}

// authorizeRouted authorises a call that came through the router, and narrows the request's principal to its rights for
// that call.
func (a *API) authorizeRouted(c echo.Context, operation string, request any) error {
	r := c.Request()
	err := a.authorize(r, operation, request)
	p := auth.From(r.Context())
	if call := a.rules[operation]; err == nil && !call.Local && forOperators(call) {
		a.warnOfStoreFault(c.Response().Header(), p)
	}
	if p.Entries == nil {
		return err
	}
	call := a.rules[operation]
	s, _ := a.subjectOf(&call.Binding, request) // authorize or the handler reports an unknown record
	p = p.For(call.Scopes...)
	p.Scope = cmp.Or(p.ScopeIn(s.group, call.Scopes...), p.Scope)
	c.SetRequest(r.WithContext(auth.With(r.Context(), p)))
	return err
}

// authorize returns an error unless the request's principal is allowed to call an operation.
func (a *API) authorize(r *http.Request, operation string, request any) error {
	caller := auth.From(r.Context())
	if !caller.Authenticated() && needsNoToken(r, r.URL.Path) {
		return nil
	}
	call := a.rules[operation]
	p, err := a.checkScope(&caller, call)
	// A batch is not rate limited as a whole, because each of its heartbeats is counted separately.
	counted := isLimitedPerWorker(call) && operation != opBatch && a.opts.Limiter.IsLimited(&caller)
	if err != nil || p == nil && !counted {
		return err
	}
	s, err := a.subjectOf(&call.Binding, request)
	if err == nil && p != nil {
		err = a.checkBinding(p, &call.Binding, s)
	}
	if err == nil && counted {
		err = a.limitInstance(r, &caller, operation, s)
	}
	return err
}

// authorizeHeartbeat authorises a heartbeat. Heartbeats bypass the router, and this path must not allocate.
func (a *API) authorizeHeartbeat(ctx context.Context, r *http.Request, operation string, hb *model.Heartbeat) error {
	caller := auth.From(ctx)
	s := subject{group: hb.Group, instance: hb.InstanceID}
	call := a.rules[operation]
	p, err := a.checkScope(&caller, call)
	if err == nil && p != nil {
		err = a.checkBinding(p, &call.Binding, s)
	}
	if err == nil && a.opts.Limiter.IsLimited(&caller) {
		err = a.limitInstance(r, &caller, operation, s)
	}
	return err
}

// checkScope checks a principal's scope. If its rights for this call are limited to some groups or workers, checkScope
// returns those rights, so that they can be checked too.
func (a *API) checkScope(p *auth.Principal, call *contract.Call) (*auth.Principal, error) {
	if p.Entries != nil {
		p = new(p.For(call.Scopes...))
	}
	if !call.Permits(p.Scope) {
		a.countRefusal(auth.RefusedScope)
		return nil, &forbiddenError{
			auth.RefusedScope,
			fmt.Sprintf("The token's scope is %s; this call needs %s.", p.Scope, scopeNames(call.Scopes)),
		}
	}
	if !p.Team().Restricted() && len(p.Instances) == 0 {
		return nil, nil
	}
	return p, nil
}

// checkBinding returns an error if the groups and workers to which a principal is limited do not include a request's
// subject.
func (a *API) checkBinding(p *auth.Principal, b *contract.Binding, s subject) error {
	about := b.Covers
	detail := ""
	switch {
	case about == contract.Nothing:
	case s.group == "" && p.Team().Restricted() && !b.Narrows:
		detail = "The token is bound to the groups " + p.Team().String() +
			", and this call covers all. Name one of them, where the call takes a group."
	case s.group != "" && !p.Team().Has(s.group):
		other := s.group
		if b.Record != "" { // the caller has only an id, and must not learn the group's name
			other = "the group of this " + b.Record
		}
		detail = fmt.Sprintf("The token is bound to the groups %s, and not to %s.", p.Team(), other)
	case about == contract.Peers, about == contract.Instance && p.CoversInstance(s.instance),
		about == contract.Candidate && mayActAsCandidate(p, s.instance):
	case about == contract.Instance, about == contract.Candidate:
		detail = fmt.Sprintf("The token is bound to the instances %s, and not to %s.", strings.Join(p.Instances, ", "),
			s.instance)
	case len(p.Instances) > 0:
		detail = "The token is bound to the instances " + strings.Join(p.Instances, ", ") +
			", and this call is about more than one."
	}
	if detail == "" {
		return nil
	}
	a.countRefusal(auth.RefusedBinding)
	return &forbiddenError{auth.RefusedBinding, detail}
}

// mayActAsCandidate reports whether a principal may act as a candidate in an election. A candidate's identity is its
// instance id, optionally followed by a suffix that differs for each process.
func mayActAsCandidate(p *auth.Principal, identity string) bool {
	end := strings.LastIndexByte(identity, '/')
	return p.CoversInstance(identity) || end > 0 && p.CoversInstance(identity[:end])
}

func scopeNames(scopes []auth.Scope) string {
	names := make([]string, len(scopes))
	for i, s := range scopes {
		names[i] = string(s)
	}
	return strings.Join(names, " or ")
}

// mayStillRead reports whether the token that opened a stream is still allowed to read it.
func (a *API) mayStillRead(r *http.Request) bool {
	if a.opts.Access == nil {
		return true
	}
	now, err := a.opts.Access.Authenticate(r)
	return err == nil && now.SameRights(auth.From(r.Context()))
}

// readerOf returns a reader that sees only the caller's groups.
func (a *API) readerOf(ctx context.Context) query.Source {
	return query.RestrictTo(a.reader, auth.TeamOf(ctx))
}
