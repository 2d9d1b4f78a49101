package web

import (
	"context"
	"flag"
	"html"
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"go.uber.org/goleak"
)

var (
	update    = flag.Bool("update", false, "write the goldens anew")
	storybook = flag.String("storybook", "",
		"serve the stories on this address instead of testing, like 127.0.0.1:8099")
)

func TestMain(m *testing.M) {
	flag.Parse()
	if *storybook != "" {
		if err := flag.Set("test.run", "^TestServeStories$"); err != nil {
			panic(err)
		}
	}
	goleak.VerifyTestMain(m)
}

func site1(t *testing.T, s *stage) http.Handler {
	t.Helper()
	h, err := New(Options{
		Service: s, Reader: s, Webhooks: s.hooks, Now: func() time.Time { return now },
		Version: "1.2.3", Identity: "coordsvc-0",
		Revision: "4f2a91c", GoVersion: "go1.26", Settings: s.settings,
		ReadOnly: func(context.Context) bool { return s.readOnly },
	})
	require.NoError(t, err)
	return h
}

func get(t *testing.T, h http.Handler, path string, header ...string) *httptest.ResponseRecorder {
	t.Helper()
	r := httptest.NewRequestWithContext(t.Context(), http.MethodGet, path, http.NoBody)
	r.Host = "127.0.0.1:8080"
	r.Header.Set("Accept", "text/html,application/xhtml+xml,*/*;q=0.8")
	for i := 0; i+1 < len(header); i += 2 {
		r.Header.Set(header[i], header[i+1])
	}
	w := httptest.NewRecorder()
	h.ServeHTTP(w, r)
	return w
}

func TestShow_EveryStory(t *testing.T) {
	for _, st := range stories {
		t.Run(st.name, func(t *testing.T) {
			body := get(t, site1(t, st.stage()), st.path).Body
			switch absent, negated := strings.CutPrefix(st.shows, "!"); {
			case st.shows == "":
				goldenOf(t, st.name, body.Bytes())
			case negated:
				assert.NotContains(t, mainText(body.String()), absent)
			default:
				assert.Contains(t, mainText(body.String()), st.shows)
			}
		})
	}
}

func mainText(page string) string {
	_, page, _ = strings.Cut(page, "<main")
	page = html.UnescapeString(regexp.MustCompile(`<[^>]*>`).ReplaceAllString(page, " "))
	return strings.Join(strings.Fields(page), " ")
}

func TestShow_AnUpdateIsThePageThatAskedForIt(t *testing.T) {
	source := regexp.MustCompile(`data-src="([^"]+)"`)
	for _, st := range stories {
		h := site1(t, st.stage())
		page := get(t, h, st.path).Body.String()
		if m := source.FindStringSubmatch(page); m != nil {
			assert.Equal(t, page, get(t, h, html.UnescapeString(m[1]), "X-Live", "1").Body.String(), st.name)
		} else {
			assert.Regexp(t, "/actions/|refresh=off|=asleep", st.path, "it does not update")
		}
	}
}

// TestServeStories is the program behind the flag -storybook. It is a test, because only a test can have virtual time.
func TestServeStories(t *testing.T) {
	if *storybook == "" {
		return
	}
	mux := http.NewServeMux()
	var index strings.Builder
	index.WriteString("<!DOCTYPE html><title>stories</title>")
	for _, st := range stories {
		s := st.stage()
		h, err := New(Options{
			Service: s, Reader: s, Webhooks: s.hooks, Now: func() time.Time { return now }, Version: "1.2.3",
			Identity: "coordsvc-0", Revision: "4f2a91c", GoVersion: "go1.26", Settings: s.settings,
			ReadOnly: func(context.Context) bool { return s.readOnly }, BasePath: "/" + st.name,
		})
		require.NoError(t, err)
		mux.Handle("/"+st.name+"/", h)
		index.WriteString("<p><a href='/" + st.name + st.path + "'>" + st.name + "</a>")
	}
	for _, st := range playedStories {
		mux.Handle("/"+st.name+"/", st.serve(t))
		index.WriteString("<p><a href='/" + st.name + st.path + "'>" + st.name + "</a>")
	}
	mux.HandleFunc("/{$}", func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "text/html; charset=utf-8")
		_, _ = w.Write([]byte(index.String()))
	})
	srv := &http.Server{Addr: *storybook, Handler: mux, ReadHeaderTimeout: 5 * time.Second}
	require.NoError(t, srv.ListenAndServe())
}
