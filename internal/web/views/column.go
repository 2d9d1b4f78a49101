package views

import "cmp"

// Column is one column of a table.
type Column struct {
	Name string
	// Width is zero for a column that takes the remaining room.
	Width Width
	// Wide makes the column's cells take a whole line on a phone.
	Wide bool
	// Steady keeps the column even if it is empty, so that the layout does not shift when it gets content.
	Steady bool
}

// Class returns the column's class in the style sheet.
func (c Column) Class() string { return "c-" + string(cmp.Or(c.Width, "rest")) }

// Width names a column width that the style sheet defines.
type Width string

// The widths are named after their usual content.
const (
	WidthStatus        Width = "status"
	WidthSeen          Width = "seen"
	WidthDrain         Width = "drain"
	WidthSubscriptions Width = "subs"
	WidthLoad          Width = "load"
	WidthVersion       Width = "ver"
	WidthSparkline     Width = "spark"
	WidthFate          Width = "fate"
	WidthAge           Width = "age"
	WidthShare         Width = "share"
	WidthCount         Width = "count"
	WidthLeft          Width = "left"
	WidthInFlight      Width = "flight"
	WidthWork          Width = "work"
	WidthOwner         Width = "owner"
	WidthState         Width = "state"
	WidthWhen          Width = "when"
	WidthEvents        Width = "events"
	WidthRollout       Width = "rollout"
	WidthPart          Width = "part"
	WidthParts         Width = "parts"
)
