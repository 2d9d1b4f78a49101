package client

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/coordsvc/coordsvc/client/rest"
)

const problemPrefix = "urn:coordsvc:problem:"

// RefusedError is an error response. If its Type is empty, it came from something other than coordsvc, such as a proxy.
// The worker treats that as an outage.
type RefusedError struct {
	// Status is the HTTP status code. Type is the problem type from the API contract, which begins with
	// urn:coordsvc:problem:, or "" if the response has none.
	Status       int
	Type, Detail string
	// Holder names the conflicting peer or identity of a 409.
	Holder string
	// RetryAfter is how long the service asked the client to wait before it retries, or 0.
	RetryAfter time.Duration
}

func (r *RefusedError) Error() string {
	if r.Type == "" {
		return fmt.Sprintf("the answer %d %s is not from coordsvc; check the URL and the proxy", r.Status, r.Detail)
	}
	return fmt.Sprintf("coordsvc answered %d %s: %s", r.Status, r.Type, r.Detail)
}

// refusalOf returns the error if the service itself has rejected a request. It returns nil for an outage, because
// another replica, or the same one later, may still accept the request.
func refusalOf(err error) *RefusedError {
	r, is := errors.AsType[*RefusedError](err)
	if !is || r.Type == "" || r.Status >= 500 || r.Status == http.StatusTooManyRequests ||
		r.Status == http.StatusRequestTimeout {
		return nil
	}
	return r
}

// retryAfter returns how long the service asked the client to wait, or 0 if it did not.
func retryAfter(err error) time.Duration {
	if refused, is := errors.AsType[*RefusedError](err); is {
		return refused.RetryAfter
	}
	return 0
}

// readResponse decodes a response. A proxy's error page may have any status, so a response counts as a success only if
// its body looks like one from coordsvc.
func readResponse[T any](resp *http.Response, text []byte) (*T, error) {
	if resp.StatusCode >= 300 {
		return nil, readProblem(resp, text)
	}
	response := new(T)
	if json.Unmarshal(text, response) != nil || !hasRequiredField(response) {
		return nil, &RefusedError{Status: resp.StatusCode, Detail: http.StatusText(resp.StatusCode)}
	}
	return response, nil
}

// hasRequiredField reports whether a response has a field that coordsvc always sends.
func hasRequiredField(response any) bool {
	switch a := response.(type) {
	case *rest.HeartbeatReply:
		return a.HeartbeatTimeoutSeconds > 0
	case *rest.Liveness:
		return a.Status != ""
	case *rest.ResultsReply:
		return a.Saved != nil
	case *rest.ShutdownReply:
		return a.Outcome != ""
	case *rest.ReplacementReply:
		return a.Outcome == "start" || a.Detail != nil
	case *rest.ElectionAttempt:
		return a.Epoch > 0
	case *rest.Election:
		return a.State != ""
	case *rest.Claim:
		return a.ID != ""
	case *rest.Assignment:
		return a.State != ""
	case *rest.ClaimList:
		return a.Items != nil
	case *rest.MemberList:
		return a.Items != nil
	case *rest.Owners:
		return a.Owners != nil
	case *editResponse:
		return a.Added != nil
	case *rest.OrphanList:
		return a.Items != nil
	}
	return false
}

func readProblem(resp *http.Response, text []byte) *RefusedError {
	refused := &RefusedError{Status: resp.StatusCode, Detail: http.StatusText(resp.StatusCode)}
	var problem rest.Problem
	if json.Unmarshal(text, &problem) == nil && strings.HasPrefix(problem.Type, problemPrefix) {
		refused.Type = problem.Type
		refused.Detail = problem.Title
		if problem.Detail != nil {
			refused.Detail = *problem.Detail
		}
		if problem.Holder != nil {
			refused.Holder = *problem.Holder
		}
	}
	if seconds, err := strconv.Atoi(resp.Header.Get("Retry-After")); err == nil && seconds > 0 {
		refused.RetryAfter = time.Duration(seconds) * time.Second
	}
	return refused
}
