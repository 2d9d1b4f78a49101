//go:build browser

package browser

import (
	"net/http"
	"testing"

	"github.com/stretchr/testify/assert"
)

// Each node that is morphed is compared with all its later siblings. For a row of squares, that would freeze the tab.
func TestALargeGroupsPageUpdatesWithoutMorphingEachSquare(t *testing.T) {
	t.Parallel()
	s, b := startService(t), openTab(t)
	s.send(http.MethodPut, "/v1/workloads/orders", map[string]any{"subscriptions": []string{"s-{1..2000}"}})
	b.open(s.url("/groups/orders"))
	b.until(`document.querySelectorAll(".squares i.is-waiting").length === 2000`)
	eval[bool](b, `(window.morphed = 0, Idiomorph.defaults.callbacks.afterNodeMorphed = (node) => {
		if (node.parentElement?.matches(".squares")) window.morphed++;
	}, true)`)
	s.post("/v1/workloads/orders/pause", map[string]any{"subscriptions": []string{"s-{1..500}"}, "reason": "repair"})
	b.until(`document.querySelectorAll(".squares i.is-paused").length === 500`)
	assert.Equal(t, 2000, eval[int](b, `document.querySelectorAll(".squares i").length`))
	assert.Zero(t, eval[int](b, `window.morphed`))
}
