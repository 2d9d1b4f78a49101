// Package breaks has the list of deliberate differences from the baseline, which is the newest release. The tests of
// compatibility accept a difference only if breaks.yaml names it.
package breaks

import (
	"bytes"
	_ "embed"
	"errors"
	"io"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"go.yaml.in/yaml/v4"
)

//go:embed breaks.yaml
var listText []byte

// entry is one deliberate break. breaks.yaml describes the fields.
type entry struct {
	Step        string              `yaml:"step"`
	Differences map[string][]string `yaml:"differences"`
}

func readList(tb testing.TB) (list []entry) {
	tb.Helper()
	decoder := yaml.NewDecoder(bytes.NewReader(listText))
	decoder.KnownFields(true)
	if err := decoder.Decode(&list); !errors.Is(err, io.EOF) { // after a release, the file has only its comment
		require.NoError(tb, err, "test/breaks/breaks.yaml")
	}
	return list
}

// Check fails a test unless the differences that it has found are exactly those that the list has under its name. So a
// test calls it once.
func Check(tb testing.TB, found []string) {
	tb.Helper()
	unlisted, gone := compare(readList(tb), tb.Name(), found)
	if len(unlisted) > 0 {
		tb.Errorf("this breaks programs that were written for the last release:\n\t%s\n"+
			"Undo it. If users gain from the break, add it to test/breaks/breaks.yaml under %s.",
			strings.Join(unlisted, "\n\t"), tb.Name())
	}
	if len(gone) > 0 {
		tb.Errorf("remove this from test/breaks/breaks.yaml, because it is no longer a difference:\n\t%s",
			strings.Join(gone, "\n\t"))
	}
}

func compare(list []entry, test string, found []string) (unlisted, gone []string) {
	var listed []string
	for _, e := range list {
		listed = append(listed, e.Differences[test]...)
	}
	return Lost(found, listed), Lost(listed, found)
}

// Lost returns the items of before that after lacks, sorted and each once.
func Lost(before, after []string) []string {
	sorted := slices.Compact(slices.Sorted(slices.Values(before)))
	return slices.DeleteFunc(sorted, func(item string) bool { return slices.Contains(after, item) })
}
