//go:build browser

package browser

import (
	"path/filepath"
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/stretchr/testify/assert"
)

// try opens a call by its anchor, and sends its example. It returns the selector of the call's block.
func (b *tab) try(operation, status string) string {
	b.t.Helper()
	block := `.opblock[id$="-` + operation + `"]`
	eval[string](b, `location.hash = `+quoted(operation))
	b.until(`(document.querySelector(` + quoted(block+" textarea") + `)?.value ?? "none") !== "" && ` +
		`!!document.querySelector(` + quoted(block+" .execute") + `)`)
	b.click(block + " .execute")
	b.says(block+" .live-responses-table tbody .response-col_status", status)
	return block
}

func TestTheFirstCallsSucceedAsTheyStandWithATokenAndBelowAPath(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "tokens.yaml")
	admin := newToken(t, file, "admin")
	s, b := startService(t, "--auth-file", file, "--base-path=/coord"), openTab(t)
	b.failing = true // the page that asks for the token has the status 401
	b.open(s.url("/docs/#schema-Orphan"))
	b.do(chromedp.SetValue(chromedp.CSS("#token"), "wrong"), chromedp.Click(chromedp.CSS("#sign-in button")))
	b.says("#fault", "token")
	b.do(chromedp.SetValue(chromedp.CSS("#token"), " "+admin), chromedp.Click(chromedp.CSS("#sign-in button")))
	b.says("#model-Orphan", "opened_at")

	b.says(b.try("postHeartbeat", "200")+" .curl", s.url("/v1/heartbeats"))
	b.try("postShutdown", "202")
	b.says(b.try("listOrphans", "200")+" .live-responses-table", "invoices")
	b.try("createWebhook", "201") // last, so that the example's address gets no call

	b.do(chromedp.SendKeys(chromedp.CSS(".operation-filter-input"), "dismiss"))
	b.until(`[...document.querySelectorAll(".opblock")].map(e => e.id).sort().join() === ` +
		`"operations-orphans-dismissOrphan,operations-orphans-dismissOutage"`)
	assert.Empty(t, eval[[]string](b,
		`performance.getEntriesByType("resource").map(e => e.name).filter(url => !url.startsWith(`+quoted(s.url("/"))+`))`))
}
