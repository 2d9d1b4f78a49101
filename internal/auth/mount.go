package auth

import (
	"errors"
	"os"
	"path"
	"path/filepath"
	"strings"
)

var errReplaced = errors.New("it is mounted by itself, and was replaced or removed outside the container, as many " +
	"editors do, so the service can no longer see it, and revoked tokens still work; restart the container")

// mount watches a file that is mounted by itself. Such a mount follows the file and not its name, so it keeps showing
// the old one after an editor has saved a new one.
type mount struct {
	// table is the path of the list of mounts.
	table string
	// point is where the file is mounted, and name was its name outside at the start. Both are "" for any other file.
	point, name string
}

const mountTable = "/proc/self/mountinfo"

func mountOf(file, table string) mount {
	file, _ = filepath.Abs(file)          // reading the file reports any error
	file, _ = filepath.EvalSymlinks(file) // likewise
	m := mount{table: table, point: strings.ReplaceAll(file, " ", `\040`)}
	source := m.source()
	if source == "" {
		return mount{}
	}
	m.name = path.Base(strings.TrimSuffix(source, "//deleted"))
	return m
}

// source returns the file's current path outside, to which Linux appends "//deleted" if it has none.
func (m mount) source() (source string) {
	const root, point = 3, 4         // see proc_pid_mountinfo(5)
	table, _ := os.ReadFile(m.table) // only Linux has it
	for line := range strings.Lines(string(table)) {
		if fields := strings.Fields(line); len(fields) > point && fields[point] == m.point {
			source = fields[root]
		}
	}
	return source
}

// isReplaced reports whether the file was deleted outside, or renamed, as to an editor's backup.
func (m mount) isReplaced() bool {
	if m.point == "" {
		return false
	}
	source := m.source()
	return source != "" && path.Base(source) != m.name
}
