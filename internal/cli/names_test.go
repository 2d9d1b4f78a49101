package cli

import (
	"bytes"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestSplitNames_ReadsAListUnlessThatNameExists(t *testing.T) {
	for typed, want := range map[string][]string{
		"a": {"a"}, "a , b,": {"a", "b"}, "x,y": {"x,y"}, "p-{eu,us},q-{0..3}": {"p-{eu,us}", "q-{0..3}"}, "": {""},
		", ,": {", ,"},
	} {
		assert.Equal(t, want, splitNames([]string{typed}, func(name string) bool { return name == "x,y" }), typed)
	}
}

func TestWarnOfOddNames(t *testing.T) {
	for name, want := range map[string]string{
		"members.TXT": "no file is read", `"a"`: "has a quote", "\u201ca\u201d": "has a quote", "inv-*": "no wildcard",
		"\ufeffa": "byte order mark", "stock - mail": "indent", "tenant-a.example": "^$", "my orders": "^$",
	} {
		var said bytes.Buffer
		(&streams{err: &said}).warnOfOddNames(name)
		assert.Regexp(t, want, said.String(), name)
	}
}
