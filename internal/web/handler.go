package web

import (
	"bytes"
	"compress/gzip"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"log/slog"
	"net/http"
	"strconv"
	"strings"

	"github.com/a-h/templ"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/web/views"
)

// contentSecurityPolicy allows this server's own files; nothing inline, nothing from elsewhere, no framing.
const contentSecurityPolicy = "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self' data:; " +
	"connect-src 'self'; form-action 'self'; base-uri 'none'; frame-ancestors 'none'"

// headerNow carries the server's clock, in milliseconds since 1970: a countdown must not follow a
// browser's wrong clock.
const headerNow = "X-Server-Now"

// handler answers every request of the dashboard.
func (s *site) handler() http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		s.secure(w.Header())
		p := r.URL.EscapedPath()
		if rest, ok := strings.CutPrefix(p, s.BasePath); ok && s.BasePath != "" && (rest == "" || rest[0] == '/') {
			p = rest
		}
		r, admitted := s.admit(w, r, p)
		if !admitted {
			return
		}
		action, acts := strings.CutPrefix(p, actionsPrefix)
		switch {
		case p == loginPath:
			s.login(w, r)
		case p == logoutPath:
			s.logout(w, r)
		case r.Method != http.MethodGet && r.Method != http.MethodHead && (!acts || r.Method != http.MethodPost):
			w.Header().Set("Allow", allowed(acts))
			s.fail(w, r, http.StatusMethodNotAllowed, "This page can only be read",
				"The method "+r.Method+" is not known here.")
		case acts:
			s.act(w, r, action)
		default:
			s.route(w, r, p)
		}
	})
}

func allowed(acts bool) string {
	if acts {
		return "GET, HEAD, POST"
	}
	return "GET, HEAD"
}

func (s *site) secure(h http.Header) {
	h.Set("Content-Security-Policy", contentSecurityPolicy)
	h.Set("X-Content-Type-Options", "nosniff")
	h.Set("Referrer-Policy", "same-origin")
	h.Set("Cross-Origin-Opener-Policy", "same-origin")
}

// render sends a component with an ETag over its bytes, or 304 when the reader has them.
func (s *site) render(w http.ResponseWriter, r *http.Request, status int, c templ.Component) {
	p := draw(r.Context(), c)
	if p.err != nil {
		s.undrawn(w, r, p.err)
		return
	}
	s.send(w, r, status, p)
}

func draw(ctx context.Context, c templ.Component) picture {
	var b bytes.Buffer
	if err := c.Render(ctx, &b); err != nil {
		return picture{err: err}
	}
	sum := sha256.Sum256(b.Bytes())
	return picture{body: b.Bytes(), tag: hex.EncodeToString(sum[:16])}
}

func (s *site) undrawn(w http.ResponseWriter, r *http.Request, err error) {
	if !errors.Is(err, context.Canceled) {
		s.Logger.Error("rendering failed", slog.String("path", r.URL.Path), slog.Any("error", err))
	}
	http.Error(w, "rendering failed", http.StatusInternalServerError)
}

// renderShared sends a fragment that many readers may want at once.
func (s *site) renderShared(w http.ResponseWriter, r *http.Request, v view, compose compose) {
	p := s.sharing.get(r.Context(), s.shareKey(r), func(ctx context.Context) picture {
		c, err := compose(r, v)
		if err != nil {
			return picture{err: err}
		}
		return draw(ctx, c)
	})
	switch {
	case p.err == nil:
		s.send(w, r, http.StatusOK, p)
	case r.Context().Err() == nil:
		s.failWith(w, r, p.err)
	}
}

// renderOnce sends what nothing may keep.
func (s *site) renderOnce(w http.ResponseWriter, r *http.Request, status int, c templ.Component) {
	p := draw(r.Context(), c)
	if p.err != nil {
		s.undrawn(w, r, p.err)
		return
	}
	h := w.Header()
	h.Set("Content-Type", "text/html; charset=utf-8")
	h.Set("Cache-Control", "no-store")
	h.Set(headerNow, strconv.FormatInt(s.Now().UnixMilli(), 10))
	h.Set("Content-Length", strconv.Itoa(len(p.body)))
	w.WriteHeader(status)
	// A reader that went away is no news.
	_, _ = w.Write(p.body)
}

// send compresses whole pages only: parts are fetched every second by every reader, and are small.
func (s *site) send(w http.ResponseWriter, r *http.Request, status int, p picture) {
	body, tag := p.body, p.tag
	zip := !r.URL.Query().Has(paramPart) && acceptsGzip(r.Header.Get("Accept-Encoding"))
	if zip {
		tag += "-gzip"
	}
	tag = `"` + tag + `"`
	h := w.Header()
	h.Set("ETag", tag)
	h.Set("Cache-Control", "private, no-cache")
	h.Set("Vary", "Accept-Encoding, Cookie")
	h.Set(headerNow, strconv.FormatInt(s.Now().UnixMilli(), 10))
	if status == http.StatusOK && matches(r.Header.Get("If-None-Match"), tag) {
		w.WriteHeader(http.StatusNotModified)
		return
	}
	h.Set("Content-Type", "text/html; charset=utf-8")
	if zip {
		if zipped, err := compress(body, gzip.BestSpeed); err == nil {
			h.Set("Content-Encoding", "gzip")
			body = zipped
		}
	}
	h.Set("Content-Length", strconv.Itoa(len(body)))
	w.WriteHeader(status)
	if r.Method != http.MethodHead {
		// A reader that went away is no news.
		_, _ = w.Write(body)
	}
}

// fail renders an error page, or a problem (RFC 9457) for a client that does not read HTML.
func (s *site) fail(w http.ResponseWriter, r *http.Request, status int, title, text string) {
	// htmx accepts */*, and shows the answer in place of the page.
	if !readsHTML(r) && (r.Header.Get("Hx-Request") == "" || partName(r) != "") {
		s.problem(w, r, status, title, text)
		return
	}
	v := view{route: "/"}
	page := s.page(r, v, s.Service.Glance(v.group), title+" · coordsvc")
	page.RefreshOn = false
	for i := range page.Nav {
		page.Nav[i].Current = false
	}
	s.render(w, r, status, views.FailurePage(views.Failure{Page: page, Status: status, Title: title, Text: text}))
}

// failWith maps an error of the service to its page.
func (s *site) failWith(w http.ResponseWriter, r *http.Request, err error) {
	var invalid *model.InvalidError
	var gone *missingError
	var no *refusal
	switch {
	case errors.As(err, &no):
		s.fail(w, r, no.status, no.title, no.text)
	case errors.As(err, &invalid):
		s.fail(w, r, http.StatusBadRequest, "This address asks for something that cannot be", invalid.Error())
	case errors.As(err, &gone):
		s.fail(w, r, http.StatusNotFound, gone.title, gone.text)
	case errors.Is(err, model.ErrUnavailable):
		w.Header().Set("Retry-After", "5")
		s.fail(w, r, http.StatusServiceUnavailable, "This cannot be read now",
			"The store that it is in is away. The page comes back by itself; nothing needs a restart.")
	default:
		s.Logger.Error("page failed", slog.String("path", r.URL.Path), slog.Any("error", err))
		s.fail(w, r, http.StatusInternalServerError, "This page could not be made", "The service's log says why.")
	}
}

// missingError is about something that is not there, in words for its page.
type missingError struct{ title, text string }

func (e *missingError) Error() string { return e.title }

// missing puts words in the place of a bare not-found; other errors stay as they are.
func missing(err error, title, text string) error {
	if errors.Is(err, model.ErrNotFound) {
		return &missingError{title, text}
	}
	return err
}

func readsHTML(r *http.Request) bool { return strings.Contains(r.Header.Get("Accept"), "text/html") }

func (s *site) problem(w http.ResponseWriter, r *http.Request, status int, title, text string) {
	body, err := json.Marshal(struct {
		Type   string `json:"type"`
		Title  string `json:"title"`
		Status int    `json:"status"`
		Detail string `json:"detail"`
	}{"about:blank", title, status, text})
	if err != nil {
		s.Logger.Error("problem failed", slog.String("path", r.URL.Path), slog.Any("error", err))
		http.Error(w, title, status)
		return
	}
	h := w.Header()
	h.Set("Content-Type", "application/problem+json")
	h.Set("Cache-Control", "no-store")
	h.Set("Content-Length", strconv.Itoa(len(body)))
	w.WriteHeader(status)
	if r.Method != http.MethodHead {
		// A reader that went away is no news.
		_, _ = w.Write(body)
	}
}
