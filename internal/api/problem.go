package api

import (
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/labstack/echo/v4"

	"github.com/coordsvc/coordsvc/internal/api/apigen"
	"github.com/coordsvc/coordsvc/internal/auth"
	"github.com/coordsvc/coordsvc/internal/auth/ratelimit"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/model/wire"
)

const problemType = "urn:coordsvc:problem:"

// errorResponse is an error response: a problem document, and the values for its headers.
type errorResponse struct {
	problem    apigen.Problem
	retryAfter time.Duration
	allow      string
	// challenge is the WWW-Authenticate of a 401 (RFC 9110, section 11.6.1).
	challenge string
}

// newErrorResponse returns the response for one of ProblemTypes, by its name.
func newErrorResponse(slug, detail string) errorResponse {
	types := ProblemTypes()
	t := &types[slices.IndexFunc(types, func(t ProblemType) bool { return t.Name == slug })]
	a := errorResponse{problem: apigen.Problem{Type: problemType + slug, Title: t.Title, Status: t.Status}}
	if detail != "" {
		a.problem.Detail = &detail
	}
	return a
}

func (a errorResponse) withErrors(fields []model.FieldError) errorResponse {
	if len(fields) > 0 {
		a.problem.Errors = new(mapSlice(fields, func(f model.FieldError) apigen.FieldError {
			return apigen.FieldError{Pointer: f.Pointer, Detail: f.Detail}
		}))
	}
	return a
}

// responseFor returns the response for an error.
func (a *API) responseFor(err error) errorResponse {
	var (
		body    *wire.Error
		media   *mediaError
		large   *http.MaxBytesError
		handled *echo.HTTPError
		no      *forbiddenError
		limited *ratelimit.Error
	)
	switch {
	case errors.Is(err, errUnauthenticated):
		out := newErrorResponse("unauthenticated",
			"Send a token that is in the service's token file and has not expired: Authorization: Bearer coordsvc_… (`coordsvc token new` makes one).")
		if !errors.Is(err, auth.ErrRefused) {
			out.problem.Detail = new(err.Error())
		}
		out.challenge = `Bearer realm="coordsvc"`
		return out
	case errors.As(err, &limited):
		out := newErrorResponse("limit-reached", limited.Detail)
		out.retryAfter = limited.Wait
		return out
	case errors.As(err, &no):
		return newErrorResponse("forbidden", no.detail)
	case errors.As(err, &body) && body.Malformed:
		return newErrorResponse("malformed-json", body.Fields[0].Detail).withErrors(body.Fields)
	case errors.As(err, &body):
		return newErrorResponse("wrong-type", fieldsText(body.Fields)).withErrors(body.Fields)
	case errors.As(err, &media):
		return newErrorResponse("unsupported-media-type", media.detail)
	case errors.As(err, &large):
		return newErrorResponse("too-large", fmt.Sprintf("The limit is %d bytes.", large.Limit))
	case errors.As(err, &handled):
		return responseForRouterError(handled)
	}
	for i := range a.errorMappings {
		if errors.Is(err, a.errorMappings[i].is) {
			return a.errorMappings[i].errorResponse(err)
		}
	}
	return newErrorResponse("internal", "The cause is in the service's log.")
}

func (k *errorMapping) errorResponse(err error) errorResponse {
	detail := k.detail
	if detail == "" {
		detail = err.Error()
	}
	out := newErrorResponse(k.slug, detail)
	out.retryAfter = k.retryAfter
	if wrong, ok := errors.AsType[*model.InvalidError](err); ok {
		out = newErrorResponse(k.slug, fieldsText(wrong.Fields)).withErrors(wrong.Fields)
	}
	if refused, ok := errors.AsType[*model.ClaimRefusedError](err); ok {
		if refused.Holder != "" {
			out.problem.Holder = &refused.Holder
		}
		out.retryAfter = max(out.retryAfter, refused.RetryAfter)
	}
	if lost, ok := errors.AsType[*model.NotHolderError](err); ok {
		out.problem.Holder = orNull(lost.Holder())
	}
	return out
}

// fieldsText joins the errors of all invalid fields into one line.
func fieldsText(fields []model.FieldError) string {
	parts := make([]string, len(fields))
	for i, f := range fields {
		parts[i] = strings.TrimSpace(f.Pointer + " " + f.Detail)
	}
	return strings.Join(parts, "; ")
}

// responseForRouterError returns the response for an error from Echo or the generated code: an unknown route or method,
// or a malformed parameter.
func responseForRouterError(err *echo.HTTPError) errorResponse {
	switch err.Code {
	case http.StatusNotFound:
		return newErrorResponse("no-such-path", "/docs lists all paths.")
	case http.StatusMethodNotAllowed:
		return newErrorResponse("method-not-allowed", "The Allow header lists the allowed methods.")
	case http.StatusBadRequest:
		name := badParameter(fmt.Sprint(err.Message))
		if name == "" {
			return newErrorResponse("bad-parameter", "/docs describes the path's parameters and body.")
		}
		const detail = "is invalid or repeated; /docs describes its values"
		return newErrorResponse("bad-parameter", name+" "+detail).
			withErrors([]model.FieldError{{Pointer: "/" + name, Detail: detail}})
	}
	return newErrorResponse("internal", "The cause is in the service's log.")
}

// badParameter finds the parameter's name in the generated wrapper's message.
func badParameter(message string) string {
	for _, prefix := range []string{"Invalid format for parameter ", "Expected one value for "} {
		if rest, ok := strings.CutPrefix(message, prefix); ok {
			return rest[:strings.IndexAny(rest+":", ":,")]
		}
	}
	return ""
}

// write sends the problem.
func (a errorResponse) write(w http.ResponseWriter) error {
	body, err := json.Marshal(a.problem)
	if err != nil {
		return fmt.Errorf("encode a problem: %w", err)
	}
	h := w.Header()
	h.Set("Content-Type", "application/problem+json")
	if a.retryAfter > 0 {
		h.Set("Retry-After", strconv.Itoa(int(math.Ceil(a.retryAfter.Seconds()))))
	}
	if a.allow != "" {
		h.Set("Allow", a.allow)
	}
	if a.challenge != "" {
		h.Set("WWW-Authenticate", a.challenge)
	}
	w.WriteHeader(a.problem.Status)
	if _, err := w.Write(body); err != nil {
		return fmt.Errorf("write a problem: %w", err)
	}
	return nil
}
