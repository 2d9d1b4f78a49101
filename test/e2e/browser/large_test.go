//go:build e2e

package browser

import (
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// Each node that is morphed is compared with all its later siblings. For a row of squares, that would freeze the tab.
func TestALargeGroupsPageUpdatesWithoutMorphingEachSquare(t *testing.T) {
	t.Parallel()
	s, b := startService(t), openTab(t)
	r, err := http.NewRequestWithContext(t.Context(), http.MethodPut, s.url("/v1/workloads/orders"),
		strings.NewReader(`{"subscriptions": ["s-{1..2000}"]}`))
	require.NoError(t, err)
	r.Header.Set("Content-Type", "application/json")
	w, err := http.DefaultClient.Do(r)
	require.NoError(t, err)
	require.NoError(t, w.Body.Close())
	require.Less(t, w.StatusCode, 300)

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
