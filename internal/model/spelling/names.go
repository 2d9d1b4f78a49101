package spelling

import (
	"regexp"
	"strings"
)

// Shorten cuts the middle out of a name that has more than the given bytes, because the names of pods and partitions
// differ at their ends.
func Shorten(name string, limit int) string {
	const ellipsis = "…"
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
