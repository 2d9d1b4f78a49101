package cli

import (
	"cmp"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"golang.org/x/term"

	"github.com/coordsvc/coordsvc/internal/model"
)

// terminal formats tables for a person. A pipe gets table.String.
type terminal struct {
	width  int
	colour bool
	now    time.Time
}

// terminal returns the terminal on standard output, or nil if the output is redirected.
func (s *streams) terminal() *terminal {
	file, isFile := s.out.(*os.File)
	if !isFile {
		return nil
	}
	width, _, err := term.GetSize(int(file.Fd()))
	if err != nil {
		return nil
	}
	const usualWidth = 80 // a serial console reports no size
	return &terminal{
		width: cmp.Or(width, usualWidth), colour: s.getenv("NO_COLOR") == "" && s.getenv("TERM") != "dumb",
		now: time.Now(),
	}
}

// role determines how a table's column is formatted on a terminal.
type role int

const (
	// shortenable cells lose their middle if the table is too wide.
	shortenable role = iota
	// whole cells are never shortened.
	whole
	// state cells are coloured, and the rows are sorted by them, with trouble first.
	state
	// outcome cells are coloured. Their rows are a history, which keeps its order.
	outcome
	// instant cells show an age instead of a timestamp.
	instant
	// remark is prose, which moves below its row if the table is too wide.
	remark
	// detail is like remark, but keeps its heading as a label.
	detail
	// lastError is like detail, and replaces a remark that it repeats.
	lastError
	// verbatim is like detail, but belongs to the user, so its timestamps stay.
	verbatim
)

func (r role) isProse() bool { return r == remark || r == detail || r == lastError }

// columnHeading is a cell of a table's first row that gives its column a role. A plain string is shortenable.
type columnHeading struct {
	text string
	role role
}

func (h columnHeading) String() string { return h.text }

func (r role) heading(text string) columnHeading { return columnHeading{text, r} }

func roleOf(cell any) role {
	h, _ := cell.(columnHeading)
	return h.role
}

type column struct {
	role role
	// cells begins with the heading.
	cells []string
	width int
}

func (c *column) hasOnly(texts ...string) bool {
	return !slices.ContainsFunc(c.cells[1:], func(cell string) bool { return !slices.Contains(texts, cell) })
}

const (
	columnGap = 2
	// minColumnWidth is the minimum width of a shortened column, which still tells two pods of one deployment apart.
	minColumnWidth = 12
)

func widthOfAll(columns []*column) (sum int) {
	for _, c := range columns {
		sum += c.width + columnGap
	}
	return sum - columnGap
}

func (t *terminal) render(rows table) string {
	rows = troubleFirst(rows)
	columns, below := t.fit(t.columnsOf(rows))
	var text strings.Builder
	for row := range rows {
		text.WriteString(t.line(columns, row) + "\n")
		if row > 0 {
			text.WriteString(t.notes(below, row))
		}
	}
	return text.String()
}

func (t *terminal) columnsOf(rows table) (columns []*column) {
	for i := range rows[0] {
		c := &column{role: roleOf(rows[0][i])}
		for _, row := range rows {
			cell := joinLines(cellText(row[i]))
			if c.role == instant || c.role.isProse() {
				cell = t.withAges(cell)
			}
			c.cells = append(c.cells, cell)
			c.width = max(c.width, widthOf(cell))
		}
		columns = append(columns, c)
	}
	return columns
}

// fit shortens and moves columns until the table fits the width. It returns the columns that stay in the row, and those
// that go below it.
func (t *terminal) fit(columns []*column) (inRow, below []*column) {
	tooWide := func() bool { return widthOfAll(columns) > t.width }
	moveLast := func(matches func(*column) bool) (moved []*column) {
		for i := len(columns) - 1; i > 0 && tooWide(); i-- {
			if matches(columns[i]) {
				moved = slices.Insert(moved, 0, columns[i])
				columns = slices.Delete(columns, i, i+1)
			}
		}
		return moved
	}
	moveLast(func(c *column) bool { return c.hasOnly(emptyCell) })
	below = moveLast(func(c *column) bool { return c.role.isProse() || c.role == verbatim })
	moveLast(func(c *column) bool { return c.hasOnly(emptyCell, "0") })
	for tooWide() {
		var widest *column
		for _, c := range columns {
			canShrink := c.role == shortenable && c.width > max(minColumnWidth, widthOf(c.cells[0]))
			if canShrink && (widest == nil || c.width > widest.width) {
				widest = c
			}
		}
		if widest == nil {
			break
		}
		widest.width--
	}
	labelled := moveLast(func(c *column) bool { return c.role != state && c.role != outcome })
	return columns, append(labelled, below...)
}

func (t *terminal) line(columns []*column, row int) string {
	var text strings.Builder
	for _, c := range columns {
		cell := shorten(c.cells[row], c.width)
		padding := strings.Repeat(" ", c.width-widthOf(cell)+columnGap)
		if code := colourOf(cell); t.colour && (c.role == state || c.role == outcome) && code != "" {
			cell = "\x1b[" + code + "m" + cell + "\x1b[0m"
		}
		text.WriteString(cell + padding)
	}
	return strings.TrimRight(text.String(), " ")
}

// notes returns the indented lines below a row.
func (t *terminal) notes(below []*column, row int) string {
	var parts []string
	for _, c := range below {
		heading, cell := c.cells[0], c.cells[row]
		// A failing step's note is its error, which the column ERROR repeats with its time.
		if c.role == lastError {
			parts = slices.DeleteFunc(parts, func(part string) bool { return strings.Contains(cell, part) })
		}
		switch {
		case cell == emptyCell:
		case c.role == remark:
			parts = append(parts, cell)
		default:
			parts = append(parts, strings.ToLower(heading)+": "+cell)
		}
	}
	var text strings.Builder
	for _, line := range wrap(strings.Join(parts, "; "), t.width-columnGap) {
		text.WriteString("  " + line + "\n")
	}
	return text.String()
}

// ownTimestamp matches the timestamps that the commands write themselves. Any other may be part of a user's text.
var ownTimestamp = regexp.MustCompile(`(^|\b(?:until|since) )(\d{4}-\d\d-\d\dT\d\d:\d\d:\d\dZ)`)

func (t *terminal) withAges(cell string) string {
	return ownTimestamp.ReplaceAllStringFunc(cell, func(found string) string {
		parts := ownTimestamp.FindStringSubmatch(found)
		at, err := time.Parse(time.RFC3339, parts[2])
		age := t.now.Sub(at)
		switch {
		case err != nil:
			return found
		case parts[1] == "until " && age > 0:
			return "until " + roughly(age) + " ago"
		case parts[1] != "":
			return "for " + roughly(age.Abs())
		case age < 0:
			return "in " + roughly(-age)
		}
		return roughly(age) + " ago"
	})
}

// The terminal's codes for the colours of states.
const red, green, yellow = "31", "32", "33"

// troubleFirst sorts a table with a state column, the most urgent state first. Other tables keep their order.
func troubleFirst(rows table) table {
	i := slices.IndexFunc(rows[0], func(h any) bool { return roleOf(h) == state })
	if i < 0 {
		return rows
	}
	rank := func(row []any) int { return urgencyRank(cellText(row[i])) }
	sorted := slices.Clone(rows)
	slices.SortStableFunc(sorted[1:], func(a, b []any) int { return rank(a) - rank(b) })
	return sorted
}

// urgencyRank is lower for a state that needs attention sooner.
func urgencyRank(state string) int {
	switch colour := colourOf(state); {
	case state == "down":
		return 0
	case colour == red:
		return 1
	case state == model.WordWithoutWorker: // in the other yellow states, the work runs or is meant to rest
		return 2
	case colour == yellow:
		return 3
	case state == string(model.Stopped):
		return 5
	}
	return 4
}

// quotedText matches what printable has quoted.
var quotedText = regexp.MustCompile(`"(?:[^"\\]|\\.)*"`)

// joinLines unquotes each text in a line that was quoted because of its line breaks, and joins its lines with spaces.
func joinLines(line string) string {
	return quotedText.ReplaceAllStringFunc(line, func(quoted string) string {
		text, err := strconv.Unquote(quoted)
		joined := strings.Join(strings.Fields(text), " ")
		if err != nil || !strings.Contains(text, "\n") || printable(joined) != joined {
			return quoted
		}
		return joined
	})
}

func colourOf(state string) string {
	switch state {
	case "fine", "healthy", model.WordRunning, "complete":
		return green
	case "changing", "draining", model.WordHandingOver, model.WordWithoutWorker, "resting", "paused", "progressing":
		return yellow
	case "degraded", "down", "stale", "overdue", "failing", "failed", "crashed", "stalled",
		model.WordCrashLoop, model.WordConflict:
		return red
	}
	return ""
}
