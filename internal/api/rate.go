package api

import (
	"net/http"
	"slices"
	"strings"

	"github.com/coordsvc/coordsvc/internal/api/contract"
	"github.com/coordsvc/coordsvc/internal/auth"
	"github.com/coordsvc/coordsvc/internal/auth/ratelimit"
	"github.com/coordsvc/coordsvc/internal/model"
)

// isLimitedPerWorker reports whether a call is rate limited for each worker rather than for each caller. Such a call is
// counted after its body has named the worker, and all others before their bodies are read.
func isLimitedPerWorker(call *contract.Call) bool {
	return call != nil && call.Method != http.MethodGet && slices.Contains(call.Scopes, auth.Worker)
}

// routesLimitedPerWorker returns the methods and routes of the calls that are rate limited for each worker.
func routesLimitedPerWorker(calls map[string]*contract.Call) map[string]bool {
	all := map[string]bool{}
	for _, call := range calls {
		all[call.Method+echoRoute(call.Path)] = isLimitedPerWorker(call)
	}
	return all
}

func echoRoute(path string) string { return strings.NewReplacer("{", ":", "}", "").Replace(path) }

func (a *API) limitCaller(r *http.Request, route string) error {
	if a.limitedPerWorker[r.Method+route] || needsNoToken(r, route) {
		return nil
	}
	if limited := a.opts.Limiter.Request(r); limited != nil {
		return limited
	}
	return nil
}

// limitFailedCall counts a worker's invalid call against the caller's rate limit, because it may name no instance to
// count it against. A conflict, such as a claim that another peer holds, is a normal response and does not count.
func (a *API) limitFailedCall(r *http.Request, route string, refusal error) error {
	if !a.limitedPerWorker[r.Method+route] {
		return refusal
	}
	status := a.responseFor(refusal).problem.Status
	if status == http.StatusConflict || status >= http.StatusTooManyRequests {
		return refusal
	}
	if limited := a.opts.Limiter.Request(r); limited != nil {
		return limited
	}
	return refusal
}

func (a *API) limitInstance(r *http.Request, caller *auth.Principal, operation string, s subject) error {
	call := ratelimit.Instance{
		Operation: operation, Group: s.group, ID: s.instance, Election: s.election, Held: operation == opHeld,
	}
	known := func() bool { return a.isKnown(s) }
	if limited := a.opts.Limiter.Worker(r, caller, call, known); limited != nil {
		return limited
	}
	return nil
}

// isKnown reports whether an instance is a peer, or leads its election.
func (a *API) isKnown(s subject) bool {
	if s.election == "" {
		return a.reader.HasPeer(model.PeerKey{Group: s.group, InstanceID: s.instance})
	}
	e, err := a.reader.Election(model.ElectionKey{Group: s.group, Name: s.election})
	return err == nil && e.Leader == s.instance
}
