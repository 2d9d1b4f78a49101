//go:build browser

package browser

import (
	"strconv"
	"strings"
	"testing"

	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func (b *tab) press(keys string) {
	b.t.Helper()
	b.do(chromedp.KeyEvent(keys))
}

const focused = `document.activeElement.closest("tr")?.querySelector("bdi").textContent`

func TestTheKeyboardSearchesWalksAndOpens(t *testing.T) {
	t.Parallel()
	s, b := startService(t), openTab(t)
	s.beatAll([]string{"alpha", "beta", "gamma"})
	b.open(s.url("/peers"))
	b.until(live)
	b.press("j")
	b.until(focused + ` === "alpha"`)
	b.press("jj")
	b.until(focused + ` === "gamma"`)
	b.press("jk")
	b.until(focused + ` === "beta"`)
	b.press(kb.Enter)
	b.until(`location.pathname === "/peers/beta"`)

	b.open(s.url("/peers"))
	b.press("/")
	b.until(`document.activeElement.id === "q"`)
	b.press("jk?/")
	// The driver types the first slash too, although the page has taken it.
	assert.True(t, strings.HasSuffix(eval[string](b, `document.getElementById("q").value`), "jk?/"),
		"who types does not steer")
}

func TestKeysAreExplainedAndSwitchedOff(t *testing.T) {
	t.Parallel()
	s, b := startService(t), openTab(t)
	s.beat("alpha", nil)
	b.open(s.url("/peers"))
	b.press("?")
	b.until(`document.getElementById("keys").open`)
	b.press("j")
	assert.False(t, eval[bool](b, `!!(`+focused+`)`), "the help is modal")
	assert.Empty(t, b.violations(everyRule))
	b.do(chromedp.Click(chromedp.CSS(`#toggle-keys`)))
	b.until(`document.getElementById("keys-state").textContent === "They are switched off."`)
	b.press(kb.Escape)
	b.until(`!document.getElementById("keys").open`)

	b.open(s.url("/peers"))
	b.press("j?")
	assert.False(t, eval[bool](b, `!!(`+focused+`) || document.getElementById("keys").open`), "they are still off")
	b.do(chromedp.Click(chromedp.CSS(`#show-keys`)), chromedp.Click(chromedp.CSS(`#toggle-keys`)))
	b.press(kb.Escape)
	b.press("j")
	b.until(focused + ` === "alpha"`)
}

func TestTheFocusIsNeverUnderTheStickyHeader(t *testing.T) {
	t.Parallel()
	s, b := startService(t), openTab(t)
	var ids []string
	for i := range 45 {
		ids = append(ids, "worker-"+strconv.Itoa(100+i))
	}
	s.beatAll(ids)
	b.open(s.url("/peers"))
	b.until(live)
	for range 44 {
		b.press("j")
	}
	for range 44 {
		b.press("k")
		covered := eval[float64](b,
			`document.querySelector("thead th").getBoundingClientRect().bottom - document.activeElement.getBoundingClientRect().top`)
		require.LessOrEqual(t, covered, 0.5, "%s is covered", eval[string](b, focused))
	}
}

func TestPaperShowsTheDataAndNothingToPress(t *testing.T) {
	t.Parallel()
	s, b := startService(t), openTab(t)
	s.beat("alpha", nil)
	b.open(s.url("/peers"))
	b.until(live)
	_, err := chromedp.Call(b.ctx, emulation.SetEmulatedMedia, emulation.SetEmulatedMediaParams{Media: "print"})
	require.NoError(t, err)
	shown := eval[[]string](b,
		`[...document.querySelectorAll("a, button, input, select")].filter(e => e.offsetParent && !e.closest("td, th, .tiles, .brand, p, .foot")).map(e => e.outerHTML)`)
	assert.Empty(t, shown)
	assert.True(t, eval[bool](b, row("alpha")+`.offsetParent !== null`))
	assert.Equal(t, "rgba(0, 0, 0, 0)", eval[string](b, `getComputedStyle(document.body).backgroundColor`))
}
