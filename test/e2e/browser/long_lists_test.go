//go:build browser

package browser

import (
	"fmt"
	"testing"

	"github.com/chromedp/chromedp"
)

func TestManyGroupsArePagedFromTheTopAndSuggested(t *testing.T) {
	t.Parallel()
	s, b := startService(t, "--heartbeat-timeout", "10m"), openTab(t)
	for i := range 210 {
		s.beat("w", map[string]any{"group": fmt.Sprintf("team-%03d", i)})
	}
	b.size(1280, 600)
	b.open(s.url("/"))
	b.click(`#part-fleet .pager a:last-child`)
	b.says("#part-fleet", "team-040")
	b.until(`Math.abs(document.getElementById("part-fleet").getBoundingClientRect().top) < 100`)
	b.click(`#part-fleet .pager a:first-child`)
	b.says("#part-fleet", "team-000")

	b.do(chromedp.SendKeys(chromedp.CSS("#group"), "M-20"))
	b.until(`document.getElementById("group").list.options.length === 10`)
}
