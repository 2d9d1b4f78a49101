package api

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"net/url"
	"runtime/debug"
	"strings"

	"github.com/labstack/echo/v4"
	"go.opentelemetry.io/otel/trace"

	"github.com/coordsvc/coordsvc/internal/api/apigen"
	"github.com/coordsvc/coordsvc/internal/api/contract"
	"github.com/coordsvc/coordsvc/internal/auth"
	"github.com/coordsvc/coordsvc/internal/cluster"
	"github.com/coordsvc/coordsvc/internal/coordinator"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/model/wire"
	"github.com/coordsvc/coordsvc/internal/query"
)

// contentPolicy is the Content-Security-Policy. It allows only this service's own files, and no inline script or style.
const contentPolicy = "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self' data:; " +
	"connect-src 'self'; form-action 'self'; base-uri 'none'; frame-ancestors 'none'"

// API serves the HTTP API.
type API struct {
	opts             Options
	service          *coordinator.Coordinator
	reader           *query.Reader
	log              *slog.Logger
	errorMappings    []errorMapping
	rules            map[string]*contract.Call
	limitedPerWorker map[string]bool
	queryNames       map[string]bool
	bodies           *bodyReader
	streams          *streamTracker
	polls            *streamTracker
	router           *echo.Echo
	origins          *http.CrossOriginProtection
	jsonType         []string
	dates            dateCache
	spec             []byte
}

// New returns an API with all its routes.
func New(opts Options) *API {
	opts = opts.withDefaults()
	a := &API{
		opts: opts, service: opts.Service, reader: opts.Service.Reader(),
		log:           opts.Logger.With("component", "api"),
		errorMappings: errorMappings(),
		rules:         opts.Calls,
		jsonType:      []string{"application/json"},
		bodies:        newBodyReader(opts.MaxBody, opts.MaxBatchBody),
		streams:       newStreamTracker(opts.MaxStreams, errTooManyStreams, opts.Term),
		polls:         newStreamTracker(opts.MaxPolls, errTooManyPolls, opts.Term),
		origins:       http.NewCrossOriginProtection(),
		spec:          servedSpec(opts.Spec.Text, opts.BasePath),
	}
	a.limitedPerWorker = routesLimitedPerWorker(opts.Calls)
	a.queryNames = queryNames(opts.Spec)
	a.bodies.knownNames = knownNamesByRoute(opts.Calls)
	a.bodies.recordInvalid = a.recordInvalidMessage
	a.router = a.newRouter()
	return a
}

func (a *API) newRouter() *echo.Echo {
	e := echo.New()
	e.HideBanner = true
	e.HidePort = true
	e.Binder = a.bodies
	e.HTTPErrorHandler = a.handleError
	apigen.RegisterHandlers(e, &routes{
		ServerInterface: apigen.NewStrictHandler(
			&handlers{API: a},
			[]apigen.StrictMiddlewareFunc{a.applyContract},
		),
		api: a,
	})
	return e
}

// Routes returns the method and the Echo path of each route.
func (a *API) Routes() []*echo.Route { return a.router.Routes() }

// Polls returns the number of long polls that are waiting.
func (a *API) Polls() int {
	open, _ := a.polls.counts()
	return open
}

// Streams returns how many event streams are open, and how many were closed so far because their client did not read.
func (a *API) Streams() (open int, cut uint64) { return a.streams.counts() }

// ServeHTTP implements http.Handler.
func (a *API) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	rec := recorder{ResponseWriter: w}
	if a.opts.Observe != nil {
		start := a.opts.Now()
		defer func() { a.opts.Observe(r.Method, rec.route, rec.status, a.opts.Now().Sub(start)) }()
	}
	if a.shouldTrace(r) {
		var span trace.Span
		r, span = a.startSpan(r)
		defer endSpan(span, r.Method, &rec)
	}
	defer a.recoverPanic(&rec, r)
	a.serve(&rec, r)
}

// serve handles the request, and records the matched route in w for metrics and tracing.
func (a *API) serve(w *recorder, r *http.Request) {
	path, ok := strings.CutPrefix(r.URL.Path, a.opts.BasePath)
	ctx, err := a.authenticate(r, path)
	if err != nil {
		a.rejectUnauthenticated(w, r, path, err)
		return
	}
	if !ok || !a.serveHeartbeat(ctx, w, r, path) {
		a.serveOther(ctx, w, r)
	}
}

// serveOther handles every request that is not a heartbeat. It is a separate function, so that its variables do not
// enlarge the stack of each long-polling heartbeat.
func (a *API) serveOther(ctx context.Context, w *recorder, r *http.Request) {
	r = r.WithContext(ctx)
	setSecurityHeaders(w.Header())
	if path, ok := strings.CutPrefix(r.URL.Path, a.opts.BasePath); !ok || path != "" && path[0] != '/' {
		a.send(w, r, a.noSuchPath(r), echo.ErrNotFound)
		return
	}
	if a.opts.BasePath != "" {
		r = withoutBase(r, a.opts.BasePath)
	}
	if err := a.origins.Check(r); err != nil {
		a.refuseCrossSite(w, r, err)
		return
	}
	if _, err := url.ParseQuery(r.URL.RawQuery); err != nil {
		// Reject a malformed query, because dropping one of its filters would widen the request.
		a.send(w, r, newErrorResponse("bad-parameter", "The query is not correctly percent-encoded."), err)
		return
	}
	if r.URL.Path == "/docs/" {
		http.Redirect(w, r, a.opts.BasePath+"/docs", http.StatusFound)
		return
	}
	if looksLikeAPIRequest(r) {
		a.send(w, r, a.noSuchPath(r), echo.ErrNotFound)
		return
	}
	if a.opts.Web != nil && !isAPI(r.URL.Path) {
		a.opts.Web.ServeHTTP(w, r)
		return
	}
	if r.Method == http.MethodHead {
		r = asGet(r)
	}
	a.route(w, r)
}

// route passes the request to Echo's router.
func (a *API) route(w *recorder, r *http.Request) {
	c := a.router.AcquireContext()
	defer a.router.ReleaseContext(c)
	c.Reset(r, w)
	path := r.URL.RawPath
	if path == "" {
		path = r.URL.Path
	}
	a.router.Router().Find(r.Method, path, c)
	w.route = c.Path()
	if err := a.limitCaller(r, w.route); err != nil {
		a.sendError(w, r, err)
		return
	}
	if methods, refused := c.Get(echo.ContextKeyHeaderAllow).(string); refused && r.Method == http.MethodOptions {
		w.Header().Set("Allow", allowHeader(methods))
		w.WriteHeader(http.StatusNoContent)
		return
	}
	names := a.bodies.knownNames[r.Method+c.Path()]
	if name, detail := names.checkQuery(r.URL.RawQuery); name != "" {
		a.send(w, r, newErrorResponse("bad-parameter", fmt.Sprintf("The parameter %s %s", name, detail)),
			model.ErrInvalid)
		return
	}
	if err := c.Handler()(c); err != nil {
		a.handleError(err, c)
	}
}

// setSecurityHeaders sets the headers that stop a browser from sniffing, framing or running a response.
func setSecurityHeaders(h http.Header) {
	h.Set("Content-Security-Policy", contentPolicy)
	h.Set("X-Content-Type-Options", "nosniff")
	h.Set("X-Frame-Options", "DENY")
	h.Set("Referrer-Policy", "no-referrer")
	h.Set("Cross-Origin-Opener-Policy", "same-origin")
	h.Set("Cross-Origin-Resource-Policy", "same-origin")
	h.Set("Cache-Control", "no-store")
}

// isAPI reports whether a path belongs to the API rather than to the dashboard.
func isAPI(path string) bool {
	if path == "/v1" || strings.HasPrefix(path, "/v1/") || path == "/docs" || strings.HasPrefix(path, "/docs/") {
		return !wire.IsManual(path)
	}
	return isProbe(path) || path == "/openapi.yaml"
}

// withoutBase returns the request without the base path, in both its decoded and its escaped path.
func withoutBase(r *http.Request, base string) *http.Request {
	out := r.Clone(r.Context())
	out.URL.Path = cmp.Or(strings.TrimPrefix(r.URL.Path, base), "/")
	out.URL.RawPath = strings.TrimPrefix(r.URL.RawPath, base)
	return out
}

// asGet turns a HEAD request into a GET, whose body net/http then leaves out. Streams are excepted, because they would
// never end.
func asGet(r *http.Request) *http.Request {
	out := r.Clone(r.Context())
	out.Method = http.MethodGet
	out.Header.Del("Accept")
	return out
}

// handleError is Echo's error handler. It gets the errors of handlers, and those for an unknown route or method.
func (a *API) handleError(err error, c echo.Context) {
	if c.Response().Committed {
		a.logFailure(c.Request(), err, c.Response().Status)
		return
	}
	err = a.limitFailedCall(c.Request(), c.Path(), err)
	out := a.responseFor(err)
	if errors.Is(err, echo.ErrNotFound) {
		out = a.noSuchPath(c.Request())
	}
	if out.problem.Status == http.StatusMethodNotAllowed {
		out.allow = allowHeader(c.Response().Header().Get("Allow"))
		out.problem.Detail = new(c.Request().Method + " is not among " + out.allow + ".")
	}
	a.send(c.Response(), c.Request(), out, err)
}

// allowHeader returns the value of the Allow header. It adds HEAD, which Echo does not know about.
func allowHeader(methods string) string {
	if strings.Contains(methods, http.MethodGet) && !strings.Contains(methods, http.MethodHead) {
		return strings.Replace(methods, http.MethodGet, "GET, HEAD", 1)
	}
	return methods
}

func (a *API) refuseCrossSite(w http.ResponseWriter, r *http.Request, cause error) {
	detail := "The request comes from another origin."
	if r.Header.Get("Sec-Fetch-Site") == "" { // browsers omit this header over plain HTTP, so the Host header was used
		detail += " Behind a proxy, forward the Host header (nginx: proxy_set_header Host $http_host)," +
			" or set X-Forwarded-Host and --trusted-proxies."
	}
	a.send(w, r, newErrorResponse("cross-site", detail), cause)
}

// sendError responds with the problem that corresponds to err.
func (a *API) sendError(w http.ResponseWriter, r *http.Request, err error) {
	a.send(w, r, a.responseFor(err), err)
}

func (a *API) send(w http.ResponseWriter, r *http.Request, out errorResponse, cause error) {
	if errors.Is(cause, model.ErrNotLeading) {
		cluster.MarkNotExecuted(w)
	}
	if errors.Is(cause, model.ErrLimit) { // close the connection, which takes nearly as much memory as a worker
		w.Header().Set("Connection", "close")
	}
	if _, sent := auth.FromHeader(r.Header.Get("Authorization")); sent && out.challenge != "" {
		out.challenge += `, error="invalid_token"` // RFC 6750, section 3.1
	}
	if out.problem.Status == http.StatusUnsupportedMediaType && r.Header.Get("Content-Encoding") != "" {
		w.Header().Set("Accept-Encoding", "identity") // RFC 9110, section 15.5.16
	}
	a.logIfForbidden(r, cause)
	a.logFailure(r, cause, out.problem.Status)
	if err := out.write(w); err != nil {
		a.log.DebugContext(r.Context(), "cannot send the error response", "error", err)
	}
}

// logFailure logs the cause of a server error, which the response does not reveal. It does not log a client's mistakes.
func (a *API) logFailure(r *http.Request, err error, status int) {
	level := slog.LevelDebug
	switch {
	case r.Context().Err() != nil:
	case status == http.StatusServiceUnavailable:
		level = slog.LevelWarn
	case status >= http.StatusInternalServerError:
		level = slog.LevelError
	}
	a.log.LogAttrs(r.Context(), level, "request failed", slog.String("method", r.Method),
		slog.String("path", r.URL.Path), slog.Int("status", status), slog.Any("error", err))
}

var errPanic = errors.New("panic")

func (a *API) recoverPanic(w *recorder, r *http.Request) {
	cause := recover()
	if cause == nil {
		return
	}
	if cause == http.ErrAbortHandler { //nolint:errorlint // net/http compares it the same way
		panic(cause)
	}
	a.log.ErrorContext(r.Context(), "request panicked", "method", r.Method, "path", r.URL.Path,
		"panic", fmt.Sprint(cause), "stack", string(debug.Stack()))
	if w.status != 0 {
		// The response has begun. Abort it, so that the client does not mistake it for a complete one.
		panic(http.ErrAbortHandler)
	}
	if err := a.responseFor(errPanic).write(w); err != nil {
		a.log.DebugContext(r.Context(), "cannot send the error response", "error", err)
	}
}

// recorder is a ResponseWriter that remembers the status and the route of a response.
type recorder struct {
	http.ResponseWriter
	status int
	route  string
}

// Unwrap lets http.ResponseController reach the connection.
func (w *recorder) Unwrap() http.ResponseWriter { return w.ResponseWriter }

// WriteHeader implements http.ResponseWriter.
func (w *recorder) WriteHeader(status int) {
	if w.status == 0 && status >= http.StatusOK {
		w.status = status
	}
	w.ResponseWriter.WriteHeader(status)
}

// Write implements http.ResponseWriter.
func (w *recorder) Write(p []byte) (int, error) {
	if w.status == 0 {
		w.status = http.StatusOK
	}
	return w.ResponseWriter.Write(p)
}

// Flush implements http.Flusher, which some handlers look for.
func (w *recorder) Flush() {
	if f, ok := w.ResponseWriter.(http.Flusher); ok {
		f.Flush()
	}
}
