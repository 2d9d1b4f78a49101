package web

import (
	"cmp"
	"io/fs"
	"net/http"
	"path"
	"sync"
)

type assets struct {
	byName map[string]func() renderedPage
	base   string
}

func loadAssets(files fs.FS, base string) (*assets, error) {
	a := &assets{byName: viewerFiles(), base: base}
	names, err := fs.Glob(files, "*")
	if err != nil {
		return nil, err
	}
	for _, name := range names {
		body, err := fs.ReadFile(files, name)
		if err != nil {
			return nil, err
		}
		a.byName[name] = sync.OnceValue(func() renderedPage { return newRenderedPage(body) })
	}
	return a, nil
}

// contentType returns a file's type by its extension. It ignores the machine's MIME tables, because with nosniff, a
// wrong entry there would break the page.
func contentType(name string) string {
	return cmp.Or(map[string]string{
		".css": "text/css; charset=utf-8", ".js": "text/javascript; charset=utf-8", ".svg": "image/svg+xml",
		".txt": "text/plain; charset=utf-8",
	}[path.Ext(name)], "application/octet-stream")
}

// url returns a file's URL. It includes the content's hash, so that browsers can cache the file for ever.
func (a *assets) url(name string) string {
	return a.base + "/static/" + name + "?v=" + a.byName[name]().tag
}

func (a *assets) serve(w http.ResponseWriter, r *http.Request, name string) bool {
	load, ok := a.byName[name]
	if !ok || load().err != nil {
		return false
	}
	f := load()
	h := w.Header()
	h.Set("Content-Type", contentType(name))
	h.Set("Cache-Control", "no-cache")
	if r.URL.Query().Get("v") == f.tag {
		h.Set("Cache-Control", "public, max-age=31536000, immutable")
	}
	f.serve(w, r, http.StatusOK)
	return true
}
