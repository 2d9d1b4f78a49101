package views

import "github.com/coordsvc/coordsvc/internal/model"

// Page is what every page has around its content.
type Page struct {
	// Account is nil where nobody is asked who they are.
	Account *Account
	// Title is the document's title, with the number of open orphans in front when there are any.
	Title string
	// Theme is light, dark or "" for the system's.
	Theme string
	// LocalTime shows wall-clock times in the browser's zone instead of UTC.
	LocalTime bool
	// RefreshOn: the page keeps itself up to date.
	RefreshOn bool
	// PausedAt is when a page that the reader paused was made.
	PausedAt *Instant
	// ReadOnly: no reader may act.
	ReadOnly bool
	// OpenOrphans chooses the favicon.
	OpenOrphans int
	Assets      Assets
	Links       PageLinks
	Nav         []NavLink
	Header      Header
	// Groups is nil on pages that know no groups.
	Groups *GroupSwitch
	// Banners say what is so for all pages: silences, and that nobody leads.
	Banners []Banner
	// Result is what became of the action before this page.
	Result *Result
	// Still: somebody reads or types here; without script the page does not reload itself.
	Still bool
}

// GroupSwitch narrows the page to one group.
type GroupSwitch struct {
	Part, Action string
	// Choices is empty where there are too many to list; then the name, now Group, is typed.
	Choices []Choice
	Group   string
	// Keep are values of the address that stay.
	Keep []Hidden
}

// NavLink is one page in the navigation.
type NavLink struct {
	Label, Href string
	Current     bool
}

// Assets are the addresses of the static files, with their content hashes.
type Assets struct {
	CSS, Icon, IconAlert, HTMX, Morph, Stream, Live, Keys, Actions string
}

// Login is the page that asks for a token.
type Login struct {
	Theme        string
	Assets       Assets
	Action, Next string
	// Fault says why nobody was let in.
	Fault string
}

// Account is who reads the page.
type Account struct{ Name, Scope, Logout string }

// PageLinks are addresses of the current view in other modes, and of what stands beside it.
type PageLinks struct {
	Home, Docs, Stream                 string
	RefreshOn, RefreshOff              string
	TimeUTC, TimeLocal                 string
	ThemeSystem, ThemeLight, ThemeDark string
	// HeaderPart is where the header's live part is fetched from; so are the Part fields of the other models.
	HeaderPart string
}

// Header tells who leads and what the parts of the service do.
type Header struct {
	// Leader is the identity that leads, "" for nobody.
	Leader string
	Epoch  uint64
	// Replica is the one that answers.
	Replica string
	Parts   []model.PartHealth
	Version string
}

// BannerTone is how loud a banner is.
type BannerTone string

// The tones.
const (
	ToneInfo  BannerTone = "info"
	ToneWarn  BannerTone = "warn"
	ToneAlert BannerTone = "alert"
)

// Banner is one thing that a reader must know before the numbers.
type Banner struct {
	ID    string
	Tone  BannerTone
	Title string
	// Text may end in an instant, shown after it.
	Text  string
	Until *Instant
	// Reason is what the part itself says, "" for nothing.
	Reason string
}

// Glance is the counts and the banners; it also carries what the browser's tab shows.
type Glance struct {
	Part string
	// DocTitle and OpenOrphans keep the tab's title and icon up to date.
	DocTitle    string
	OpenOrphans int
	// Summary is read out by screen readers when it changes.
	Summary string
	Tiles   []Tile
	Banners []Banner
}

// Tile is one count, linked to the list of what it counts.
type Tile struct {
	// Key is a status, "all" or "orphan"; it names icon and colour.
	Key, Label string
	Count      string
	// Zero dims the tile.
	Zero bool
	// Note is a second line, like "2 overdue".
	Note   string
	Href   string
	Active bool
}

// Filter is the form above a list.
type Filter struct {
	Action string
	Q      string
	// Placeholder says what is searched.
	Placeholder string
	Selects     []Select
	// Chips are filters without a control of their own.
	Chips []Chip
	// Keep are values of the address that the form does not show.
	Keep []Hidden
	// Clear is the address without any filter, "" when none is set.
	Clear string
}

// Select is a control of a filter form.
type Select struct {
	Name, Label string
	Choices     []Choice
}

// Chip is a filter that is in force, with the address of the view without it.
type Chip struct{ Name, Value, Without string }

// Choice is one option of a select.
type Choice struct {
	Value, Label string
	Selected     bool
}

// Hidden is a form value that is carried along.
type Hidden struct{ Name, Value string }

// Instant is a moment: machine-readable, with the text that a page without script shows.
type Instant struct {
	// RFC3339 is UTC with milliseconds.
	RFC3339 string
	Text    string
}

// EventRow is one event.
type EventRow struct {
	ID, Type string
	// Tone is the icon-less colour of the line: a status key, orphan, or "".
	Tone           string
	At             Instant
	Group          string
	Peer, PeerHref string
	Text           string
}

// Fact is one line of a description.
type Fact struct {
	Name, Text string
	// At, when set, is shown after the text.
	At *Instant
	// Age shows At as an age.
	Age bool
}

// Link is a text that leads somewhere.
type Link struct{ Label, Href string }

// SystemState is who leads, which replicas there are, and how the parts are.
type SystemState struct {
	Part, Leader string
	Epoch        uint64
	// Replicas is empty where there is only one by design.
	Replicas []ReplicaRow
	Actions  []ActionLink
	Parts    []PartRow
}

// PartRow is the health of one part.
type PartRow struct {
	Part   model.PartHealth
	Status Status
	Since  *Instant
}

// ReplicaRow is one replica.
type ReplicaRow struct {
	ID, Identity, URL, Version string
	// Linked: the URL may become a link.
	Linked        bool
	Self          bool
	Status        Status
	Parts         []model.PartHealth
	Started, Seen *Instant
}

// Table is one page of a list.
type Table[Row any] struct {
	// Part is where it is fetched from. Shown counts the rows here and in all.
	Part, Shown string
	Rows        []Row
	// ShowGroup: rows of several groups are possible. Partial: the search has read only some of the records.
	ShowGroup, Partial bool
	// First, Next and Clear lead to other pages and to the unfiltered list, where those exist.
	First, Next, Clear string
	// All: ended records are listed too. Toggle changes that.
	All                 bool
	Toggle, ToggleLabel string
	Bulk                *Bulk
	Actions             []ActionLink
}
