package agent

import (
	"regexp"
	"slices"
	"strings"
	"unicode"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/model/spelling"
)

// These limit the lines of standard error that are reported with a failure, to what the service stores.
const maxStderrLines, maxStderrBytes = 3, 150

var colours = regexp.MustCompile(`\x1b\[[0-9;]*[a-zA-Z]`)

// lastLines returns the last lines of standard error. It skips indented ones, which are usually the frames of a stack
// trace.
func lastLines(stderr string) string {
	lines := strings.FieldsFunc(colours.ReplaceAllString(stderr, ""), func(r rune) bool {
		return r == '\n' || r == '\r'
	})
	flush := slices.DeleteFunc(slices.Clone(lines), func(line string) bool { return line[0] == ' ' || line[0] == '\t' })
	if len(flush) > 0 {
		lines = flush
	}
	var words []string
	for _, line := range slices.Backward(lines) {
		line = strings.Join(strings.FieldsFunc(line, isBlank), " ")
		if len(words) == maxStderrLines ||
			len(words) > 0 && len(model.JoinLines(line+"\n"+strings.Join(words, "\n"))) > maxStderrBytes {
			break
		}
		if line != "" {
			words = slices.Insert(words, 0, spelling.CutEnd(line, maxStderrBytes))
		}
	}
	return strings.Join(words, "\n")
}

func isBlank(r rune) bool { return r == ' ' || !unicode.IsGraphic(r) }
