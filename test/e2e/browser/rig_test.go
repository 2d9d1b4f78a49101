//go:build browser

package browser

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/chromedp/chromedp"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/test/program"
)

const (
	// patience is how long a test waits for a page to show what has happened: only a broken one lets it run out.
	patience = time.Minute
	// hasty is for a test that waits for a peer to turn stale. The other services have a timeout of an hour.
	hasty = "--heartbeat-timeout=2s"
)

// What TestMain prepares for all tests.
var (
	binary  string
	browser context.Context // chromedp's handle of the one browser
)

func TestMain(m *testing.M) {
	os.Exit(run(m))
}

func run(m *testing.M) int {
	dir, err := os.MkdirTemp("", "coordsvc-browser")
	if err != nil {
		return giveUp(err)
	}
	defer os.RemoveAll(dir) //nolint:errcheck // a temporary directory
	if binary, err = program.Coordsvc(); err != nil {
		return giveUp(err)
	}
	chromium := program.Find(
		"chromium-headless-shell", "chromium", "chromium-browser", "google-chrome", "google-chrome-stable")
	if chromium == "" {
		return m.Run() // each test reports it
	}
	allocator, stopAllocator := chromedp.NewExecAllocator(context.Background(),
		chromedp.ExecPath(chromium), chromedp.Headless, chromedp.NoSandbox, chromedp.DisableGPU, chromedp.NoFirstRun,
		chromedp.UserDataDir(filepath.Join(dir, "profile")),
		chromedp.Flag("disable-background-networking", true), chromedp.Flag("disable-component-update", true),
		chromedp.Flag("disable-sync", true))
	defer stopAllocator()
	handle, stop := chromedp.NewContext(allocator)
	defer stop()
	if err := chromedp.Do(handle); err != nil {
		return giveUp(fmt.Errorf("start %s: %w", chromium, err))
	}
	browser = handle //nolint:fatcontext // nested once, not in a loop
	return m.Run()
}

func giveUp(err error) int {
	fmt.Fprintln(os.Stderr, err)
	return 1
}

// tab is one tab in a browser context of its own.
type tab struct {
	t   *testing.T
	ctx context.Context //nolint:containedctx // chromedp's handle of the tab

	mu       sync.Mutex
	messages []string
	// outage allows what the browser itself reports while the service is away.
	outage bool
	// failing allows that the browser reports the status of an error page.
	failing bool
}

func openTab(t *testing.T) *tab {
	t.Helper()
	if browser == nil {
		program.LeaveOut(t, "Chromium")
	}
	return newTab(t, browser, chromedp.WithNewBrowserContext())
}

// sibling is another tab of the same browser, as far as pages can tell.
func (b *tab) sibling() *tab {
	b.t.Helper()
	return newTab(b.t, b.ctx)
}

func newTab(t *testing.T, parent context.Context, options ...chromedp.ContextOption) *tab { //nolint:revive // t first reads better in tests
	t.Helper()
	ctx, cancel := chromedp.NewContext(parent, options...)
	t.Cleanup(cancel)
	b := &tab{t: t, ctx: ctx}
	require.NoError(t, chromedp.Do(ctx))
	console := chromedp.Console(ctx)
	done := make(chan struct{})
	go func() {
		defer close(done)
		for m, err := range console {
			if err != nil {
				return
			}
			if m.Type == chromedp.ConsoleError || m.Type == chromedp.ConsoleWarning || m.IsException() {
				b.mu.Lock()
				b.messages = append(b.messages, m.Source+" "+m.String()+" "+m.URL)
				b.mu.Unlock()
			}
		}
	}()
	t.Cleanup(func() {
		b.noErrors()
		cancel()
		<-done
	})
	b.size(1280, 900)
	return b
}

// noErrors fails on what the page wrote to its console; a violated Content-Security-Policy stands there too.
func (b *tab) noErrors() {
	b.t.Helper()
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, m := range b.messages {
		// A request that was given up, because the reader went elsewhere meanwhile, is no fault.
		if strings.Contains(m, "htmx:sendAbort") || strings.Contains(m, "htmx:afterRequest") {
			continue
		}
		if b.failing && (strings.Contains(m, "the server responded with a status of") ||
			strings.Contains(m, "Response Status Error Code")) {
			continue
		}
		if b.outage &&
			(strings.Contains(m, "net::ERR_") || strings.Contains(m, "error: htmx:") || strings.Contains(m, "503")) {
			continue
		}
		assert.Fail(b.t, "the page complained", m)
	}
}

func (b *tab) do(steps ...chromedp.Action[chromedp.Void]) {
	b.t.Helper()
	ctx, cancel := context.WithTimeout(b.ctx, patience)
	defer cancel()
	require.NoError(b.t, chromedp.Do(ctx, steps...))
}

func (b *tab) size(width, height int64) {
	b.t.Helper()
	b.do(chromedp.EmulateViewport(width, height))
}

func (b *tab) open(url string) {
	b.t.Helper()
	b.do(chromedp.Navigate(url))
}

// eval is the value of an expression.
func eval[T any](b *tab, expression string) T {
	b.t.Helper()
	ctx, cancel := context.WithTimeout(b.ctx, patience)
	defer cancel()
	v, err := chromedp.Run(ctx, chromedp.Evaluate[T](expression, chromedp.EvalAwaitPromise))
	require.NoError(b.t, err, expression)
	return v
}

// until waits for an expression to hold. A link may lead to another document meanwhile, so a failed look is no failure.
func (b *tab) until(expression string) {
	b.t.Helper()
	ctx, cancel := context.WithTimeout(b.ctx, patience)
	defer cancel()
	look := chromedp.Evaluate[bool]("!!(" + expression + ")")
	for {
		held, err := chromedp.Run(ctx, look)
		if err == nil && held {
			return
		}
		select {
		case <-ctx.Done():
			require.Fail(b.t, "it never came to hold", "%s\nlast error: %v\nthe page says:\n%s", expression, err,
				eval[string](b, "document.body.innerText"))
		case <-time.After(30 * time.Millisecond):
		}
	}
}

// row is the expression of a peer's row.
func row(id string) string {
	return `[...document.querySelectorAll("#part-peers tbody tr")].find(r => r.querySelector(".who bdi").textContent === ` + quoted(id) + `)`
}

// status is the expression of a peer's status in words.
func status(id string) string { return row(id) + `?.querySelector(".badge").textContent.trim()` }

func quoted(s string) string {
	raw, err := json.Marshal(s)
	if err != nil {
		panic(err) // a string always marshals
	}
	return string(raw)
}
