package state

import (
	"iter"
	"strings"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
)

// Claim is the newest right of one peer to take one subscription over.
type Claim struct {
	Group        string           `json:"group"`
	Subscription string           `json:"subscription"`
	ID           string           `json:"id"`
	Holder       string           `json:"holder"`
	Token        uint64           `json:"token"`
	State        model.ClaimState `json:"state"`
	// Ready: whoever had the subscription is surely gone.
	Ready     bool      `json:"ready,omitempty"`
	ClaimedAt time.Time `json:"claimed_at"`
	EndedAt   time.Time `json:"ended_at,omitzero"`
	// ReadyAt is when it became ready, if that was after ClaimedAt.
	ReadyAt time.Time `json:"ready_at,omitzero"`
	// OrphanID is what was claimed; "" where nobody had left the subscription behind.
	OrphanID string `json:"orphan_id,omitempty"`
	// Until is when the claim ends unless its holder, of whom nobody had heard, was heard by then.
	Until time.Time `json:"until,omitzero"`
}

// Name is the record's.
func (c *Claim) Name() string { return Name(c.Group, c.Subscription) }

// Active reports whether nobody else can have the subscription.
func (c *Claim) Active() bool { return c != nil && c.State == model.ClaimActive }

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
	t.by(func(c *Claim, list func(key ...string)) { // claimsByPlace
		for _, scope := range scopes(c.Group, c.Holder, c.Subscription) {
			list(string(scope), string(c.State), Place(c.ID))
		}
	})
	t.joined = (*State).indexClaim
	t.counting(func(c *Claim, count func(n int, of ...string)) {
		if c.Active() {
			count(1)
			count(1, c.Group)
		}
	})
	return Claims{t}
}

// OwnedBy are the names of the active claims of a peer.
func (t *Claims) OwnedBy(group, id string) iter.Seq[string] { return t.listed(byHolder, group, id) }

// CountOwnedBy counts them.
func (t *Claims) CountOwnedBy(group, id string) int { return t.span(byHolder, group, id).count() }

// Newest lists the claims of a scope in some states (none for all), newest first.
func (t *Claims) Newest(scope Scope, states ...model.ClaimState) List[*Claim] {
	return inStates(t.span(claimsByPlace, string(scope)), states, t.byPlace)
}

// ByID is the claim with an id; nil: it is not the newest of its subscription, or there is none.
func (t *Claims) ByID(id string) *Claim {
	for _, in := range t.span(claimsByPlace, "").branches() {
		if name, found := in.under(Place(id)).first(""); found && t.Get(name).ID == id {
			return t.Get(name)
		}
	}
	return nil
}

// Active counts the active claims.
func (t *Claims) Active() int { return t.counted(countActive) }

// ActiveIn counts those of a group; "" is all.
func (t *Claims) ActiveIn(group string) int { return t.counted(countActive, group) }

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

// Expired yields the claims whose holders sent no first heartbeat before their deadline.
func (t *Claims) Expired(now time.Time) iter.Seq[*Claim] { return due(&t.Table, claimsByDeadline, now) }

// PutClaim writes a claim's record.
func (d *Draft) PutClaim(c *Claim) {
	put(d, &d.Claims.Table, c.Name(), c)
	d.dirtyClaims.Insert(c.Name())
	d.handovers = append(d.handovers, c.Group)
	d.addressed = append(d.addressed, Name(c.Group, c.Holder))
	if d.Placements.Get(c.Name()) != nil {
		d.dirtyPlacements.Insert(c.Name())
	}
}

// Directive is what an operator asks of a peer.
type Directive struct {
	Group       string              `json:"group"`
	ID          string              `json:"id"`
	Type        model.DirectiveType `json:"type"`
	RequestedAt time.Time           `json:"requested_at"`
	ExpiresAt   time.Time           `json:"expires_at"`
	Reason      string              `json:"reason,omitempty"`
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

// Expired yields the directives whose time is up.
func (t *Directives) Expired(now time.Time) iter.Seq[*Directive] { return due(&t.Table, 0, now) }

// PutDirective writes a directive's record.
func (d *Draft) PutDirective(r *Directive) {
	put(d, &d.Directives.Table, r.Name(), r)
	d.addressed = append(d.addressed, Name(r.Group, r.ID))
}

// EndDirective removes the record of a directive that is over.
func (d *Draft) EndDirective(name string) {
	put(d, &d.Directives.Table, name, nil)
	d.addressed = append(d.addressed, Name(Parts(name)[:2]...))
}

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

const conflictsAnnounced = 1

func newConflicts() Conflicts {
	t := newTable[Conflict]("conflict")
	t.by(func(c *Conflict, list func(key ...string)) {
		if !c.Announced {
			list(dueKey(c.Until))
		}
	})
	t.by(func(c *Conflict, list func(key ...string)) { // conflictsAnnounced
		if c.Announced {
			list()
		}
	})
	return Conflicts{t}
}

// Unannounced yields the conflicts that have lasted for their timeout and were not announced.
func (t *Conflicts) Unannounced(now time.Time) iter.Seq[*Conflict] { return due(&t.Table, 0, now) }

// In counts the conflicts of a group that were announced.
func (t *Conflicts) In(group string) int { return t.Announced(group).Len }

// Announced lists them; "" is all groups.
func (t *Conflicts) Announced(group string) List[*Conflict] {
	return listOf(t.span(conflictsAnnounced).inGroup(group), t.byName)
}

// Groups are those with an announced conflict.
func (t *Conflicts) Groups() iter.Seq[string] { return t.span(conflictsAnnounced).parts() }

// PutConflict writes a conflict's record.
func (d *Draft) PutConflict(c *Conflict) { put(d, &d.Conflicts.Table, c.Name(), c) }

// EndConflict removes the record of a conflict that is over.
func (d *Draft) EndConflict(name string) { put(d, &d.Conflicts.Table, name, nil) }
