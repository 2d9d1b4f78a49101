package coordsvc_test

import (
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// guide matches the pages that a user reads. The others are looked up.
var guide = regexp.MustCompile(`^(clients/\w+/)?README|^docs/(concepts|watch|deploys|tutorial|work-does-not-run|workers/|run/)`)

func TestGuidesShowOutput(t *testing.T) {
	t.Parallel()
	for name, text := range documents(t) {
		if !guide.MatchString(name) {
			continue
		}
		assert.Positive(t, strings.Count(text, "```console"), "%s shows no output", name)
	}
}

func TestEachLanguageHasTheSameHeadings(t *testing.T) {
	t.Parallel()
	docs := documents(t)
	want := anchors(docs["docs/workers/go.md"])[1:]
	assert.Equal(t, "write-a-step", want[0])
	for _, name := range []string{
		"clients/python/README.md", "clients/typescript/README.md", "clients/java/README.md", "docs/workers/agent.md",
	} {
		assert.Equal(t, want, anchors(docs[name])[1:], name)
	}
}

func TestTheReadmeOrTheReferenceLinksEveryPage(t *testing.T) {
	t.Parallel()
	docs := documents(t)
	links := strings.ReplaceAll(docs["README.md"], "(docs/", "(") + docs["docs/reference.md"]
	for name := range docs {
		if page, found := strings.CutPrefix(name, "docs/"); found && !strings.Contains(links, "("+page+")") {
			t.Errorf("neither links to %s", name)
		}
	}
}

// The page is generated from a scrape, which lacks a metric that has no series.
func TestTheReferenceHasEveryMetric(t *testing.T) {
	t.Parallel()
	golden, err := os.ReadFile("internal/app/testdata/metrics.golden")
	require.NoError(t, err)
	page := documents(t)["docs/metrics.md"]
	for _, found := range regexp.MustCompile(`# TYPE (\w+)`).FindAllStringSubmatch(string(golden), -1) {
		assert.Positive(t, strings.Count(page, "| `"+found[1]+"` |"), "give %s a series in scrape", found[1])
	}
}
