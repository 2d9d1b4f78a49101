package spelling

import (
	"regexp"
	"strings"
)

const ellipsis = "…"

// CutEnd makes a text valid UTF-8 of at most the given bytes. If that loses its end, a mark says so.
func CutEnd(text string, limit int) string {
	if len(text) <= limit {
		return strings.ToValidUTF8(text, "")
	}
	return strings.ToValidUTF8(text[:limit-len(ellipsis)], "") + ellipsis
}

// Shorten cuts the middle out of a name that has more than the given bytes, because the names of pods and partitions
// differ at their ends.
func Shorten(name string, limit int) string {
	if len(name) <= limit {
		return name
	}
	head := (limit - len(ellipsis)) / 2
	tail := limit - len(ellipsis) - head
	return strings.ToValidUTF8(name[:head], "") + ellipsis + strings.ToValidUTF8(name[len(name)-tail:], "")
}

var plainWord = regexp.MustCompile(`^\w[\w./:=-]*$`)

// ShellWord quotes a name for a command that a person may paste into a shell.
func ShellWord(name string) string {
	if plainWord.MatchString(name) {
		return name
	}
	return "'" + strings.ReplaceAll(name, "'", `'\''`) + "'"
}
