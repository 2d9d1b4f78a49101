package agent

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestStderrTail(t *testing.T) {
	t.Parallel()
	for written, want := range map[string]string{
		"": "", " \n\n": "", "a\nb\r\nc\n\nd": "b\nc\nd", "  indented\n": "indented",
		"\x1b[1;31mFATAL:\x1b[0m no\x00 role\n":                    "FATAL: no role",
		"Traceback:\n  File \"a.py\", line 1\nOSError: no table\n": "Traceback:\nOSError: no table",
		"java.sql.SQLException: refused\n\tat a.B.c(B.java:1)\n":   "java.sql.SQLException: refused",
		strings.Repeat("x", 1<<20) + "\nthe end\n":                 "the end",
		"before\nx" + strings.Repeat("é", 200):                     "x" + strings.Repeat("é", 73) + "…",
	} {
		assert.Equal(t, want, lastLines(written))
	}
}
