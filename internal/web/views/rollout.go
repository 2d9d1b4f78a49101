package views

// Segment is a part of a bar of subscriptions. Kind chooses its fill, and X and Width are percentages.
type Segment struct{ Kind, X, Width string }

// Chart shows a group's subscriptions over time. Label says the same in words.
type Chart struct {
	Label string
	// Top and Middle label the vertical axis, and Ticks the horizontal one at even distances.
	Top, Middle string
	Ticks       []Node
	Bands       []Band
	Crashes     []Marker
	// Now is a percentage, or "" if the chart has ended. Deadlines reach from there to the right.
	Now       string
	Deadlines []Deadline
}

// Band is the area of one Segment's Kind. Path has coordinates from 0 to 1.
type Band struct{ Kind, Path string }

// Marker is a moment on a Chart. X is a percentage.
type Marker struct{ X, Title string }

// Deadline is the bar for the remaining time of a drain. Y and Width are percentages.
type Deadline struct{ Y, Width, Title string }

// WorkerSection has the tiles of one version. More links the workers without a tile.
type WorkerSection struct {
	Title, More Node
	Tiles       []WorkerTile
}

// WorkerTile is one worker. Kind chooses its colour, and Face tells the same by a sign, a count or a countdown.
type WorkerTile struct {
	ID, Kind, Href string
	Face, About    Node
}

// Search is a form that leads to a list.
type Search struct {
	Action, Placeholder string
	Keep                []Hidden
}
