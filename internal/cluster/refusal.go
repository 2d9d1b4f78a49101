package cluster

import (
	"errors"
	"fmt"
	"html"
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
	// errLost: the leader may have executed the request.
	errLost = errors.New("the leader was lost before it answered")
	// errBody: the caller broke off, or framed the body wrongly.
	errBody = errors.New("the body could not be read to its end")
)

// fail answers where no leader did.
func (s *forwarder) fail(w http.ResponseWriter, r *http.Request, err error) {
	if errors.Is(err, errBody) { // as the leader would say it
		wire.WriteProblem(w, http.StatusBadRequest, "urn:coordsvc:problem:malformed-json",
			"The body is not valid JSON", errBody.Error())
		return
	}
	if r.Context().Err() == nil {
		s.opts.Forwarded(false)
		s.failures.Add(1)
		s.logFailures.Do(func() {
			s.opts.Logger.Warn("forwarding failed", "requests", s.failures.Swap(0), "method", r.Method,
				"path", r.URL.Path, "error", err)
		})
	}
	if errors.Is(err, errLost) {
		Refuse(w, r, "The leader was lost before it answered. The request may or may not have been applied.")
		return
	}
	Refuse(w, r, "Nothing was done: "+err.Error()+".")
}

// Refuse answers that the service cannot help now. A page asks again by itself.
func Refuse(w http.ResponseWriter, r *http.Request, detail string) {
	h := w.Header()
	h.Set("Retry-After", "1")
	h.Set("Connection", "close") // a balancer of connections may lead the next one to another replica
	h.Set("Cache-Control", "no-store")
	if strings.Contains(r.Header.Get("Accept"), "text/html") {
		h.Set("Content-Type", "text/html; charset=utf-8")
		h.Set("Content-Security-Policy", "default-src 'none'; frame-ancestors 'none'")
		h.Set("Refresh", "2")
		w.WriteHeader(http.StatusServiceUnavailable)
		_, _ = fmt.Fprintf(w, refusalPage, html.EscapeString(detail))
		return
	}
	wire.WriteProblem(w, http.StatusServiceUnavailable, "urn:coordsvc:problem:unavailable",
		"The service is unavailable", detail)
}

const refusalPage = `<!doctype html>
<html lang="en">
<meta name="viewport" content="width=device-width">
<meta name="color-scheme" content="light dark">
<title>No answer at the moment · coordsvc</title>
<h1>No answer at the moment</h1>
<p>%s</p>
<p>This page reloads by itself. Workers keep running, and the outage does not mark them stale.</p>
</html>
`
