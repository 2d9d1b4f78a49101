package breaks

import (
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/test/program"
)

func TestCompare(t *testing.T) {
	t.Parallel()
	list := []entry{
		{Differences: map[string][]string{"TestFlags": {"--old"}, "TestGo": {"Old: removed"}}},
		{Differences: map[string][]string{"TestFlags": {"--older"}}},
	}
	for name, c := range map[string]struct {
		test                  string
		found, unlisted, gone []string
	}{
		"all are listed":          {"TestFlags", []string{"--older", "--old"}, nil, nil},
		"one is not listed":       {"TestFlags", []string{"--old", "--older", "--oldest"}, []string{"--oldest"}, nil},
		"listed for another test": {"TestChart", []string{"--old"}, []string{"--old"}, nil},
		"one has been undone":     {"TestFlags", []string{"--old"}, nil, []string{"--older"}},
	} {
		unlisted, gone := compare(list, c.test, c.found)
		assert.ElementsMatch(t, c.unlisted, unlisted, name)
		assert.ElementsMatch(t, c.gone, gone, name)
	}
}

func TestReadList_EachBreakHasItsStepInTheChangelog(t *testing.T) {
	t.Parallel()
	changelog, err := os.ReadFile(program.Path(t, "CHANGELOG.md"))
	require.NoError(t, err)
	newest := strings.Split(string(changelog), "\n## ")[1]
	_, steps, _ := strings.Cut(newest, "\n### Do before you upgrade\n")
	steps, _, _ = strings.Cut(steps, "\n### ")
	for _, e := range readList(t) {
		assert.NotEmpty(t, e.Step)
		assert.NotEmpty(t, e.Differences, e.Step)
		assert.Equal(t, 1, strings.Count(steps, "\n- "+e.Step), "exactly one step must begin with %q", e.Step)
	}
}
