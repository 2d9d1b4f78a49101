package cli

import (
	"fmt"
	"io"
	"os"
	"strings"
)

// streams has the process's output and environment.
type streams struct {
	out, err io.Writer
	environ  []string
}

// printf prints to standard output. On a terminal, it fits each table among the arguments to the width.
func (s *streams) printf(format string, args ...any) {
	for i, arg := range args {
		if rows, isTable := arg.(table); isTable && len(rows) > 0 {
			if t := s.terminal(); t != nil {
				args[i] = t.render(rows)
			}
		}
	}
	_, _ = fmt.Fprintf(s.out, format, args...) // a closed pipe is no failure of the command
}

// forReader prepares a text for standard output. On a terminal, it unquotes each multi-line error message, and joins
// its lines with spaces.
func (s *streams) forReader(prose string) string {
	if s.terminal() == nil {
		return prose
	}
	return joinLines(prose)
}

func (s *streams) getenv(name string) string {
	for _, entry := range s.environ {
		if text, found := strings.CutPrefix(entry, name+"="); found {
			return text
		}
	}
	return ""
}

// warnf prints one line to the standard error.
func (s *streams) warnf(format string, args ...any) {
	text := fmt.Sprintf(format, args...)
	if s.errIsTerminal() {
		text = joinLines(text)
	}
	_, _ = fmt.Fprintln(s.err, "coordsvc:", text) // a closed pipe is no failure of the command
}

// errIsTerminal reports whether standard error is a terminal.
func (s *streams) errIsTerminal() bool {
	file, isFile := s.err.(*os.File)
	if !isFile {
		return false
	}
	info, err := file.Stat()
	return err == nil && info.Mode()&os.ModeCharDevice != 0
}
