package cli

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"
	"text/tabwriter"
)

// table is text in aligned columns. Its first row is the heading.
type table [][]any

const emptyCell = "-"

func cellText(cell any) string { return cmp.Or(printable(fmt.Sprint(cell)), emptyCell) }

// String returns the form that scripts read.
func (t table) String() string {
	var text strings.Builder
	columns := tabwriter.NewWriter(&text, 0, 0, 2, ' ', 0)
	for _, row := range t {
		cells := make([]string, len(row))
		for i, cell := range row {
			cells[i] = cellText(cell)
		}
		_, _ = fmt.Fprintln(columns, strings.Join(cells, "\t")) // a builder takes everything
	}
	_ = columns.Flush()
	return text.String()
}

// printable quotes a user's text if it has characters that a terminal could interpret as control codes.
func printable(text string) string {
	if strings.ContainsFunc(text, func(r rune) bool { return !strconv.IsPrint(r) }) {
		return strconv.Quote(text)
	}
	return text
}
