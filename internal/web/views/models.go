package views

import "github.com/a-h/templ"

// Node is any piece of a page. Models use nil for what is absent.
type Node = templ.Component

// Page has the data for the layout around a page's content.
type Page struct {
	Title, Icon string
	// Theme is light, dark or "" for the system's. Zone is utc or local.
	Theme, Zone string
	// Source is the URL from which the page updates itself. It is "" for a frozen page or a form.
	Source string
	// Pause is the link that pauses or resumes live updates. It is nil on a form.
	Pause *Link
	// Base is the base path, and Asset returns the address of a static file.
	Base, Home          string
	Asset               func(name string) string
	Zones, Themes       []Link
	Vitals, Groups      Node
	Version, Replica    string
	ReadOnly, HasResult bool
	// Tabs are the main navigation, and Pages is the second level for the current tab or group.
	Tabs, Pages []Link
	// Search is nil on a page that has a filter of its own.
	Search *Search
	// User is nil without authentication.
	User *User
}

// User is the person who is logged in.
type User struct{ Name, Scope string }

// Login is the page that asks for a token. Fault says why the last one was refused.
type Login struct {
	Theme, Action, Next, Fault string
	// SignOn is the link that begins single sign-on, or "".
	SignOn string
	Asset  func(name string) string
}

// Link leads to a page, or to the confirmation of an action.
type Link struct {
	Label, Href string
	// Current is true for the link to the page that is shown.
	Current bool
}

// Status is a badge. Key chooses its icon and colour.
type Status struct{ Key, Label string }

// Tile is a box that shows a count, and links to the list of the counted records.
type Tile struct {
	Status
	Count, Note, Href string
	Active            bool
}

// The tones of a banner. There is no red one, because red is reserved for work that needs an operator.
const (
	ToneInfo = "info"
	ToneWarn = "warn"
)

// Result is the outcome of an action. It is passed to the next page in a cookie.
type Result struct {
	Tone  string `json:"tone"`
	Title string `json:"title"`
	Text  string `json:"text,omitempty"`
}

// Panel is a table or a list with a heading. Its HTML id is "part-" followed by ID.
type Panel struct {
	ID, Count string
	Title     Node
	// Links stand beside the heading.
	Links []Link
	// Form stands below the heading.
	Form Node
	Bulk *Bulk
	// Without Columns, the rows are the items of a list.
	Columns []Column
	Rows    []Row
	// None is shown if there are no rows. Notes and Pages follow the rows.
	None  Node
	Notes []Node
	Pages []Link
}

// Row is one row of a Panel. Key selects its colour, as in a Status.
type Row struct {
	ID, Key string
	Cells   []Node
	// Section is a heading that the row stands under.
	Section string
	// Pick is the value of the row's checkbox for bulk actions, and Name is its label for screen readers.
	Pick, Name string
	// Urgent highlights the row's edge, Done dims the row, and Slim keeps it on one line.
	Urgent, Done, Slim bool
}

// Bulk is the form for bulk actions above a table. Field is the name of the rows' checkboxes.
type Bulk struct {
	Field, Total string
	Hidden       []Hidden
	Buttons      []Link
}

// Fact is one entry of a description list.
type Fact struct {
	Name  string
	Value Node
}

// Spark is a sparkline. Path and Late are SVG paths, and Late has the bars above the line at the height Limit.
type Spark struct{ Path, Late, Limit, Label, Width string }

// Filter is the search form above a list. Keep has the query parameters that have no control in it. Without a
// Placeholder, it has no search box.
type Filter struct {
	Action, Q, Placeholder, Clear string
	Fields                        []Field
	Keep                          []Hidden
	// Chip shows a filter that has no control, and Without is the URL without that filter.
	Chip    Node
	Without string
}

// Hidden is a hidden form field.
type Hidden struct{ Name, Value string }

// Field is a line of text, a select if it has Choices, or a checkbox.
type Field struct {
	Name, Label, Hint, Value, Max, Placeholder string
	// Key is the field's name in the API's errors, if that is not Name.
	Key                           string
	Choices                       []Choice
	Required, Checkbox, Multiline bool
	// SuggestsGroups makes the browser suggest the names of groups while the user types.
	SuggestsGroups bool
}

// Choice is one option of a select.
type Choice struct{ Value, Label string }

// Confirm is the confirmation page of an action.
type Confirm struct {
	Title                Node
	Group                string
	Notice, Suggestion   Node
	Effects, Warnings    []Node
	Facts                []Fact
	Named                []Node
	Fields               []Field
	Hidden               []Hidden
	Action, Button, Back string
	Danger               bool
	// Blocked says why the action is impossible. The page then has no form.
	Blocked string
}
