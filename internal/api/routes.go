package api

import (
	"context"
	"net/http"

	"github.com/labstack/echo/v4"

	"github.com/coordsvc/coordsvc/internal/api/apigen"
	"github.com/coordsvc/coordsvc/internal/model/wire"
)

// routes has the handlers that the router calls. Most are those of the generated server, but the operations below need
// the raw request.
type routes struct {
	apigen.ServerInterface
	api *API
}

// PostHeartbeat is reached only if the path is percent-encoded, because serveHeartbeat takes all other heartbeats.
func (r *routes) PostHeartbeat(c echo.Context) error {
	return r.api.heartbeat(c.Request().Context(), c.Response(), c.Request())
}

func (r *routes) PostHeldHeartbeat(c echo.Context, params apigen.PostHeldHeartbeatParams) error {
	return r.api.heldHeartbeat(c.Request().Context(), c.Response(), c.Request(), wire.Value(params.Seen))
}

func (r *routes) PostHeartbeatBatch(c echo.Context) error {
	return r.api.heartbeatBatch(c.Response(), c.Request())
}

func (r *routes) ListEvents(c echo.Context, params apigen.ListEventsParams) error {
	if err := r.api.authorizeRouted(c, opEvents, apigen.ListEventsRequestObject{Params: params}); err != nil {
		return err
	}
	return r.api.events(c.Response(), c.Request(), params)
}

func (r *routes) GetMetrics(c echo.Context) error {
	if err := r.api.authorizeRouted(c, opMetrics, apigen.GetMetricsRequestObject{}); err != nil {
		return err
	}
	if r.api.opts.Metrics == nil {
		return echo.ErrNotFound
	}
	r.api.opts.Metrics.ServeHTTP(c.Response(), c.Request())
	return nil
}

func (r *routes) GetBackup(c echo.Context) error {
	if err := r.api.authorizeRouted(c, opBackup, apigen.GetBackupRequestObject{}); err != nil {
		return err
	}
	c.Response().Header().Set("Content-Type", "application/gzip")
	c.Response().Header().Set("Content-Disposition", `attachment; filename="coordsvc.backup"`)
	return r.api.service.Backup(r.api.withAuditInfo(c.Request(), opBackup).Context(), c.Response())
}

func (r *routes) GetOpenAPI(c echo.Context) error {
	return r.serveBlob(c, opOpenAPI, "application/yaml", r.api.spec)
}

func (r *routes) GetDocs(c echo.Context) error {
	if err := r.api.authorizeRouted(c, opDocs, nil); err != nil {
		return err
	}
	page := docsPage{Index: r.api.opts.Spec, Viewer: r.api.wantsViewer(c.Request(), c.Path())}
	page.send(c.Response(), http.StatusOK)
	return nil
}

func (r *routes) GetDocsStyle(c echo.Context) error {
	return r.serveBlob(c, opDocsStyle, "text/css; charset=utf-8", []byte(docsCSS))
}

// serveBlob responds with static content, after checking the caller's access.
func (r *routes) serveBlob(c echo.Context, operation, kind string, content []byte) error {
	if err := r.api.authorizeRouted(c, operation, nil); err != nil {
		return err
	}
	return c.Blob(http.StatusOK, kind, content)
}

// handlers implements the generated server's interface, with one file for each resource.
type handlers struct {
	bypassed
	*API
}

// bypassed has the operations that routes handles itself. handlers embeds a nil one, so that the compiler checks that
// it implements all other operations.
type bypassed interface {
	PostHeartbeat(context.Context, apigen.PostHeartbeatRequestObject) (apigen.PostHeartbeatResponseObject, error)
	PostHeldHeartbeat(
		context.Context, apigen.PostHeldHeartbeatRequestObject,
	) (apigen.PostHeldHeartbeatResponseObject, error)
	PostHeartbeatBatch(
		context.Context, apigen.PostHeartbeatBatchRequestObject,
	) (apigen.PostHeartbeatBatchResponseObject, error)
	ListEvents(context.Context, apigen.ListEventsRequestObject) (apigen.ListEventsResponseObject, error)
	GetMetrics(context.Context, apigen.GetMetricsRequestObject) (apigen.GetMetricsResponseObject, error)
	GetBackup(context.Context, apigen.GetBackupRequestObject) (apigen.GetBackupResponseObject, error)
	GetOpenAPI(context.Context, apigen.GetOpenAPIRequestObject) (apigen.GetOpenAPIResponseObject, error)
	GetDocs(context.Context, apigen.GetDocsRequestObject) (apigen.GetDocsResponseObject, error)
	GetDocsStyle(context.Context, apigen.GetDocsStyleRequestObject) (apigen.GetDocsStyleResponseObject, error)
}

// The operations that bypass the generated server.
const (
	opHeartbeat = "PostHeartbeat"
	opHeld      = "PostHeldHeartbeat"
	opBatch     = "PostHeartbeatBatch"
	opEvents    = "ListEvents"
	opMetrics   = "GetMetrics"
	opBackup    = "GetBackup"
	opOpenAPI   = "GetOpenAPI"
	opDocs      = "GetDocs"
	opDocsStyle = "GetDocsStyle"
)
