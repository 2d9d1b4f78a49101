package state

import (
	"crypto/sha256"
	"encoding/base64"
	"iter"
	"strings"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/ranges"
)

// extension prefixes the families that version 4dae72d does not know. That version refuses to lead with an unknown
// family, but it loads any key below secret/ and never changes it. So replicas of both versions share one store.
const extension = "secret/"

// Workload is a group's declaration.
type Workload struct {
	model.Workload
	UpdatedAt time.Time `json:"updated_at"`
}

// Workloads are the declarations by group.
type Workloads struct{ Table[Workload] }

// namesTable indexes the names that the records of a table list, and counts them.
func namesTable[R any](family string, of func(*R) (group string, patterns []string)) Table[R] {
	t := newTable[R](extension + family)
	t.by(func(r *R, list func(key ...string)) {
		group, patterns := of(r)
		for _, name := range ranges.Expand(patterns) {
			list(group, name)
		}
	})
	t.counting(func(r *R, count func(n int, of ...string)) {
		group, patterns := of(r)
		count(ranges.Count(patterns), group)
		count(ranges.Count(patterns), "")
	})
	return t
}

func newWorkloads() Workloads {
	return Workloads{namesTable("workload", func(w *Workload) (string, []string) { return w.Group, w.Subscriptions })}
}

// Of returns a group's declaration, or the defaults.
func (t *Workloads) Of(group string) model.Workload {
	if w := t.Get(group); w != nil {
		return w.Workload
	}
	return model.DefaultWorkload(group)
}

// Declares reports whether a group's workload names a subscription.
func (t *Workloads) Declares(group, sub string) bool {
	return t.indexes[0].set.Contains(Name(group, sub, group))
}

// PutWorkload writes a group's declaration; nil removes it.
func (d *Draft) PutWorkload(group string, w *Workload) {
	put(d, &d.Workloads.Table, group, w)
	for name := range d.Placements.All(group) { // any setting may have changed
		d.dirtyPlacements.Insert(name)
	}
	if w != nil {
		d.markNames(group, w.Subscriptions)
	}
	d.redeclared = append(d.redeclared, group)
}

func (d *Draft) markNames(group string, patterns []string) {
	for _, name := range ranges.Expand(patterns) {
		d.dirtyPlacements.Insert(Name(group, name))
	}
}

// Offer is a can_serve list that a healthy worker sends. All workers with the same list share the record.
type Offer struct {
	Group    string   `json:"group"`
	ID       string   `json:"id"`
	CanServe []string `json:"can_serve"`
}

// OfferID names a can_serve list.
func OfferID(canServe []string) string {
	sum := sha256.Sum256([]byte(strings.Join(canServe, sep) + sep))
	return base64.RawURLEncoding.EncodeToString(sum[:12])
}

// Offers are keyed by group and id.
type Offers struct{ Table[Offer] }

func newOffers() Offers {
	return Offers{namesTable("offer", func(o *Offer) (string, []string) { return o.Group, o.CanServe })}
}

// Has reports whether an offer names a subscription.
func (t *Offers) Has(group, id, sub string) bool {
	return t.indexes[0].set.Contains(Name(group, sub, group, id))
}

// With yields the ids of the offers that name a subscription.
func (t *Offers) With(group, sub string) iter.Seq[string] { return t.listed(0, group, sub, group) }

// Any reports whether an offer names a subscription.
func (t *Offers) Any(group, sub string) bool {
	_, offered := t.span(0, group, sub).first("")
	return offered
}

// PutOffer writes an offer's record.
func (d *Draft) PutOffer(o *Offer) {
	put(d, &d.Offers.Table, Name(o.Group, o.ID), o)
	d.markNames(o.Group, o.CanServe)
}

// ForgetOffer removes it.
func (d *Draft) ForgetOffer(o *Offer) {
	put(d, &d.Offers.Table, Name(o.Group, o.ID), nil)
	d.markNames(o.Group, o.CanServe)
}

// Wanted reports whether a subscription is declared, or offered by a healthy worker.
func (s *State) Wanted(group, sub string) bool {
	return s.Offers.Any(group, sub) || s.Workloads.Declares(group, sub)
}

// ListedNames counts the names in the workload and the offers of a group; "" is all groups.
func (s *State) ListedNames(group string) int {
	return s.Workloads.counted(0, group) + s.Offers.counted(0, group)
}

// Stall is a subscription that is behind on one peer, at a position that does not move.
type Stall struct {
	Group        string    `json:"group"`
	InstanceID   string    `json:"instance_id"`
	Subscription string    `json:"subscription"`
	Position     int64     `json:"position"`
	Since        time.Time `json:"since"`
}

// Name is the record's.
func (s *Stall) Name() string { return Name(s.Group, s.InstanceID, s.Subscription) }

// Stalls are keyed by group, peer and subscription.
type Stalls struct{ Table[Stall] }

func newStalls() Stalls {
	t := newTable[Stall](extension + "stall")
	t.counting(func(s *Stall, count func(n int, of ...string)) { count(1, s.Group); count(1, "") })
	return Stalls{t}
}

// In counts those of a group; "" is all groups.
func (t *Stalls) In(group string) int { return t.counted(0, group) }

// PutStall writes a stall's record; nil removes it.
func (d *Draft) PutStall(name string, s *Stall) { put(d, &d.Stalls.Table, name, s) }
