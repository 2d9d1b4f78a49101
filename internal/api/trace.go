package api

import (
	"net/http"
	"net/url"
	"strconv"
	"strings"

	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/codes"
	"go.opentelemetry.io/otel/propagation"
	semconv "go.opentelemetry.io/otel/semconv/v1.43.0"
	"go.opentelemetry.io/otel/trace"

	"github.com/coordsvc/coordsvc/internal/api/contract"
	"github.com/coordsvc/coordsvc/internal/auth"
	"github.com/coordsvc/coordsvc/internal/cluster"
)

// shouldTrace reports whether a request gets a span.
func (a *API) shouldTrace(r *http.Request) bool {
	return a.opts.Tracer != nil && cluster.ShouldTrace(r) && !isProbe(strings.TrimPrefix(r.URL.Path, a.opts.BasePath))
}

func isProbe(path string) bool {
	switch path {
	case "/livez", "/healthz", "/readyz", "/metrics":
		return true
	}
	return false
}

// startSpan starts a request's span, following OpenTelemetry's conventions for HTTP servers. It continues the client's
// trace, if there is one.
func (a *API) startSpan(r *http.Request) (*http.Request, trace.Span) {
	ctx := propagation.TraceContext{}.Extract(r.Context(), propagation.HeaderCarrier(r.Header))
	scheme := "http"
	if auth.OverTLS(r) {
		scheme = "https"
	}
	name := spanMethod(r.Method)
	host := url.URL{Host: r.Host}
	about := []attribute.KeyValue{
		semconv.HTTPRequestMethodKey.String(r.Method), semconv.URLPath(r.URL.Path), semconv.URLScheme(scheme),
		semconv.ServerAddress(host.Hostname()), semconv.UserAgentOriginal(r.UserAgent()),
	}
	if port, err := strconv.Atoi(host.Port()); err == nil {
		about = append(about, semconv.ServerPort(port))
	}
	if r.URL.RawQuery != "" {
		about = append(about, semconv.URLQuery(a.shownQuery(r)))
	}
	if name == otherMethod {
		about = append(about[1:], semconv.HTTPRequestMethodOther, semconv.HTTPRequestMethodOriginal(r.Method))
	}
	ctx, span := a.opts.Tracer.Start(ctx, name, trace.WithSpanKind(trace.SpanKindServer),
		trace.WithAttributes(about...))
	return r.WithContext(ctx), span
}

// shownQuery returns the query for a span. It keeps only the values of the API's own parameters, because any other may
// be a secret, such as a login's code.
func (a *API) shownQuery(r *http.Request) string {
	query := r.URL.Query()
	isAPI := strings.HasPrefix(r.URL.Path, a.opts.BasePath+"/v1/")
	for name := range query {
		if !isAPI || !a.queryNames[name] {
			query.Set(name, "REDACTED")
		}
	}
	return query.Encode()
}

func queryNames(spec *contract.Contract) map[string]bool {
	names := map[string]bool{}
	for _, call := range spec.Calls {
		for _, p := range call.Query() {
			names[p.Name] = true
		}
	}
	return names
}

const otherMethod = "HTTP"

// spanMethod maps an unknown HTTP method to a constant, so that callers cannot choose the names of spans.
func spanMethod(method string) string {
	switch method {
	case "GET", "HEAD", "POST", "PUT", "PATCH", "DELETE", "OPTIONS", "CONNECT", "TRACE":
		return method
	}
	return otherMethod
}

// endSpan ends a span, and names it after the route. The path would have ids in it.
func endSpan(span trace.Span, method string, w *recorder) {
	if w.route != "" {
		span.SetName(spanMethod(method) + " " + w.route)
		span.SetAttributes(semconv.HTTPRoute(w.route))
	}
	span.SetAttributes(semconv.HTTPResponseStatusCode(w.status))
	if w.status >= http.StatusInternalServerError {
		span.SetStatus(codes.Error, "")
		span.SetAttributes(semconv.ErrorTypeKey.String(strconv.Itoa(w.status)))
	}
	span.End()
}
