package web

import (
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"golang.org/x/net/html"
)

func post(t *testing.T, h http.Handler, path string, form url.Values, header ...string) *httptest.ResponseRecorder {
	t.Helper()
	r := httptest.NewRequestWithContext(t.Context(), http.MethodPost, path, strings.NewReader(form.Encode()))
	r.Header.Set("Accept", "text/html")
	r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	for i := 0; i+1 < len(header); i += 2 {
		r.Header.Set(header[i], header[i+1])
	}
	w := httptest.NewRecorder()
	h.ServeHTTP(w, r)
	return w
}

// asked is the form of an action's page as a browser would send it, with what a person fills in.
func asked(t *testing.T, page string, fill ...string) (action string, form url.Values) {
	t.Helper()
	form = url.Values{}
	inside := false
	walk(t, page, func(n *html.Node) {
		if n.Data == "form" && attr(n, "class") == "asked" {
			inside, action = true, attr(n, "action")
		}
		if !inside || attr(n, "form") != "" {
			return
		}
		switch {
		case n.Data == "input" && (attr(n, "type") == "hidden" || attr(n, "type") == "text"):
			form.Add(attr(n, "name"), attr(n, "value"))
		case n.Data == "select":
			form.Set(attr(n, "name"), selected(n))
		}
	})
	require.True(t, inside, "there is no form")
	for i := 0; i+1 < len(fill); i += 2 {
		form.Set(fill[i], fill[i+1])
	}
	return action, form
}

func selected(sel *html.Node) string {
	value := ""
	for o := range sel.Descendants() {
		for _, a := range o.Attr {
			if o.Data == "option" && a.Key == "selected" {
				value = attr(o, "value")
			}
		}
	}
	return value
}

// do confirms an action as a person does: the page first, then its form.
func do(t *testing.T, h http.Handler, path string, fill ...string) *httptest.ResponseRecorder {
	t.Helper()
	w := get(t, h, path)
	require.Equal(t, http.StatusOK, w.Code, path)
	action, form := asked(t, w.Body.String(), fill...)
	return post(t, h, action, form)
}

// resultOf is the result that an answer sends along, as the next page shows it.
func resultOf(t *testing.T, h http.Handler, w *httptest.ResponseRecorder) string {
	t.Helper()
	for _, c := range w.Result().Cookies() {
		if c.Name == resultCookie {
			page := get(t, h, w.Header().Get("Location"), "Cookie", c.Name+"="+c.Value).Body.String()
			shown := ""
			walk(t, page, func(n *html.Node) {
				if attr(n, "id") == "result" {
					shown = strings.Join(strings.Fields(strings.NewReplacer(isolate, "", popIsolate,
						"").Replace(text(n))), " ")
				}
			})
			return shown
		}
	}
	return ""
}
