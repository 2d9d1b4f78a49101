package state

import (
	"iter"
	"strings"
	"time"

	"github.com/coordsvc/coordsvc/internal/coordination"
)

// Claim is the newest right of one peer to take one subscription over.
type Claim struct {
	Group        string                  `json:"group"`
	Subscription string                  `json:"subscription"`
	ID           string                  `json:"id"`
	Holder       string                  `json:"holder"`
	Token        uint64                  `json:"token"`
	State        coordination.ClaimState `json:"state"`
	// Ready: whoever had the subscription is surely gone.
	Ready     bool      `json:"ready,omitempty"`
	ClaimedAt time.Time `json:"claimed_at"`
	EndedAt   time.Time `json:"ended_at,omitzero"`
	// OrphanID is what was claimed; "" where nobody had left the subscription behind.
	OrphanID string `json:"orphan_id,omitempty"`
	// Until is when the claim ends unless its holder, of whom nobody had heard, was heard by then.
	Until time.Time `json:"until,omitzero"`
}

// Name is the record's.
func (c *Claim) Name() string { return Name(c.Group, c.Subscription) }

// Active reports whether nobody else can have the subscription.
func (c *Claim) Active() bool { return c != nil && c.State == coordination.ClaimActive }

// Claims are the newest claims by group and subscription.
type Claims struct{ Table[Claim] }

const (
	byHolder = iota
	claimsByDeadline
	claimsByEnd
	claimsByPlace

	countActive = 0
)

func newClaims() Claims {
	t := newTable[Claim]("claim")
	t.by(func(c *Claim, list func(key ...string)) { // byHolder
		if c.Active() {
			list(c.Group, c.Holder)
		}
	})
	t.by(func(c *Claim, list func(key ...string)) { // claimsByDeadline
		if c.Active() && !c.Until.IsZero() {
			list(dueKey(c.Until))
		}
	})
	t.by(func(c *Claim, list func(key ...string)) { // claimsByEnd
		if !c.Active() {
			list(dueKey(c.EndedAt))
		}
	})
	t.by(func(c *Claim, list func(key ...string)) { list(Place(c.ID)) }) // claimsByPlace
	t.counting(func(c *Claim, count func(n int, of ...string)) {
		if c.Active() {
			count(1)
		}
	})
	return Claims{t}
}

// HeldBy are the names of the active claims of a peer.
func (t *Claims) HeldBy(group, id string) iter.Seq[string] { return t.listed(byHolder, group, id) }

// ActiveIn are the active claims of one holder in a group. Without a holder they are those of the group, and without a
// group all.
func (t *Claims) ActiveIn(group, holder string) iter.Seq[*Claim] {
	under := groupPart(group)
	if group != "" && holder != "" {
		under = append(under, holder)
	}
	return func(yield func(*Claim) bool) {
		for entry := range t.listed(byHolder, under...) {
			if parts := Parts(entry); len(parts) >= 2 && !yield(t.Get(Name(parts[len(parts)-2:]...))) {
				return
			}
		}
	}
}

// Newest are the claims with their places, the newest first, from a place on.
func (t *Claims) Newest(from string) iter.Seq2[string, *Claim] {
	return placed(&t.Table, claimsByPlace, from)
}

// ByID is the claim with an id; nil: it is not the newest of its subscription, or there is none.
func (t *Claims) ByID(id string) *Claim {
	for _, c := range t.Newest(Place(id)) {
		if c.ID == id {
			return c
		}
		break
	}
	return nil
}

// Active counts the active claims.
func (t *Claims) Active() int { return t.counted(countActive) }

// Ended counts the claims that are over.
func (t *Claims) Ended() int { return t.Len() - t.Active() }

// OldestEnded is the claim that has been over for longest; nil for none.
func (t *Claims) OldestEnded() *Claim { return first(&t.Table, claimsByEnd) }

// first is the first record under the given parts of an index whose keys have one more; nil for none.
func first[R any](t *Table[R], index int, parts ...string) *R {
	for entry := range t.listed(index, parts...) {
		_, name, _ := strings.Cut(entry, sep)
		return t.Get(name)
	}
	return nil
}

// ForgetClaim removes a claim's record.
func (d *Draft) ForgetClaim(name string) { put(d, &d.Claims.Table, name, nil) }

// Unheard is the first claim whose holder was to be heard by an instant; nil for none.
func (t *Claims) Unheard(now time.Time) *Claim { return due(&t.Table, claimsByDeadline, now) }

// due is the first record of an index of deadlines that is due; nil for none.
func due[R any](t *Table[R], index int, now time.Time) *R {
	for entry := range t.listed(index) {
		at, name, _ := strings.Cut(entry, sep)
		if at > dueKey(now) {
			return nil
		}
		return t.Get(name)
	}
	return nil
}

// PutClaim writes a claim's record.
func (d *Draft) PutClaim(c *Claim) {
	put(d, &d.Claims.Table, c.Name(), c)
	d.claimed.Insert(c.Name())
}

// Assignment addresses subscriptions to one peer.
type Assignment struct {
	ID            string                       `json:"id"`
	Group         string                       `json:"group"`
	Target        string                       `json:"target"`
	Subscriptions []string                     `json:"subscriptions"`
	Source        string                       `json:"source,omitempty"`
	AssignedAt    time.Time                    `json:"assigned_at"`
	Priority      int64                        `json:"priority"`
	State         coordination.AssignmentState `json:"state"`
	ExpiresAt     time.Time                    `json:"expires_at"`
	DeliveredAt   time.Time                    `json:"delivered_at,omitzero"`
	EndedAt       time.Time                    `json:"ended_at,omitzero"`
}

// Open reports whether the target may yet take it.
func (a *Assignment) Open() bool {
	return a.State == coordination.AssignmentPending || a.State == coordination.AssignmentDelivered
}

// Assignments are those that are remembered, by id.
type Assignments struct{ Table[Assignment] }

const (
	byTarget = iota
	assignmentsByDeadline
	assignmentsByEnd
	assignmentsByPlace
)

func newAssignments() Assignments {
	t := newTable[Assignment]("assignment")
	t.by(func(a *Assignment, list func(key ...string)) { // byTarget
		if a.Open() {
			list(a.Group, a.Target)
		}
	})
	t.by(func(a *Assignment, list func(key ...string)) { // assignmentsByDeadline
		if a.Open() {
			list(dueKey(a.ExpiresAt))
		}
	})
	t.by(func(a *Assignment, list func(key ...string)) { // assignmentsByEnd
		if !a.Open() {
			list(dueKey(a.EndedAt))
		}
	})
	t.by(func(a *Assignment, list func(key ...string)) { list(Place(a.ID)) }) // assignmentsByPlace
	t.counting(func(a *Assignment, count func(n int, of ...string)) {
		if !a.Open() {
			count(1)
		}
	})
	return Assignments{t}
}

// Newest are the assignments with their places, the newest first, from a place on.
func (t *Assignments) Newest(from string) iter.Seq2[string, *Assignment] {
	return placed(&t.Table, assignmentsByPlace, from)
}

// Open counts the assignments that may yet be taken.
func (t *Assignments) Open() int { return t.Len() - t.Ended() }

// Ended counts the assignments that are over.
func (t *Assignments) Ended() int { return t.counted(0) }

// OldestEnded is the assignment that has been over for longest; nil for none.
func (t *Assignments) OldestEnded() *Assignment { return first(&t.Table, assignmentsByEnd) }

// ForgetAssignment removes an assignment's record.
func (d *Draft) ForgetAssignment(id string) { put(d, &d.Assignments.Table, id, nil) }

// For are the ids of the open assignments of a peer.
func (t *Assignments) For(group, id string) iter.Seq[string] { return t.listed(byTarget, group, id) }

// Expired is the first open assignment whose time is up; nil for none.
func (t *Assignments) Expired(now time.Time) *Assignment {
	return due(&t.Table, assignmentsByDeadline, now)
}

// PutAssignment writes an assignment's record.
func (d *Draft) PutAssignment(a *Assignment) {
	put(d, &d.Assignments.Table, a.ID, a)
	if a.State == coordination.AssignmentPending {
		d.assigned = append(d.assigned, a)
	}
}

// Directive is what an operator asks of a peer.
type Directive struct {
	Group       string                     `json:"group"`
	ID          string                     `json:"id"`
	Type        coordination.DirectiveType `json:"type"`
	RequestedAt time.Time                  `json:"requested_at"`
	ExpiresAt   time.Time                  `json:"expires_at"`
	Reason      string                     `json:"reason,omitempty"`
	// Incarnation is the process that is asked; another one is not.
	Incarnation string `json:"incarnation,omitempty"`
}

// Name is the record's.
func (r *Directive) Name() string { return Name(r.Group, r.ID, string(r.Type)) }

// Directives are those that are open, by group, peer and type.
type Directives struct{ Table[Directive] }

func newDirectives() Directives {
	t := newTable[Directive]("directive")
	t.by(func(r *Directive, list func(key ...string)) { list(dueKey(r.ExpiresAt)) })
	return Directives{t}
}

// Expired is the first directive whose time is up; nil for none.
func (t *Directives) Expired(now time.Time) *Directive { return due(&t.Table, 0, now) }

// PutDirective writes a directive's record.
func (d *Draft) PutDirective(r *Directive) { put(d, &d.Directives.Table, r.Name(), r) }

// EndDirective removes the record of a directive that is over.
func (d *Draft) EndDirective(name string) { put(d, &d.Directives.Table, name, nil) }

// Conflict is a subscription that more than one healthy peer serves.
type Conflict struct {
	Group        string `json:"group"`
	Subscription string `json:"subscription"`
	// Since they do; it is announced once that lasted for a timeout.
	Since     time.Time `json:"since"`
	Until     time.Time `json:"until"`
	Announced bool      `json:"announced,omitempty"`
}

// Name is the record's.
func (c *Conflict) Name() string { return Name(c.Group, c.Subscription) }

// Conflicts are those that last, by group and subscription.
type Conflicts struct{ Table[Conflict] }

const countAnnounced = 0

func newConflicts() Conflicts {
	t := newTable[Conflict]("conflict")
	t.by(func(c *Conflict, list func(key ...string)) {
		if !c.Announced {
			list(dueKey(c.Until))
		}
	})
	t.counting(func(c *Conflict, count func(n int, of ...string)) {
		if c.Announced {
			count(1, c.Group)
		}
	})
	return Conflicts{t}
}

// Unannounced is the first conflict that has lasted for its timeout and was not announced; nil for none.
func (t *Conflicts) Unannounced(now time.Time) *Conflict { return due(&t.Table, 0, now) }

// In counts the conflicts of a group that were announced.
func (t *Conflicts) In(group string) int { return t.counted(countAnnounced, group) }

// PutConflict writes a conflict's record.
func (d *Draft) PutConflict(c *Conflict) { put(d, &d.Conflicts.Table, c.Name(), c) }

// EndConflict removes the record of a conflict that is over.
func (d *Draft) EndConflict(name string) { put(d, &d.Conflicts.Table, name, nil) }

// Election is the newest term of one election of workers.
type Election struct {
	Group      string                     `json:"group"`
	Name       string                     `json:"name"`
	Identity   string                     `json:"identity"`
	Epoch      uint64                     `json:"epoch"`
	State      coordination.ElectionState `json:"state"`
	TTL        time.Duration              `json:"ttl_ns"`
	AcquiredAt time.Time                  `json:"acquired_at"`
	// RenewedAt is when the lease was last extended, once it is over: until then only memory knows.
	RenewedAt time.Time `json:"renewed_at,omitzero"`
	EndedAt   time.Time `json:"ended_at,omitzero"`
	// Grouped: the version that granted the term read the group from request bodies too.
	Grouped bool `json:"grouped,omitempty"`
}

// Key names the election.
func (e *Election) Key() coordination.ElectionKey {
	return coordination.ElectionKey{Group: e.Group, Name: e.Name}
}

// Held reports whether somebody leads.
func (e *Election) Held() bool { return e != nil && e.State == coordination.ElectionHeld }

// Elections are all there ever were, by group and name: their epochs must only grow.
type Elections struct{ Table[Election] }

func newElections() Elections {
	t := newTable[Election]("election")
	t.counting(func(e *Election, count func(n int, of ...string)) { count(1, string(e.State)) })
	return Elections{t}
}

// Count counts the elections in a state.
func (t *Elections) Count(s coordination.ElectionState) int { return t.counted(0, string(s)) }

// PutElection writes an election's record.
func (d *Draft) PutElection(e *Election) {
	name := Name(e.Group, e.Name)
	put(d, &d.Elections.Table, name, e)
	d.elected = append(d.elected, name)
}
