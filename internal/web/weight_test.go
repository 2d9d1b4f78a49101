package web

import (
	"compress/gzip"
	"io"
	"net/http"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/net/html"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/web/static"
)

func TestShow_AFirstPaintWeighsLessThan150KiB(t *testing.T) {
	s := newStage()
	for i := range peersPerPage {
		p := shutdown(peer("a-group-with-a-name", "projection-worker-7d9f4c6b8-x"+decimal(uint64(1000+i)),
			model.StatusDraining, time.Second, "orders.projection.customers", "orders.projection.invoices",
			"orders.projection.search"), model.IntentPreemption, time.Minute, 12)
		s.peers = append(s.peers, p)
	}
	s.peers = append(s.peers, peer("b", "another", model.StatusHealthy, time.Second))
	s.pageSize = peersPerPage
	o := rollout()
	for len(s.orphans) < orphansPerPage {
		s.orphans = append(s.orphans, o.orphans[0])
	}
	s.events = o.events
	h := site1(t, s.settle())
	page := get(t, h, "/").Body.String()
	total := len(page)
	walk(t, page, func(n *html.Node) {
		for _, v := range []string{attr(n, "src"), attr(n, "href")} {
			if strings.HasPrefix(v, "/static/") && n.Data != "a" {
				w := get(t, h, v, "Accept-Encoding", "gzip")
				require.Equal(t, http.StatusOK, w.Code, v)
				total += w.Body.Len()
			}
		}
	})
	assert.Less(t, total, 150<<10, "page %d, with its files %d", len(page), total)
}

func TestServe_PagesAreCompressed(t *testing.T) {
	h := site1(t, rollout())
	plain, zipped := get(t, h, "/"), get(t, h, "/", "Accept-Encoding", "gzip")
	require.Equal(t, "gzip", zipped.Header().Get("Content-Encoding"))
	z, err := gzip.NewReader(zipped.Body)
	require.NoError(t, err)
	body, err := io.ReadAll(z)
	require.NoError(t, err)
	assert.Equal(t, plain.Body.String(), string(body))
	assert.Regexp(t, `^W/"`, zipped.Header().Get("ETag"), "a strong tag would name one encoding")
	assert.Equal(t, http.StatusNotModified,
		get(t, h, "/", "Accept-Encoding", "gzip", "If-None-Match", zipped.Header().Get("ETag")).Code)
}

func TestAssets_StaticFilesAreKeptByTheirHash(t *testing.T) {
	h := site1(t, rollout())
	page := get(t, h, "/").Body.String()
	href := regexp.MustCompile(`/static/app\.css\?v=[0-9a-f]+`).FindString(page)
	require.NotEmpty(t, href)
	w := get(t, h, href)
	assert.Equal(t, "public, max-age=31536000, immutable", w.Header().Get("Cache-Control"))
	assert.Equal(t, "text/css; charset=utf-8", w.Header().Get("Content-Type"))
	assert.Equal(t, "no-cache", get(t, h, "/static/app.css?v=0000").Header().Get("Cache-Control"))
	assert.Equal(t, http.StatusNotModified, get(t, h, href, "If-None-Match", w.Header().Get("ETag")).Code)

	zipped := get(t, h, href, "Accept-Encoding", "br, gzip;q=0.8")
	assert.Equal(t, "gzip", zipped.Header().Get("Content-Encoding"))
	assert.Regexp(t, `^W/"`, zipped.Header().Get("ETag"), "a strong tag would name one encoding")
	assert.Less(t, zipped.Body.Len(), w.Body.Len()/2)
	assert.Empty(t, get(t, h, href, "Accept-Encoding", "gzip;q=0").Header().Get("Content-Encoding"))
}

func TestAssets_VendoredFilesComeWithTheirLicences(t *testing.T) {
	h := site1(t, rollout())
	for _, name := range []string{"htmx.LICENSE.txt", "idiomorph.LICENSE.txt"} {
		w := get(t, h, "/static/"+name)
		require.Equal(t, http.StatusOK, w.Code, name)
		assert.Contains(t, w.Body.String(), "Zero-Clause BSD", name)
	}
	f, err := static.Files().Open("htmx.min.js")
	require.NoError(t, err)
	defer f.Close() //nolint:errcheck // an embedded file
	body, err := io.ReadAll(f)
	require.NoError(t, err)
	assert.Contains(t, string(body), `version:"2.0.11"`)
}
