package api

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"slices"
	"strings"

	"github.com/labstack/echo/v4"

	"github.com/coordsvc/coordsvc/internal/api/contract"
	"github.com/coordsvc/coordsvc/internal/auth"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/query"
)

// Access says who sends a request.
type Access interface {
	// Authenticate returns the principal of a request, or why the caller is unknown.
	Authenticate(r *http.Request) (auth.Principal, error)
}

var errUnauthenticated = errors.New("the token is refused")

// forbiddenError says what a principal may not do.
type forbiddenError struct{ reason, detail string }

func (e *forbiddenError) Error() string { return e.detail }

// admit lets a request in with its principal, or refuses it. Probes pass without a principal, and so do the pages,
// which have their own login.
func (a *API) admit(r *http.Request, path string) (*http.Request, error) {
	if a.opts.Access == nil {
		return r.WithContext(auth.With(r.Context(), auth.Unrestricted())), nil
	}
	if needsNoToken(r, path) || (a.opts.Web != nil && !isAPI(path)) {
		return r, nil
	}
	p, err := a.opts.Access.Authenticate(r)
	if err != nil {
		if limited := a.opts.Limiter.Stranger(r); limited != nil {
			return r, limited
		}
		a.countRefusal(auth.RefusedUnknown)
		a.logRefusal(r, auth.RefusedUnknown)
		return r, fmt.Errorf("%w: %w", errUnauthenticated, err)
	}
	return r.WithContext(auth.With(r.Context(), p)), nil
}

// refuseEntry answers a request that admit has refused. A browser sends no token to /docs, so that page asks for it.
func (a *API) refuseEntry(w http.ResponseWriter, r *http.Request, path string, err error) {
	secure(w.Header())
	if errors.Is(err, errUnauthenticated) && a.wantsViewer(r, path) {
		w.Header().Set("WWW-Authenticate", a.answerTo(err).challenge)
		docsPage{Viewer: true}.send(w, http.StatusUnauthorized)
		return
	}
	a.refuse(w, r, err)
}

// needsNoToken: whether the process lives and gets traffic is no secret; what it is made of, and what is
// wrong with it, is.
func needsNoToken(r *http.Request, path string) bool {
	switch path {
	case "/livez", "/healthz", "/docs/": // the last only redirects
		return true
	case "/readyz":
		return !r.URL.Query().Has("verbose")
	}
	return false
}

func (a *API) countRefusal(reason string) {
	if a.opts.Refused != nil {
		a.opts.Refused(reason)
	}
}

// logIfForbidden is called once for a request, unless the rate limit answers it instead.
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

// mayCall reports whether a scope is among those that may call an operation.
func (a *API) mayCall(operation string, s auth.Scope) bool {
	return slices.ContainsFunc(a.rules[operation].Scopes, s.Allows)
}

// enter is may for a routed call. It gives the handler the principal's rights for this call.
func (a *API) enter(c echo.Context, operation string, request any) error {
	r := c.Request()
	err := a.may(r, operation, request)
	p := auth.From(r.Context())
	if p.Entries == nil {
		return err
	}
	call := a.rules[operation]
	s, _ := a.subjectOf(&call.Binding, request) // may or the handler reports an unknown record
	if p.AddsUp {
		p = p.For(call.Scopes...)
		p.Scope = cmp.Or(p.ScopeIn(s.group, call.Scopes...), p.Scope)
		c.SetRequest(r.WithContext(auth.With(r.Context(), p)))
	}
	return a.withRemedy(r, operation, s.group, err)
}

// withRemedy names the token file's line that would lift a refusal, if there is one.
func (a *API) withRemedy(r *http.Request, operation, group string, err error) error {
	p := auth.From(r.Context())
	if err == nil || p.Entries == nil {
		return err
	}
	call := a.rules[operation]
	gains := p.WouldGain(group, call.Scopes...)
	if no, is := errors.AsType[*forbiddenError](err); is {
		anyGroup := group == "" && (call.Binding.Narrows || call.Binding.Covers == contract.Nothing)
		inScope := func(e auth.Principal) bool { return a.mayCall(operation, e.Scope) }
		if gains || anyGroup && slices.ContainsFunc(p.Entries, inScope) {
			return &forbiddenError{no.reason, no.detail + auth.AddUpHint}
		}
	}
	if gains && errors.Is(err, model.ErrOtherGroup) {
		return fmt.Errorf("%w.%s", err, auth.AddUpHint)
	}
	return err
}

// may returns why the request's principal must not call an operation, or nil.
func (a *API) may(r *http.Request, operation string, request any) error {
	p, err := a.inScope(r, operation)
	call := a.rules[operation]
	// A batch names no instance: each of its heartbeats is counted by itself.
	counted := byInstance(call) && operation != opBatch && a.opts.Limiter.Limits(r)
	if err != nil || p == nil && !counted {
		return err
	}
	s, err := a.subjectOf(&call.Binding, request)
	if err == nil && p != nil {
		err = a.bound(p, &call.Binding, s)
	}
	if err == nil && counted {
		err = a.limitInstance(r, operation, s)
	}
	return err
}

// mayBeat is may for a heartbeat, which comes by without the router, and for which nothing may be allocated.
func (a *API) mayBeat(r *http.Request, operation string, hb *model.Heartbeat) error {
	s := subject{group: hb.Group, instance: hb.InstanceID}
	p, err := a.inScope(r, operation)
	if err == nil && p != nil {
		err = a.bound(p, &a.rules[operation].Binding, s)
	}
	if err != nil {
		return a.withRemedy(r, operation, s.group, err)
	}
	return a.limitInstance(r, operation, s)
}

// inScope checks the scope of the request's principal. It returns the principal if that has a binding to check as well.
func (a *API) inScope(r *http.Request, operation string) (*auth.Principal, error) {
	p := auth.From(r.Context())
	if !p.Authenticated() && needsNoToken(r, r.URL.Path) {
		return nil, nil
	}
	p = p.For(a.rules[operation].Scopes...)
	if !a.mayCall(operation, p.Scope) {
		a.countRefusal(auth.RefusedScope)
		return nil, &forbiddenError{
			auth.RefusedScope,
			fmt.Sprintf("The token's scope is %s; this call needs %s.", p.Scope, scopeNames(a.rules[operation].Scopes)),
		}
	}
	if !p.Team().Bound() && len(p.Instances) == 0 {
		return nil, nil
	}
	return new(p), nil // a copy, so that only a bound principal is allocated
}

// bound reports what keeps a principal from a subject by its binding.
func (a *API) bound(p *auth.Principal, b *contract.Binding, s subject) error {
	about := b.Covers
	detail := ""
	switch {
	case about == contract.Nothing:
	case s.group == "" && p.Team().Bound() && !b.Narrows:
		detail = "The token is bound to the groups " + p.Team().String() +
			", and this call covers all. Name one of them, where the call takes a group."
	case s.group != "" && !p.Team().Has(s.group):
		other := s.group
		if b.Record != "" { // the caller has only an id, and must not learn the group's name
			other = "the group of this " + b.Record
		}
		detail = fmt.Sprintf("The token is bound to the groups %s, and not to %s.", p.Team(), other)
	case about == contract.Peers, about == contract.Instance && p.CoversInstance(s.instance),
		about == contract.Candidate && speaksForCandidate(p, s.instance):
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

// speaksForCandidate: who is elected adds to its id what tells its starts apart.
func speaksForCandidate(p *auth.Principal, identity string) bool {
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

// sees reports whether who opened a stream may still read it.
func (a *API) sees(r *http.Request) bool {
	if a.opts.Access == nil {
		return true
	}
	now, err := a.opts.Access.Authenticate(r)
	return err == nil && now.SameRights(auth.From(r.Context()))
}

// readerOf narrows the lists to the caller's groups.
func (a *API) readerOf(ctx context.Context) query.Source {
	return query.Narrow(a.reader, auth.TeamOf(ctx))
}
