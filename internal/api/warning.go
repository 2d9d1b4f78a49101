package api

import (
	"context"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"github.com/coordsvc/coordsvc/internal/auth"
	"github.com/coordsvc/coordsvc/internal/model"
)

// maxWarnings limits the Warning headers of a response, so that they fit the buffers of proxies.
const maxWarnings = 5

// addWarning adds a Warning header to a request that was accepted, but may not do what its sender meant. The format is
// that of RFC 7234, section 5.5, which Kubernetes uses too.
func addWarning(response http.Header, text string) {
	if len(response["Warning"]) >= maxWarnings {
		return
	}
	ascii := strings.Map(func(r rune) rune {
		if r < ' ' || r > '~' {
			return '?'
		}
		return r
	}, text)
	if warning := "299 - " + strconv.Quote(ascii); !slices.Contains(response["Warning"], warning) {
		response.Add("Warning", warning)
	}
}

func addWarnings(response http.Header, texts []string) {
	for _, text := range texts {
		addWarning(response, text)
	}
}

type typosKey struct{}

// withTypos stores the warnings about a body's keys in the request's context, for its handler.
func withTypos(r *http.Request, typos []string) *http.Request {
	if typos == nil {
		return r
	}
	return r.WithContext(context.WithValue(r.Context(), typosKey{}, typos))
}

func typosOf(ctx context.Context) []string {
	typos, _ := ctx.Value(typosKey{}).([]string)
	return typos
}

type responseHeaderKey struct{}

// warn is addWarning for a handler of the generated server, which has only a context.
func warn(ctx context.Context, text string) {
	if response, found := ctx.Value(responseHeaderKey{}).(http.Header); found {
		addWarning(response, text)
	}
}

// warnOfStoreFault warns that a response may be outdated. Without its store, the service still answers reads, but a
// worker that has crashed since stays healthy. The error names addresses, so only a token for all groups sees it.
func (a *API) warnOfStoreFault(response http.Header, caller auth.Principal) {
	const warning = "this may be out of date, because coordsvc cannot store changes"
	switch reason, _ := a.service.StoreFault(); {
	case reason == "", !caller.Scope.Valid():
	case caller.Team().Restricted():
		addWarning(response, warning)
	default:
		addWarning(response, warning+": "+model.TruncateDetail(strings.Join(strings.Fields(reason), " ")))
	}
}
