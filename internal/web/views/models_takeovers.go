package views

// Takeovers is the page at /assignments.
type Takeovers struct {
	Page        Page
	Glance      Glance
	Assignments AssignmentTable
	Claims      ClaimTable
	Plans       PlanTable
	Events      EventList
}

// AssignmentTable is one page of assignments.
type AssignmentTable struct {
	Part, Shown string
	Rows        []AssignmentRow
	ShowGroup   bool
	// All: those that have ended are listed too, here and among the claims; Toggle changes that.
	All                 bool
	Toggle, ToggleLabel string
	First, Next         string
}

// AssignmentRow is one assignment.
type AssignmentRow struct {
	ID, Group string
	Subs      []string
	SubsMore  string
	Target    Link
	// Source is the peer that the work comes from, nil when nobody said so.
	Source   *Link
	Planned  bool
	Status   Status
	Priority string
	Assigned Instant
	// Expires is set while it is open, Ended afterwards.
	Expires, Ended *Instant
}

// Plan is the page of one plan.
type Plan struct {
	Page   Page
	Back   string
	Glance Glance
	Detail PlanDetail
}

// PlanDetail is who is to take what.
type PlanDetail struct {
	Part, Group string
	Status      Status
	Facts       []Fact
	Actions     []ActionLink
	Rows        []PlanRow
}

// PlanRow is one subscription of a plan.
type PlanRow struct {
	ID, Subscription, Reason string
	Target                   Link
	// Since is when it was left behind.
	Since Instant
}

// PlanTable is the newest plans.
type PlanTable struct {
	Part, Shown string
	// Fault says why they cannot be read.
	Fault     string
	Rows      []PlanSummary
	ShowGroup bool
	Actions   []ActionLink
}

// PlanSummary is one of several plans; Link says what it gives to how many.
type PlanSummary struct {
	ID, Group, Strategy string
	Link                Link
	Status              Status
	Made                Instant
}

// ClaimTable is one page of claims.
type ClaimTable struct {
	Part, Shown string
	Rows        []ClaimRow
	ShowGroup   bool
	All         bool
	First, Next string
}

// ClaimRow is one claim.
type ClaimRow struct {
	ID, Group, Subscription, Token string
	Holder                         Link
	Status                         Status
	Claimed                        Instant
	// Waits: until the old owner is gone, and nobody knows when that is; otherwise NotBefore, if it is not ready.
	Waits            bool
	NotBefore, Ended *Instant
	Start            Start
	Actions          []ActionLink
}

// Elections is the page at /elections.
type Elections struct {
	Page   Page
	Glance Glance
	Table  ElectionTable
}

// ElectionTable is one page of elections.
type ElectionTable struct {
	Part, Shown string
	ShowGroup   bool
	Rows        []ElectionRow
	// All: those that nobody holds are listed too; Toggle changes that.
	All                 bool
	Toggle, ToggleLabel string
	First, Next         string
}

// ElectionRow is one election.
type ElectionRow struct {
	ID, Group, Name string
	Status          Status
	// Holder is "" when nobody holds it.
	Holder, Epoch string
	Acquired      Instant
	// Ends is set while it is held, Ended afterwards.
	Ends, Ended *Instant
}
