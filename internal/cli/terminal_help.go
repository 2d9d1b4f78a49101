package cli

import (
	"regexp"
	"strings"

	"github.com/spf13/cobra"
)

// fitHelp wraps the help of a command, and of those below it, to the width of the terminal.
func (s *streams) fitHelp(c *cobra.Command) {
	for _, sub := range c.Commands() { // first, because they inherit the parent's function
		s.fitHelp(sub)
	}
	show := c.HelpFunc()
	c.SetHelpFunc(func(cmd *cobra.Command, args []string) {
		t := s.terminal()
		if t == nil {
			show(cmd, args)
			return
		}
		var text strings.Builder
		cmd.SetOut(&text)
		show(cmd, args)
		cmd.SetOut(s.out)
		s.printf("%s", t.help(text.String()))
	})
}

// help reflows paragraphs, and wraps descriptions beside their entries. Examples stay whole, for copying.
func (t *terminal) help(text string) string {
	const narrowestDescription, indentBelow = 36, 10
	// A line break inside a paragraph. A heading is too short to match.
	brokenSentence := regexp.MustCompile(`(?m)^(\S.{40,})\n(\S)`)
	// The name of a command, a flag or a setting, before its description. Only one space follows the longest
	// command, and a YAML key does not count.
	entry := regexp.MustCompile(`^(?: {2,6}[^\s:]+(?: \S+){0,2} {2,}| {2}[a-z-]{12,} | {10})`)
	for brokenSentence.MatchString(text) {
		text = brokenSentence.ReplaceAllString(text, "$1 $2")
	}
	var lines []string
	for line := range strings.SplitSeq(text, "\n") {
		prefix := entry.FindString(line)
		isExample := prefix == "" && strings.HasPrefix(line, " ")
		if widthOf(line) <= t.width || isExample {
			lines = append(lines, line)
			continue
		}
		description := line[len(prefix):]
		if t.width-widthOf(prefix) < narrowestDescription && strings.TrimSpace(prefix) != "" {
			lines = append(lines, strings.TrimRight(prefix, " "))
			prefix = strings.Repeat(" ", indentBelow)
		}
		for _, part := range wrap(description, t.width-widthOf(prefix)) {
			lines = append(lines, prefix+part)
			prefix = strings.Repeat(" ", widthOf(prefix))
		}
	}
	return strings.Join(lines, "\n")
}
