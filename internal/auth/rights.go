package auth

import (
	"cmp"
	"slices"
)

// AddUpHint is appended to the error message of a rejected request if WouldGain is true.
const AddUpHint = " Another of the caller's identities would allow it, with `" + addUpKey + ": true` in the token file."

const addUpKey = "rights_add_up"

// RightsAddUp reports whether a caller gets the combined rights of all its matching identities, instead of only those
// with the highest scope.
func (t *Tokens) RightsAddUp() bool { return t.rightsAddUp }

// PrincipalOf returns a caller that has matched some identities. Until For is called, it has their highest scope, for
// the groups of those with that scope.
func (t *Tokens) PrincipalOf(name string, matched []Identity) Principal {
	entries := make([]Principal, len(matched))
	for i := range matched {
		entries[i] = matched[i].Principal
	}
	slices.SortStableFunc(entries, func(a, b Principal) int { return b.Scope.rank() - a.Scope.rank() })
	highest := filter(entries, func(e Principal) bool { return e.Scope == entries[0].Scope })
	p := union(highest)
	p.Name = name
	if len(highest) < len(entries) {
		p.Entries = entries
		p.AddsUp = t.rightsAddUp
	}
	return p
}

func (s Scope) rank() int { return slices.Index([]Scope{Worker, Members, Viewer, Operator, Admin}, s) }

func filter(entries []Principal, keep func(Principal) bool) []Principal {
	return slices.DeleteFunc(slices.Clone(entries), func(e Principal) bool { return !keep(e) })
}

// union returns a principal with the groups of all entries. It has the scope of an entry that covers all groups, if
// there is one, and otherwise the lowest scope.
func union(entries []Principal) (sum Principal) {
	for _, e := range entries {
		if !e.Team().Restricted() {
			return e
		}
		sum.Scope = e.Scope
		sum.Groups = append(sum.Groups, e.Groups...)
		sum.GroupPatterns = append(sum.GroupPatterns, e.GroupPatterns...)
		sum.RateLimit = cmp.Or(sum.RateLimit, e.RateLimit)
	}
	sum.Groups = slices.Compact(slices.Sorted(slices.Values(sum.Groups)))
	return sum
}

func (p Principal) allowing(needs []Scope) []Principal {
	return filter(p.Entries, func(e Principal) bool { return slices.ContainsFunc(needs, e.Scope.Allows) })
}

// For returns the principal for a call that needs one of some scopes. If its rights add up, it has the groups of all
// its entries that allow such a call. The caller must still check scope and group.
func (p Principal) For(needs ...Scope) Principal {
	if !p.AddsUp {
		return p
	}
	if sum := union(p.allowing(needs)); sum.Scope != "" {
		p.Scope = sum.Scope
		p.Groups = sum.Groups
		p.GroupPatterns = sum.GroupPatterns
	}
	return p
}

// ScopeIn returns the highest scope among Entries that allows a call in a group, or "".
func (p Principal) ScopeIn(group string, needs ...Scope) Scope {
	for _, e := range p.allowing(needs) {
		if e.Team().Has(group) {
			return e.Scope
		}
	}
	return ""
}

// WouldGain reports whether a refused call would be allowed if rights added up. The group "" stands for all.
func (p Principal) WouldGain(group string, needs ...Scope) bool {
	return !p.AddsUp && p.ScopeIn(group, needs...) != ""
}
