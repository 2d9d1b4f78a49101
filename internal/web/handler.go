package web

import (
	"bytes"
	"compress/gzip"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"log/slog"
	"net/http"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/a-h/templ"
	"github.com/klauspost/compress/gzhttp/writer/gzkp"

	"github.com/coordsvc/coordsvc/internal/auth"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/model/wire"
	"github.com/coordsvc/coordsvc/internal/web/views"
)

// contentSecurityPolicy allows only this server's own files. It forbids inline code and framing.
const contentSecurityPolicy = "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self' data:; " +
	"connect-src 'self'; form-action 'self'; base-uri 'none'; frame-ancestors 'none'"

// headerNow has the server's time in Unix milliseconds, so that countdowns do not depend on the browser's clock.
const headerNow = "X-Server-Now"

// handler returns the handler for all requests of the dashboard.
func (s *site) handler() http.Handler {
	loginHandlers := s.loginHandlers()
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		s.setSecurityHeaders(w.Header())
		p := r.URL.EscapedPath()
		if rest, ok := strings.CutPrefix(p, s.BasePath); ok && s.BasePath != "" && (rest == "" || rest[0] == '/') {
			p = rest
		}
		if wire.IsManual(p) && (r.Method == http.MethodGet || r.Method == http.MethodHead) {
			s.showManual(w, r, strings.TrimPrefix(p, "/"))
			return
		}
		r, admitted := s.authenticate(w, r, p)
		if !admitted {
			return
		}
		action, acts := strings.CutPrefix(p, actionsPrefix)
		switch {
		case loginHandlers[p] != nil:
			loginHandlers[p](w, r)
		case r.Method != http.MethodGet && r.Method != http.MethodHead && (!acts || r.Method != http.MethodPost):
			w.Header().Set("Allow", pick(acts, "GET, HEAD, POST", "GET, HEAD"))
			s.fail(w, r, http.StatusMethodNotAllowed, "This page can only be read",
				"The method "+r.Method+" is not known here.")
		case acts:
			s.handleAction(w, r, action)
		default:
			s.dispatch(w, r, p)
		}
	})
}

func (s *site) setSecurityHeaders(h http.Header) {
	h.Set("Content-Security-Policy", contentSecurityPolicy)
	h.Set("X-Content-Type-Options", "nosniff")
	h.Set("Referrer-Policy", "same-origin")
	h.Set("Cross-Origin-Opener-Policy", "same-origin")
}

func (s *site) render(w http.ResponseWriter, r *http.Request, status int, c templ.Component) {
	s.send(w, r, status, draw(r.Context(), c))
}

func draw(ctx context.Context, c templ.Component) renderedPage {
	var b bytes.Buffer
	if err := c.Render(ctx, &b); err != nil {
		return renderedPage{err: err}
	}
	return newRenderedPage(b.Bytes())
}

// renderedPage is a rendered page or a static file with its ETag, or the error of its rendering.
type renderedPage struct {
	body []byte
	// zipped returns the body in gzip, which is compressed once for all clients.
	zipped func() []byte
	tag    string
	err    error
}

func newRenderedPage(body []byte) renderedPage {
	sum := sha256.Sum256(body)
	return renderedPage{body: body, tag: hex.EncodeToString(sum[:8]), zipped: sync.OnceValue(func() []byte {
		var b bytes.Buffer
		z := gzkp.NewWriter(&b, gzip.DefaultCompression) // from a pool
		_, _ = z.Write(body)                             // a buffer cannot fail
		_ = z.Close()
		return b.Bytes()
	})}
}

// renderOnce sends a page that may hold a secret. It is neither cached nor compressed.
func (s *site) renderOnce(w http.ResponseWriter, r *http.Request, status int, c templ.Component) {
	w.Header().Set("Cache-Control", "no-store")
	w.Header().Set(headerNow, strconv.FormatInt(s.Now().UnixMilli(), 10))
	templ.Handler(c, templ.WithStatus(status)).ServeHTTP(w, r)
}

func (s *site) send(w http.ResponseWriter, r *http.Request, status int, p renderedPage) {
	if p.err != nil {
		if r.Context().Err() == nil {
			s.Logger.Error("rendering failed", slog.String("path", r.URL.Path), slog.Any("error", p.err))
		}
		http.Error(w, "rendering failed", http.StatusInternalServerError)
		return
	}
	h := w.Header()
	h.Set("Content-Type", "text/html; charset=utf-8")
	h.Set("Cache-Control", "private, no-cache")
	h.Set("Vary", "Cookie")
	h.Set(headerNow, strconv.FormatInt(s.Now().UnixMilli(), 10))
	p.serve(w, r, status)
}

// acceptsGzip matches an Accept-Encoding that allows gzip, so it does not match gzip;q=0.
var acceptsGzip = regexp.MustCompile(`\bgzip\s*(,|$|;\s*q=[0.]*[1-9])`)

// serve sends the body, or 304 if the client has it already.
func (p renderedPage) serve(w http.ResponseWriter, r *http.Request, status int) {
	body := p.body
	w.Header().Add("Vary", "Accept-Encoding")
	if acceptsGzip.MatchString(r.Header.Get("Accept-Encoding")) {
		w.Header().Set("Content-Encoding", "gzip")
		body = p.zipped()
	}
	w.Header().Set("Content-Length", strconv.Itoa(len(body)))
	if status != http.StatusOK {
		w.WriteHeader(status)
		_, _ = w.Write(body)
		return
	}
	w.Header().Set("ETag", `W/"`+p.tag+`"`) // a weak ETag, because it is the same for gzip and plain
	http.ServeContent(w, r, "", time.Time{}, bytes.NewReader(body))
}

// fail renders an error page, or problem+json (RFC 9457) for a client that does not accept HTML.
func (s *site) fail(w http.ResponseWriter, r *http.Request, status int, title, text string) {
	// htmx sends Accept: */*, but needs HTML, because it swaps the response into the page.
	if !acceptsHTML(r) && r.Header.Get("Hx-Request") == "" {
		wire.WriteProblem(w, status, "about:blank", title, text)
		return
	}
	if !auth.From(r.Context()).Scope.Allows(auth.Viewer) { // the usual layout would reveal the service's state
		page := views.Page{Title: title + " · coordsvc", Theme: theme(r), Base: s.BasePath, Asset: s.assets.url}
		s.render(w, r, status, views.PublicFailure(page, title, text))
		return
	}
	p := s.screen(r, view{route: "/failure"})
	p.title = title
	p.noLiveUpdates = true
	// A missing record or an unavailable service may come back, so the error page keeps refreshing.
	if path := strings.TrimPrefix(r.URL.EscapedPath(), s.BasePath); r.Method == http.MethodGet &&
		(status == http.StatusNotFound || status >= http.StatusInternalServerError) &&
		!strings.HasPrefix(path, actionsPrefix) && localPath(path) == path {
		v, _ := parseView(path, r.URL.Query()) // parseView returns the valid parameters despite an error
		p.setView(v)
		p.noLiveUpdates = false
		p.id = pick(strings.Count(path, "/") > 1, path, "")
	}
	s.render(w, r, status, p.layout(block("empty", views.Detail("failure", textf("{}", title), block("text", text),
		block("text", p.linkTo(p.at("/"), "Go to the overview"))))))
}

// failWith renders the error page for an error of the service.
func (s *site) failWith(w http.ResponseWriter, r *http.Request, err error) {
	var invalid *model.InvalidError
	var no *pageError
	switch {
	case errors.As(err, &no):
		s.fail(w, r, no.status, no.title, no.text)
	case errors.As(err, &invalid):
		s.fail(w, r, http.StatusBadRequest, "This address is invalid", invalid.Error())
	case errors.Is(err, model.ErrUnavailable):
		w.Header().Set("Retry-After", "5")
		s.fail(w, r, http.StatusServiceUnavailable, "This cannot be read now",
			"The store is unavailable. The page reloads by itself.")
	default:
		s.Logger.Error("page failed", slog.String("path", r.URL.Path), slog.Any("error", err))
		s.fail(w, r, http.StatusInternalServerError, "This page failed", "The service's log has the cause.")
	}
}

func acceptsHTML(r *http.Request) bool { return strings.Contains(r.Header.Get("Accept"), "text/html") }
