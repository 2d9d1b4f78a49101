package state

import (
	"crypto/sha256"
	"encoding/base64"
	"iter"
	"slices"
	"strconv"
	"strings"

	"github.com/coordsvc/coordsvc/internal/model/ranges"
	"github.com/coordsvc/coordsvc/internal/state/table"
)

// Offer is a can_serve list that a healthy worker sends. All workers with the same list share the record.
type Offer struct {
	Group string `json:"group"`
	ID    string `json:"id"`
	// CanServe has the names and the closed ranges. Each of them should run while it is offered.
	CanServe []string `json:"can_serve"`
	// Prefixes are the prefixes of the open ranges, such as "tenant-{..}". An open range declares no subscriptions, and
	// only matches those that are declared elsewhere.
	Prefixes []string `json:"prefixes,omitempty"`
}

// NewOffer returns the record of a can_serve list.
func NewOffer(group string, canServe []string) *Offer {
	o := &Offer{Group: group, ID: OfferID(canServe)}
	o.CanServe, o.Prefixes = ranges.Split(canServe)
	return o
}

// OfferID returns a short hash that identifies a can_serve list.
func OfferID(canServe []string) string {
	sum := sha256.Sum256([]byte(strings.Join(canServe, sep) + sep))
	return base64.RawURLEncoding.EncodeToString(sum[:12])
}

// Offers is the table of distinct can_serve lists, keyed by group and OfferID.
type Offers struct {
	namesTable[Offer]

	// byPrefix sorts a group's prefixes by their length first, so that matching a name takes one lookup for each
	// length.
	byPrefix table.Index
}

func newOffers() Offers {
	closed := func(o *Offer) (string, []string) { return o.Group, o.CanServe }
	t := Offers{namesTable: newNamesTable("offer", closed)}
	t.byPrefix = addIndex(&t.Table, func(o *Offer, keys *table.Keys) {
		for _, prefix := range o.Prefixes {
			keys.Add(o.Group, strconv.Itoa(len(prefix)), prefix)
		}
	})
	afterWrite(&t.Table, (*State).indexOffer)
	return t
}

// withPrefix counts the offers that have an open range.
func (t *Offers) withPrefix(group, prefix string) int {
	return t.Span(t.byPrefix, group, strconv.Itoa(len(prefix)), prefix).Count()
}

// prefixesOf returns the prefixes of the offered open ranges that match a subscription's name, whether or not it is
// declared.
func (t *Offers) prefixesOf(group, sub string) (found []string) {
	for length, prefixes := range t.Span(t.byPrefix, group).Branches() {
		n, _ := strconv.Atoi(length) // the index key always has a valid number
		if n > len(sub) {
			continue
		}
		if _, offered := prefixes.Under(sub[:n], group).First(""); offered {
			found = append(found, sub[:n])
		}
	}
	return found
}

// InOpenRange reports whether any worker offers an open range that matches a subscription's name, whether or not it is
// declared.
func (s *State) InOpenRange(group, sub string) bool { return s.Offers.prefixesOf(group, sub) != nil }

// Offered reports whether the offer with this id includes a subscription.
func (s *State) Offered(group, id, sub string) bool {
	if s.Offers.HasKey(s.Offers.bySubscription, group, sub, group, id) {
		return true
	}
	o := s.Offers.LookUp(group, id)
	begins := func(prefix string) bool { return strings.HasPrefix(sub, prefix) }
	return o != nil && slices.ContainsFunc(o.Prefixes, begins) && s.Declared(group, sub)
}

// openPool returns the key of the pool of all workers that offer an open range. It cannot collide with an offer's id,
// which never contains a brace.
func openPool(prefix string) string { return prefix + "{..}" }

// poolsOf yields the pools of workers that offer a subscription: the id of each offer that lists it, and each open
// range that includes it. A worker may be in several.
func (s *State) poolsOf(group, sub string) iter.Seq[string] {
	return func(yield func(string) bool) {
		for id := range s.Offers.Span(s.Offers.bySubscription, group, sub, group).From("") {
			if !yield(id) {
				return
			}
		}
		for _, prefix := range s.Offers.prefixesOf(group, sub) {
			if !s.Declared(group, sub) || !yield(openPool(prefix)) {
				return
			}
		}
	}
}

// AnyOffer reports whether any of a group's offers includes a subscription.
func (s *State) AnyOffer(group, sub string) bool {
	if _, found := s.Offers.Span(s.Offers.bySubscription, group, sub).First(""); found {
		return true
	}
	return s.InOpenRange(group, sub) && s.Declared(group, sub)
}

// PutOffer writes an offer's record.
func (d *Draft) PutOffer(o *Offer) {
	put(d, &d.Offers.Table, Name(o.Group, o.ID), o)
	d.enqueueOffered(o)
}

// ForgetOffer deletes an offer's record.
func (d *Draft) ForgetOffer(o *Offer) {
	put(d, &d.Offers.Table, Name(o.Group, o.ID), nil)
	d.enqueueOffered(o)
}

func (d *Draft) enqueueOffered(o *Offer) {
	d.enqueueNames(o.Group, o.CanServe)
	for _, prefix := range o.Prefixes { // a declared name without a placement is queued already
		// Another offer has the same prefix, so nothing changes for these names.
		if d.Offers.withPrefix(o.Group, prefix) > 1 {
			continue
		}
		for name, x := range d.Placements.From(Name(o.Group, prefix), o.Group) {
			if !strings.HasPrefix(x.Subscription, prefix) {
				break
			}
			d.dirtyPlacements.Insert(name)
		}
	}
}
