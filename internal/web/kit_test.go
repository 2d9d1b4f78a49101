package web

import (
	"html"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func htmlOf(t *testing.T, n node) string {
	t.Helper()
	var b strings.Builder
	if n != nil {
		require.NoError(t, n.Render(t.Context(), &b))
	}
	return b.String()
}

func textOf(t *testing.T, n node) string {
	t.Helper()
	return html.UnescapeString(regexp.MustCompile(`<[^>]*>`).ReplaceAllString(htmlOf(t, n), ""))
}

func TestSay(t *testing.T) {
	assert.Equal(t, "<bdi>&lt;b&gt;{}</bdi> has 1,200.", htmlOf(t, textf("{} has {}.", "<b>{}", 1200)))
	assert.Nil(t, textf("by {}", ""))
	assert.Nil(t, textf("ended {}", textf("{} ago", nil)))
	for n, want := range []string{"", "1 runs in g", "2 run in g"} {
		assert.Equal(t, want, textOf(t, plural(n, "1 runs in {}", "{} run in {}", "g")))
	}
}
