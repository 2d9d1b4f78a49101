package views

// Status is a status as badge: icon, text and colour.
type Status struct {
	// Key is one of the statuses, or overdue or orphan.
	Key, Label string
}

// Flag is a short remark on a peer.
type Flag struct {
	Text string
	// Warn: somebody should look.
	Warn bool
}

// PeerRow is one peer.
type PeerRow struct {
	ID, Name, Group, Href string
	// Pick names it in a bulk action, "" where there is none.
	Pick string
	// Section is the heading that the row stands under, "" where there are none.
	Section string
	Status  Status
	// Flags are short remarks, like "leads", "id conflict" or "clock +1 h".
	Flags    []Flag
	LastSeen *Instant
	Drain    *Drain
	Subs     []string
	// SubsMore counts subscriptions that are not listed.
	SubsMore string
	Load     *Load
	Version  string
	Spark    *Spark
	Orphans  string
}

// Drain is what is left of a drain window.
type Drain struct {
	Deadline Instant
	// Overdue: the deadline has passed and work is still in flight.
	Overdue bool
	// Over: the peer has ended, and Deadline says when. Due: it is not known yet whether it has.
	Over, Due bool
	Intent    string
	InFlight  string
}

// Load is a load factor with a bar of 0 to 40 units.
type Load struct {
	Text  string
	Width string
	High  bool
}

// Spark is a small drawing of heartbeat intervals.
type Spark struct {
	// Path draws the intervals, Late those above the timeout.
	Path, Late string
	// Limit is the height of the timeout line, "" when it is out of the picture.
	Limit string
	Label string
	Width string
}

// OrphanRow is one orphan.
type OrphanRow struct {
	ID, Subscription, Group string
	Peer, PeerHref          string
	State, Cause            Status
	Intent                  string
	Opened                  Instant
	Deadline                *Drain
	Claim                   Claim
	CoveredBy               string
	Held                    *Instant
	// Asked is the target of an assignment, AskedUntil its expiry.
	Asked      *Link
	AskedUntil *Drain
	// Resolution is set for resolved ones.
	Resolution string
	Resolved   *Instant
	// Reason is what somebody wrote who dismissed it.
	Reason string
	// Pick names it in a bulk action; Actions are what can be done to it alone.
	Pick    string
	Actions []ActionLink
}

// Claim says who takes an orphan over.
type Claim struct {
	// State is none, ready or waiting.
	State string
	// Holder is the claimant, "" for none.
	Holder, HolderHref string
	Token              string
	// NotBefore is the estimate of when it turns ready.
	NotBefore *Instant
	Start     Start
}

// Start says whether the holder of a ready claim is late to begin.
type Start struct {
	// By is when it will be late. Once it is, Since is when the claim became ready.
	By, Since *Instant
}

// PeerDetail is all that is known of one peer.
type PeerDetail struct {
	Part  string
	Row   PeerRow
	Facts []Fact
	Subs  []string
	Spark *Spark
	// Intervals describes the drawing in words.
	Intervals  string
	Labels     []Fact
	Metadata   string
	Successors []Successor
	// Actions are what can be done to it.
	Actions []ActionLink
}

// DrainRow is one peer that is leaving.
type DrainRow struct {
	ID, Name, Group, Href string
	Status                Status
	Version               string
	LastSeen              *Instant
	Drain                 Drain
	InFlight              *Share
	// Work is what it leaves behind, WorkMore counts what is not listed.
	Work     []OrphanRow
	WorkMore string
	// Subs is what it serves, while nobody has concluded yet what becomes of it.
	Subs []string
	// Actions are what can be done to it.
	Actions []ActionLink
}

// Share is a part of a whole, with a bar of 0 to 60 units.
type Share struct {
	Text string
	// Of is the whole in words, "" when it is not known; then there is no Width.
	Of, Width string
}

// SubscriptionRow is one subscription with who runs it.
type SubscriptionRow struct {
	ID, Name, Group string
	Status          Status
	// Since is the beginning of what is wrong.
	Since    *Instant
	ServedBy Owners
	// Until is the drain of that peer, if it is leaving.
	Until *Drain
	// OtherBy are peers that report it without being healthy.
	OtherBy Owners
	Orphan  *OrphanRow
}

// Owners links the first of several peers.
type Owners struct {
	Peers []Link
	// More counts those that are not linked.
	More string
}

// LabelTable compares peers by the values of one label.
type LabelTable struct {
	Part, Name string
	Rows       []LabelRow
	// Others says how many peers have a value that is not shown.
	Others string
}

// LabelRow is the peers with one value.
type LabelRow struct {
	ID, Value string
	// Href narrows the list to them, "" for those without the label.
	Href    string
	Current bool
	Total   string
	// Width is their share, of 60.
	Width  string
	Counts []StatusCount
	// Overdue and Orphaned are "" for none.
	Overdue, Orphaned string
}

// StatusCount counts peers of one status, "" for none.
type StatusCount struct {
	Status Status
	Count  string
}
