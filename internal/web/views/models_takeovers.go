package views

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

// PlanSummary is one of several plans; Link says what it gives to how many.
type PlanSummary struct {
	ID, Group, Strategy string
	Link                Link
	Status              Status
	Made                Instant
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
