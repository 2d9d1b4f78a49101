//go:build e2e

package e2e

import (
	"html"
	"io"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"

	"github.com/stretchr/testify/require"
)

// fetched is an answer as text.
type fetched struct {
	status int
	header http.Header
	text   string
}

// fetch asks as a browser does, but follows no redirect. A form makes it a POST. headers are pairs.
func (s *service) fetch(path string, form url.Values, headers ...string) fetched {
	s.t.Helper()
	method := http.MethodGet
	if form != nil {
		method = http.MethodPost
	}
	r, err := http.NewRequestWithContext(s.t.Context(), method, s.url+path, strings.NewReader(form.Encode()))
	require.NoError(s.t, err)
	r.Header.Set("Accept", "text/html")
	r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	for pair := range slices.Chunk(headers, 2) {
		r.Header.Set(pair[0], pair[1])
	}
	answer, err := s.client.Transport.RoundTrip(r)
	require.NoError(s.t, err)
	defer answer.Body.Close()
	text, err := io.ReadAll(answer.Body)
	require.NoError(s.t, err)
	return fetched{answer.StatusCode, answer.Header, string(text)}
}

// logIn returns the header of a new session.
func (s *service) logIn(token string) []string {
	s.t.Helper()
	answer := s.fetch("/login", url.Values{"token": {token}})
	require.Equal(s.t, http.StatusSeeOther, answer.status, answer.text)
	cookie, _, _ := strings.Cut(answer.header.Get("Set-Cookie"), ";")
	return []string{"Cookie", cookie}
}

var (
	localLink = regexp.MustCompile(`href="(/[^"#]*)`)
	// Such links only vary a page, and would multiply their number.
	variation = regexp.MustCompile(`^/(static|icon|docs)|[?&](theme|time|refresh)=`)
	wayBack   = regexp.MustCompile(`back=[^&]*`)
)

// crawl returns every page that links lead to, by its address.
func (s *service) crawl(from ...string) map[string]fetched {
	s.t.Helper()
	pages := map[string]fetched{}
	for len(from) > 0 {
		path := from[0]
		from = from[1:]
		if _, seen := pages[path]; seen || variation.MatchString(path) {
			continue
		}
		pages[path] = s.fetch(path, nil)
		for _, link := range localLink.FindAllStringSubmatch(pages[path].text, -1) {
			from = append(from, wayBack.ReplaceAllString(html.UnescapeString(link[1]), "back=%2F"))
		}
	}
	return pages
}
