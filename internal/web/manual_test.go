package web

import (
	"net/http"
	"net/url"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/net/html"

	"github.com/coordsvc/coordsvc/internal/model/wire"
)

func TestShowManual_EveryLinkFromTheDashboardOnOpens(t *testing.T) {
	t.Parallel()
	site := site1(t, declaring())
	pages := map[string]string{}
	for queue := []*url.URL{{Path: "/"}}; len(queue) > 0; queue = queue[1:] {
		at := queue[0]
		if pages[at.Path] == "" {
			w := get(t, site, at.Path)
			require.Equal(t, http.StatusOK, w.Code, at)
			pages[at.Path] = w.Body.String()
			walk(t, pages[at.Path], func(n *html.Node) {
				to, err := at.Parse(attr(n, "href") + attr(n, "src"))
				if err == nil && to.Host == "" && wire.IsManual(to.Path) && *to != *at {
					queue = append(queue, to)
				}
			})
		}
		assert.True(t, at.Fragment == "" || strings.Contains(pages[at.Path], ` id="`+at.Fragment+`"`), at)
	}
	assert.Contains(t, pages["/"], "/docs/work-does-not-run.md#resting")
	assert.Contains(t, pages["/docs/img/resting.png"], "PNG")
	for _, language := range []string{"python", "typescript", "java"} {
		assert.Contains(t, pages["/clients/"+language+"/README.md"], "Write a step")
	}
	assert.Contains(t, pages["/docs/workers/tenants.md"], "This poller (deploy/examples/python/poller.py in the source)")
}

func TestShowManual_AMissingPageNamesNoGroup(t *testing.T) {
	t.Parallel()
	for _, path := range []string{"/docs/nothing.md", "/docs/../README.md", "/docs/img/nothing.png"} {
		w := get(t, site1(t, declaring()), path)
		assert.Equal(t, http.StatusNotFound, w.Code, path)
		assert.NotContains(t, w.Body.String(), "orders")
	}
}
