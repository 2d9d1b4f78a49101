package api

import (
	"net/http"
	"regexp"
	"testing"

	"github.com/stretchr/testify/assert"
)

// crossSite are the ways in which a browser tells that somebody else's page sent a request.
var crossSite = map[string][]string{
	"sec-fetch-site":    {"Sec-Fetch-Site", "cross-site"},
	"same site":         {"Sec-Fetch-Site", "same-site"},
	"origin":            {"Origin", "https://evil.example"},
	"origin of no site": {"Origin", "null"},
	"another port":      {"Origin", "http://127.0.0.1:1"},
}

// Every route that is served, whatever it is: a new one cannot be forgotten here.
func TestRefuseCrossSite_EveryRouteThatWritesRefusesOtherSites(t *testing.T) {
	t.Parallel()
	h := start(t)
	parameter := regexp.MustCompile(`:\w+`)
	writing := 0
	for _, r := range h.api.Routes() {
		if r.Method == http.MethodGet {
			continue
		}
		writing++
		path := parameter.ReplaceAllString(r.Path, "x")
		for name, header := range crossSite {
			assert.Equal(t, "cross-site", slug(h.want(403, r.Method, path, "{}", header...).problem(t)), "%s %s, %s",
				r.Method, path, name)
		}
		// Whatever else is wrong with it: what no page sent is let in, and so is the service's own page.
		assert.NotEqual(t, 403, h.do(r.Method, path, "{}").status, "%s %s without a browser", r.Method, path)
		for _, header := range [][]string{
			{"Sec-Fetch-Site", "same-origin"}, {"Sec-Fetch-Site", "none"}, {"Origin", h.url},
		} {
			assert.NotEqual(t, 403, h.do(r.Method, path, "{}", header...).status, "%s %s, %v", r.Method, path, header)
		}
	}
	assert.Greater(t, writing, 15)
}

func TestRefuseCrossSite_OtherSitesAreRefusedWhateverThePath(t *testing.T) {
	t.Parallel()
	reached := 0
	page := http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		reached++
		w.Header().Set("Content-Type", "application/problem+json")
		w.WriteHeader(http.StatusGone)
		_, _ = w.Write([]byte(`{"type":"about:blank","title":"a page","status":410}`))
	})
	for _, base := range []string{"", "/coordination"} {
		reached = 0
		h := startWith(t, setup{api: func(o *Options) { o.Web, o.BasePath = page, base }})
		for name, header := range crossSite {
			for _, path := range []string{
				"/v1/claims", "/v1/heartbeats", "/v1/%68eartbeats", "/", "/actions/drain", "/v1/nothing", "/docs",
				"/metrics",
			} {
				for _, method := range []string{"POST", "PUT", "PATCH", "DELETE", "BREW"} {
					h.want(403, method, base+path, "{}", header...)
				}
			}
			for _, method := range []string{"GET", "HEAD"} {
				assert.NotEqual(t, 403, h.do(method, base+"/v1/peers", nil, header...).status, "%s reads, %s", method,
					name)
			}
		}
		assert.Zero(t, reached, "a page was reached")
		h.want(410, "POST", base+"/actions/drain", "", "Origin", h.url)
		h.want(410, "POST", base+"/actions/drain", "", "Sec-Fetch-Site", "same-origin")
		assert.Equal(t, 2, reached)
	}
}
