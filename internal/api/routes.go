package api

import (
	"context"
	"net/http"

	"github.com/labstack/echo/v4"

	"github.com/coordsvc/coordsvc/internal/api/apigen"
)

// routes is what the router calls: the strict server, but for the operations below, which need the request itself.
type routes struct {
	apigen.ServerInterface
	api *API
}

// PostHeartbeat is reached when the path is spelled with escapes; serve takes all others itself.
func (r *routes) PostHeartbeat(c echo.Context) error {
	return r.api.heartbeat(c.Response(), c.Request())
}

// PostHeartbeatBatch implements apigen.ServerInterface.
func (r *routes) PostHeartbeatBatch(c echo.Context) error {
	return r.api.heartbeatBatch(c.Response(), c.Request())
}

// ListEvents implements apigen.ServerInterface.
func (r *routes) ListEvents(c echo.Context, params apigen.ListEventsParams) error {
	if err := r.api.may(c.Request(), opEvents, apigen.ListEventsRequestObject{Params: params}); err != nil {
		return err
	}
	return r.api.events(c.Response(), c.Request(), params)
}

// GetMetrics implements apigen.ServerInterface.
func (r *routes) GetMetrics(c echo.Context) error {
	if err := r.api.may(c.Request(), opMetrics, apigen.GetMetricsRequestObject{}); err != nil {
		return err
	}
	if r.api.opts.Metrics == nil {
		return echo.ErrNotFound
	}
	r.api.opts.Metrics.ServeHTTP(c.Response(), c.Request())
	return nil
}

// GetOpenAPI implements apigen.ServerInterface.
func (r *routes) GetOpenAPI(c echo.Context) error {
	return r.blob(c, opOpenAPI, apigen.GetOpenAPIRequestObject{}, "application/yaml", r.api.spec.text)
}

// GetDocs implements apigen.ServerInterface.
func (r *routes) GetDocs(c echo.Context) error {
	return r.blob(c, opDocs, apigen.GetDocsRequestObject{}, "text/html; charset=utf-8", r.api.spec.page)
}

// GetDocsStyle implements apigen.ServerInterface.
func (r *routes) GetDocsStyle(c echo.Context) error {
	return r.blob(c, opDocsStyle, apigen.GetDocsStyleRequestObject{}, "text/css; charset=utf-8", docsStyle())
}

// blob answers with content that is the same for everybody who may have it.
func (r *routes) blob(c echo.Context, operation string, request any, kind string, content []byte) error {
	if err := r.api.may(c.Request(), operation, request); err != nil {
		return err
	}
	return c.Blob(http.StatusOK, kind, content)
}

// handlers implements the strict server's interface, one file a resource.
type handlers struct {
	bypassed
	*API
}

// bypassed are the operations that routes answers itself. It stays nil: naming them here makes the compiler see that
// handlers has all others.
type bypassed interface {
	PostHeartbeat(
		ctx context.Context, request apigen.PostHeartbeatRequestObject,
	) (apigen.PostHeartbeatResponseObject, error)
	PostHeartbeatBatch(
		ctx context.Context, request apigen.PostHeartbeatBatchRequestObject,
	) (apigen.PostHeartbeatBatchResponseObject, error)
	ListEvents(ctx context.Context, request apigen.ListEventsRequestObject) (apigen.ListEventsResponseObject, error)
	GetMetrics(ctx context.Context, request apigen.GetMetricsRequestObject) (apigen.GetMetricsResponseObject, error)
	GetOpenAPI(ctx context.Context, request apigen.GetOpenAPIRequestObject) (apigen.GetOpenAPIResponseObject, error)
	GetDocs(ctx context.Context, request apigen.GetDocsRequestObject) (apigen.GetDocsResponseObject, error)
	GetDocsStyle(
		ctx context.Context, request apigen.GetDocsStyleRequestObject,
	) (apigen.GetDocsStyleResponseObject, error)
}

// The operations that are answered without the strict server.
const (
	opHeartbeat = "PostHeartbeat"
	opBatch     = "PostHeartbeatBatch"
	opEvents    = "ListEvents"
	opMetrics   = "GetMetrics"
	opOpenAPI   = "GetOpenAPI"
	opDocs      = "GetDocs"
	opDocsStyle = "GetDocsStyle"
)
