package api

import (
	"net/http"
	"path"
	"strings"

	"github.com/labstack/echo/v4"
)

// suggestedPath returns the path for heartbeats or shutdowns that an unknown path was probably meant to be, or "".
// Clients add a trailing slash, and URL libraries drop or repeat /v1.
func suggestedPath(unknown string) string {
	last := strings.TrimSuffix(path.Base(strings.ToLower(unknown)), ".json")
	switch strings.TrimSuffix(last, "s") {
	case "heartbeat":
		return heartbeatPath
	case "shutdown":
		return "/v1/shutdowns"
	}
	return ""
}

// noSuchPath returns the response for an unknown path, which suggests the right one if possible.
func (a *API) noSuchPath(r *http.Request) errorResponse {
	out := a.responseFor(echo.ErrNotFound)
	switch meant := suggestedPath(r.URL.Path); {
	case strings.HasPrefix(r.URL.Path, "//"):
		out.problem.Detail = new("The path begins with two slashes. Remove the slash at the end of the base URL.")
	case meant != "":
		out.problem.Detail = new("Send this message to exactly " + a.opts.BasePath + meant + ".")
	}
	return out
}

// looksLikeAPIRequest reports whether a request outside the API's paths was meant for the API, so that it should not
// get a page of the dashboard.
func looksLikeAPIRequest(r *http.Request) bool {
	if strings.HasPrefix(r.URL.Path, "//") && isAPI(r.URL.Path[1:]) {
		return true
	}
	return r.Method == http.MethodPost && !isAPI(r.URL.Path) && suggestedPath(r.URL.Path) != "" &&
		checkContentType(r.Header) == nil
}
