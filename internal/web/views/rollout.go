package views

// Segment is a part of a bar of subscriptions. Kind chooses its fill, and X and Width are percentages.
type Segment struct{ Kind, X, Width string }

// Chart shows a group's subscriptions over time. Label is its text for screen readers.
type Chart struct {
	Label string
	// Top and Middle label the vertical axis, and Ticks the horizontal one at even distances.
	Top, Middle string
	Ticks       []Node
	Bands       []Band
	Crashes     []Marker
	// Now is the position of the present as a percentage, or "" if the chart has ended. Deadlines extend from there to
	// the right.
	Now       string
	Deadlines []Deadline
}

// Band is the area of one Segment's Kind. Path has coordinates from 0 to 1.
type Band struct{ Kind, Path string }

// Marker marks a point in time on a Chart. X is a percentage.
type Marker struct{ X, Title string }

// Deadline is the bar for the remaining time of a drain. Y and Width are percentages.
type Deadline struct{ Y, Width, Title string }

// WorkerSection has the tiles of one version's workers. More is the link to the workers that did not fit.
type WorkerSection struct {
	Title, More Node
	Tiles       []WorkerTile
}

// WorkerTile is the tile of one worker. Kind selects its colour, and Face is its symbol, count or countdown.
type WorkerTile struct {
	ID, Kind, Href string
	Face, About    Node
}

// Search is a form that leads to a list.
type Search struct {
	Action, Placeholder string
	Keep                []Hidden
}
