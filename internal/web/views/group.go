package views

import (
	"strings"

	"github.com/a-h/templ"
)

// Map shows the subscriptions of a group as squares, in a row for each worker.
type Map struct {
	Sections []MapSection
	// Dense makes the squares small. Scale says how many subscriptions one square stands for.
	Dense bool
	Scale Node
	// Legend has the kinds of squares that occur.
	Legend []Choice
}

// MapSection has the workers of one version.
type MapSection struct {
	Title Node
	Rows  []MapRow
}

// MapRow is one worker, or several. A Wide row has its squares below its name.
type MapRow struct {
	ID        string
	Who, Note Node
	Squares   []Squares
	Wide      bool
}

// Squares is a run of identical squares. Kind selects their shape and colour.
type Squares struct {
	Kind, Title string
	Count       int
}

// drawSquares builds its HTML directly, because a template would be too slow for 20,000 squares.
func drawSquares(all []Squares) string {
	var html strings.Builder
	for _, s := range all {
		square := `<i class="is-` + templ.EscapeString(s.Kind)
		if s.Title != "" {
			square += `" title="` + templ.EscapeString(s.Title)
		}
		html.WriteString(strings.Repeat(square+`"></i>`, s.Count))
	}
	return html.String()
}

// Track is one row of a timeline. Label is its text for screen readers.
type Track struct {
	Label     string
	Stretches []Stretch
}

// Stretch is a part of a Track. X and Width are percentages.
type Stretch struct {
	Kind, X, Width, Label, Title string
	// Colour is the number of a worker's colour, or 0.
	Colour int
}
