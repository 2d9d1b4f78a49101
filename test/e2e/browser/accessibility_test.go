//go:build browser

package browser

import (
	"context"
	_ "embed"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/chromedp"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// axe is axe-core 4.14.1, unchanged; its licence stands beside it.
//
//go:embed testdata/axe.min.js
var axe string

// storybook serves every state of every page from the fixtures of the goldens, and lists their addresses.
func storybook(t *testing.T) (base string, stories []string) {
	t.Helper()
	program := filepath.Join(t.TempDir(), "storybook")
	build := exec.CommandContext(t.Context(), "go", "test", "-c", "-o", program,
		"github.com/coordsvc/coordsvc/internal/web")
	out, err := build.CombinedOutput()
	require.NoError(t, err, "%s", out)
	l, err := net.Listen("tcp", "127.0.0.1:0") //nolint:noctx // a free port
	require.NoError(t, err)
	address := l.Addr().String()
	require.NoError(t, l.Close())
	run := exec.Command(program, "-storybook", address) //nolint:noctx // killed below
	require.NoError(t, run.Start())
	t.Cleanup(func() {
		assert.NoError(t, run.Process.Kill())
		_ = run.Wait() // it was killed
	})
	base = "http://" + address
	var index []byte
	require.Eventually(t, func() bool {
		index = fetch(base + "/")
		return len(index) > 0
	}, patience, 20*time.Millisecond)
	for _, m := range regexp.MustCompile(`href='([^']+)'`).FindAllSubmatch(index, -1) {
		stories = append(stories, string(m[1]))
	}
	require.Greater(t, len(stories), 50)
	return base, stories
}

func fetch(url string) []byte {
	w, err := http.Get(url) //nolint:noctx // bounded by Eventually
	if err != nil {
		return nil
	}
	defer w.Body.Close()
	body := make([]byte, 1<<20)
	n, _ := w.Body.Read(body) // the index is one write
	return body[:n]
}

// everyRule of axe, for violations.
const everyRule = `rules: {"target-size": {enabled: true}}`

// violations are what axe finds wrong, as "rule: element".
func (b *tab) violations(options string) []string {
	b.t.Helper()
	if !eval[bool](b, `!!window.axe`) {
		eval[bool](b, axe+`; true`)
	}
	ctx, cancel := context.WithTimeout(b.ctx, patience)
	defer cancel()
	found, err := chromedp.Run(ctx,
		chromedp.Evaluate[[]string](`axe.run(document, {resultTypes: ["violations"], preload: false, `+options+
			`}).then(r => r.violations.flatMap(v => v.nodes.map(n => v.id + ": " + n.html.slice(0, 160))))`,
			chromedp.EvalAwaitPromise))
	require.NoError(b.t, err)
	return found
}

// shoot keeps a picture of the whole page for people to look at, in the directory that COORDSVC_PICTURES names; `make
// pictures` does.
func (b *tab) shoot(name string, width int64) {
	b.t.Helper()
	dir := os.Getenv("COORDSVC_PICTURES")
	if dir == "" {
		return
	}
	height := eval[int64](b, `document.documentElement.scrollHeight`)
	b.size(width, min(max(height, 500), 4000))
	raw, err := chromedp.Run(b.ctx, chromedp.FullScreenshot(100))
	require.NoError(b.t, err)
	require.NoError(b.t, os.MkdirAll(dir, 0o755))
	require.NoError(b.t, os.WriteFile(filepath.Join(dir, name+".png"), raw, 0o600))
}

func pictureName(story string) string {
	name, _, _ := strings.Cut(strings.TrimPrefix(story, "/"), "/")
	return name
}

const tabsAtOnce = 4

// still emulates a reader who wants no motion, so that no colour is on its way to another, and a system's theme.
func (b *tab) still(theme string) {
	b.t.Helper()
	_, err := chromedp.Call(b.ctx, emulation.SetEmulatedMedia,
		emulation.SetEmulatedMediaParams{Features: []*emulation.MediaFeature{
			{Name: "prefers-reduced-motion", Value: "reduce"}, {Name: "prefers-color-scheme", Value: theme},
		}})
	require.NoError(b.t, err)
}

// looks are the rules about how something looks.
const looks = `runOnly: ["color-contrast", "target-size"]`

// places are where the elements of a page stand: by the tags and classes from the root down.
const places = `[...new Set([...document.querySelectorAll("body *")].map(e => {
	let path = "";
	for (; e; e = e.parentElement) path = e.tagName + "." + e.className + ">" + path;
	return path;
}))]`

// gallery is what the tabs that look at the states share.
type gallery struct {
	base  string
	queue chan string

	mu   sync.Mutex
	seen map[string]bool
}

// hasNews reports whether a state has elements where no state before had them: in the same places axe finds the same.
func (g *gallery) hasNews(places []string) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	before := len(g.seen)
	for _, place := range places {
		g.seen[place] = true
	}
	return len(g.seen) > before
}

// Every state of every page: axe finds nothing, in both themes, nothing violates the policy (the tab fails on that by
// itself), a phone needs no scrolling sideways. It is the longest of the package, so it does not wait for its turn.
func TestEveryStateIsAccessibleInBothThemesAndFitsAPhone(t *testing.T) {
	base, stories := storybook(t)
	g := &gallery{base: base, queue: make(chan string, len(stories)), seen: map[string]bool{}}
	for _, story := range stories {
		g.queue <- story
	}
	close(g.queue)
	t.Run("all", func(t *testing.T) {
		for range tabsAtOnce {
			t.Run("tab", func(t *testing.T) {
				t.Parallel()
				b := openTab(t)
				b.failing = true // error pages are among the states
				b.still("light")
				for story := range g.queue {
					b.examine(g, story)
				}
			})
		}
	})
}

func (b *tab) examine(g *gallery, story string) {
	b.t.Helper()
	b.size(1280, 900)
	b.open(g.base + story)
	b.until(`document.getElementById("conn")?.textContent !== "Connecting"`)
	news := g.hasNews(eval[[]string](b, places))
	if news {
		assert.Empty(b.t, b.violations(everyRule), "%s, light", story)
	}
	b.shoot(pictureName(story)+"-desktop-light", 1280)
	eval[bool](b, `(document.documentElement.dataset.theme = "dark", true)`)
	b.size(320, 800)
	assert.LessOrEqual(b.t, eval[int](b, `document.documentElement.scrollWidth`), 320, "%s: sideways", story)
	if news {
		assert.Empty(b.t, b.violations(looks), "%s, dark on a phone", story)
	}
	b.shoot(pictureName(story)+"-phone-dark", 320)
}

// The pages with data, in the real service; not what a fixture says they are.
func TestEveryRealPageIsAccessible(t *testing.T) {
	t.Parallel()
	s, b := startService(t), openTab(t)
	s.beat("steady", map[string]any{
		"subscriptions": []string{"orders"}, "labels": map[string]string{"version": "1"},
	})
	s.beat("leaving", map[string]any{
		"subscriptions": []string{"mail"}, "in_flight_count": 2, "labels": map[string]string{"version": "0"},
	})
	s.post("/v1/shutdowns", map[string]any{
		"instance_id": "leaving", "intent": "graceful", "drain_timeout_seconds": 600, "in_flight_count": 2,
	})
	for _, path := range []string{
		"/", "/peers", "/peers/leaving", "/peers?by=version", "/subscriptions", "/subscriptions/mail", "/drains",
		"/orphans", "/assignments", "/elections", "/events", "/alarms", "/webhooks", "/system", "/docs",
		"/docs/work-does-not-run.md", "/groups/default",
	} {
		b.open(s.url(path))
		b.until(`!document.getElementById("top") || !!document.querySelector(".opblock")`) // the viewer draws itself
		b.still("light")
		assert.Empty(t, b.violations(everyRule), "%s, light", path)
		b.still("dark")
		assert.Empty(t, b.violations(looks), "%s, dark", path)
	}
}
