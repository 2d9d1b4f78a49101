package main

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// go test passes if its -run pattern matches nothing, so a renamed test would drop out of its target unnoticed.
func TestMakefile_SelectsOnlyTestsThatExist(t *testing.T) {
	t.Parallel()
	makefile, err := os.ReadFile(filepath.Join(root, "Makefile"))
	require.NoError(t, err)
	commands := regexp.MustCompile(`\$\(GO\) test .*-run '?([A-Z][^ ']*).*`).FindAllStringSubmatch(string(makefile), -1)
	require.NotEmpty(t, commands)
	for _, match := range commands {
		command, patterns := match[0], match[1]
		tags := strings.TrimPrefix(regexp.MustCompile(`-tags \S+`).FindString(command), "-tags ")
		packages := regexp.MustCompile(`\./[\w/]+`).FindAllString(command, -1)
		listed, err := goList(root, tags, packages...)
		require.NoError(t, err)
		var names []string
		for _, p := range listed {
			tests, err := readTests(p)
			require.NoError(t, err)
			for _, x := range tests {
				names = append(names, x.name)
			}
		}
		for pattern := range strings.SplitSeq(patterns, "|") {
			assert.True(t, slices.ContainsFunc(names, regexp.MustCompile(pattern).MatchString),
				"%s matches no test in %s", pattern, command)
		}
	}
}
