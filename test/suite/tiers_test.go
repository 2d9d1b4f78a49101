package main

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

const root = "../.."

func TestTiers_RunEveryTestAndTheGateRunsNoneTwice(t *testing.T) {
	t.Setenv("CORE_FOLLOWS", "no")
	listings := map[string][]test{}
	list := func(s stage) []test {
		if listings[s.tags+s.packages] == nil {
			var err error
			listings[s.tags+s.packages], err = listTests(root, s)
			require.NoError(t, err)
		}
		return listings[s.tags+s.packages]
	}
	runs := map[string][]string{}
	for _, tier := range tiers() {
		for _, s := range slices.DeleteFunc(tier.stages, func(s stage) bool { return s.target != "" }) {
			for _, x := range slices.DeleteFunc(slices.Clone(list(s)), func(x test) bool { return !s.takes(x) }) {
				runs[x.pkg+" "+x.name] = append(runs[x.pkg+" "+x.name], tier.name)
				assert.False(t, s.cached && x.startsProcesses, "%s may be answered from the cache", x.name)
			}
		}
	}
	for _, name := range coreTests() {
		assert.Contains(t, runs[name], "core", name)
	}
	for _, x := range list(stage{packages: "./...", tags: "e2e,engines,clients,browser,compat,timed"}) {
		in := strings.Replace(strings.Join(slices.Compact(runs[x.pkg+" "+x.name]), " "), "core ", "", 1)
		assert.Regexp(t, `^((quick|processes)( race)?|engines|clients|browser|race|compat)( timed)?$|^timed$`, in,
			"%s %s", x.pkg, x.name)
		assert.Equal(t, x.timed, strings.HasSuffix(in, "timed"), x.name)
	}
	assert.Equal(t, []string{"core", "engines", "timed"}, runs["./test/e2e TestNobodySeesTheLeaderGo"])
}

func TestTiers_NameOnlyInputsThatExist(t *testing.T) {
	t.Parallel()
	for _, tier := range tiers() {
		for input := range strings.FieldsSeq(tier.inputs + " " + sharedInputs) {
			pattern := strings.NewReplacer(":(glob)", "", "/*.go", "").Replace(input)
			found, err := filepath.Glob(filepath.Join(root, pattern))
			require.NoError(t, err)
			assert.NotEmpty(t, found, "%s: %s", tier.name, input)
		}
	}
}
