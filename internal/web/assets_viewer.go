package web

import (
	"bytes"
	"compress/gzip"
	"io"
	"sync"

	swaggerui "github.com/swaggest/swgui/v5/static"
)

// viewerFiles returns the Swagger UI files that /docs needs. Each is unpacked on first use, because together they take
// 2 MB.
func viewerFiles() map[string]func() renderedPage {
	files := map[string]func() renderedPage{}
	for _, name := range []string{"swagger-ui-bundle.js", "swagger-ui.css"} {
		files[name] = sync.OnceValue(func() renderedPage { return unpackViewerFile(name) })
	}
	return files
}

func unpackViewerFile(name string) renderedPage {
	packed, err := swaggerui.FS.ReadFile(name + ".gz")
	if err != nil {
		return renderedPage{err: err}
	}
	unpacker, err := gzip.NewReader(bytes.NewReader(packed))
	if err != nil {
		return renderedPage{err: err}
	}
	body, err := io.ReadAll(unpacker)
	if err != nil {
		return renderedPage{err: err}
	}
	return newRenderedPage(body)
}
