package cluster

import (
	"errors"
	"html/template"
	"net/http"
	"strings"

	"github.com/coordsvc/coordsvc/internal/model/wire"
)

var (
	errNoLeader = errors.New("there is no leader")
	errTooMany  = errors.New("too many requests wait for a leader")
	errPaused   = errors.New("this replica was paused and discarded the request")
	errIsolated = errors.New("this replica is isolated from the store or the leader; another one may work")
	errStopping = errors.New("this replica is stopping")
	// errLost means that the connection broke, so the leader may have executed the request.
	errLost = errors.New("the leader was lost before it answered")
	// errBody means that the caller disconnected during the request's body, or sent a malformed one.
	errBody = errors.New("the body could not be read to its end")
)

// fail sends the error response for a request that no leader has handled.
func (s *forwarder) fail(w http.ResponseWriter, r *http.Request, err error) {
	if errors.Is(err, errBody) { // the same response as the leader would give
		wire.WriteProblem(w, http.StatusBadRequest, "urn:coordsvc:problem:malformed-json",
			"The body is not valid JSON", errBody.Error())
		return
	}
	if r.Context().Err() == nil {
		s.opts.OnForwarded(false)
		s.failures.Add(1)
		s.logFailures.Do(func() {
			s.opts.Logger.Warn("forwarding failed", "requests", s.failures.Swap(0), "method", r.Method,
				"path", r.URL.Path, "error", err)
		})
	}
	if errors.Is(err, errLost) {
		s.refuse(w, r, "The leader was lost before it answered. The request may or may not have been applied.")
		return
	}
	s.refuse(w, r, "Nothing was done: "+err.Error()+".")
}

func (s *forwarder) refuse(w http.ResponseWriter, r *http.Request, detail string) {
	refusal := UnavailableResponse{Detail: detail, BasePath: s.opts.BasePath}
	if s.opts.Causes != nil && acceptsHTML(r) {
		refusal.Causes = s.opts.Causes(r)
	}
	refusal.ServeHTTP(w, r)
}

func acceptsHTML(r *http.Request) bool { return strings.Contains(r.Header.Get("Accept"), "text/html") }

// UnavailableResponse is the 503 response for a request that the service cannot handle now. A browser gets a page that
// lists the Causes and reloads itself.
type UnavailableResponse struct {
	Detail, BasePath string
	Causes           []string
}

// ServeHTTP implements http.Handler.
func (f UnavailableResponse) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	h := w.Header()
	h.Set("Retry-After", "1")
	h.Set("Connection", "close") // so that a load balancer can send the next request to another replica
	h.Set("Cache-Control", "no-store")
	if !acceptsHTML(r) {
		wire.WriteProblem(w, http.StatusServiceUnavailable, "urn:coordsvc:problem:unavailable",
			"The service is unavailable", f.Detail)
		return
	}
	if reason, found := strings.CutPrefix(f.Detail, "Nothing was done: "); found && r.Method == http.MethodGet {
		f.Detail = "This page cannot be shown, because " + reason
	}
	h.Set("Content-Type", "text/html; charset=utf-8")
	h.Set("Content-Security-Policy", "default-src 'none'; style-src 'self'; img-src 'self'; frame-ancestors 'none'")
	h.Set("Refresh", "2")
	w.WriteHeader(http.StatusServiceUnavailable)
	_ = unavailablePage.Execute(w, f) // the caller may have gone
}

// unavailablePage is the HTML page for a 503. It links only to static files and the manual, which every replica serves
// without a leader.
//
//nolint:gochecknoglobals // constant
var unavailablePage = template.Must(template.New("").Parse(`<!doctype html>
<html lang="en">
<meta name="viewport" content="width=device-width">
<title>No answer at the moment · coordsvc</title>
<link rel="stylesheet" href="{{.BasePath}}/static/app.css">
<link rel="icon" href="{{.BasePath}}/static/icon.svg">
<main class="empty outage">
<h1>coordsvc cannot answer at the moment</h1>
<p>{{.Detail}}</p>
{{range .Causes}}<p class="banner" data-tone="warn">{{.}}</p>{{end}}
<p>Workers keep running, and the outage does not mark them stale. This page reloads by itself.</p>
<p><a class="button" href="{{.BasePath}}/docs/runbooks.md#coordsvcnoleader">What to do</a></p>
</main>
</html>
`))
