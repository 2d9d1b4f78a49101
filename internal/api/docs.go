package api

import (
	"bytes"
	_ "embed"
	"html/template"
	"net/http"
	"strings"

	"github.com/coordsvc/coordsvc/internal/api/contract"
)

// docsCSS is the style sheet of the /docs index. Swagger UI's files are served with the dashboard's static files.
const docsCSS = "#index { font: 15px/1.7 system-ui, sans-serif; max-width: 60em; margin: auto; }\n"

//go:embed docs.html.tmpl
var docsText string

var docsTemplate = template.Must(template.New("docs").Parse(docsText)) //nolint:gochecknoglobals // constant

// servedSpec returns the OpenAPI document with the service's base path as its server URL.
func servedSpec(spec []byte, basePath string) []byte {
	if basePath == "" {
		return spec
	}
	return bytes.Replace(spec, []byte("servers:\n  - url: /\n"), []byte("servers:\n  - url: "+basePath+"\n"), 1)
}

// docsPage is the data for the /docs page. Its index lists each call and schema with an anchor, and works without
// JavaScript.
type docsPage struct {
	// Index is nil for a caller without a token. The page then asks for one.
	Index *contract.Contract
	// Viewer is true if the page shows Swagger UI instead of the index.
	Viewer bool
}

// wantsViewer reports whether a browser asks for /docs.
func (a *API) wantsViewer(r *http.Request, path string) bool {
	return path == "/docs" && r.Method == http.MethodGet && a.opts.Web != nil &&
		strings.Contains(r.Header.Get("Accept"), "text/html")
}

func (p docsPage) send(w http.ResponseWriter, status int) {
	w.Header().Set("Content-Type", "text/html; charset=utf-8")
	w.WriteHeader(status)
	_ = docsTemplate.Execute(w, p) // the caller may have gone
}
