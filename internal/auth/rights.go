package auth

import (
	"cmp"
	"fmt"
	"slices"
)

// addUpKey is the line by which a token file's author confirms that a caller has the rights of all matching identities.
const addUpKey = "rights_add_up"

// PrincipalOf returns a caller that has matched some identities. Until For is called, it has their highest scope, for
// the groups of those with that scope.
func PrincipalOf(name string, matched []Identity) Principal {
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
	slices.Sort(sum.Groups)
	sum.Groups = slices.Compact(sum.Groups)
	return sum
}

func (p Principal) allowing(needs []Scope) []Principal {
	return filter(p.Entries, func(e Principal) bool { return slices.ContainsFunc(needs, e.Scope.Allows) })
}

// For returns the principal for a call that needs one of some scopes. It has the groups of all its entries that
// allow such a call. The caller must still check scope and group.
func (p Principal) For(needs ...Scope) Principal {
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

// findOverlap returns an error if a caller could get more from two identities than from the one with the higher scope.
// It is for a file without addUpKey, whose author may expect that only the highest scope applies.
func findOverlap(identities []Identity) []lineError {
	for i := range identities {
		for j := range identities {
			higher, lower := &identities[i], &identities[j]
			// The issuer "" stands for --oidc-issuer, which may be any.
			sameIssuer := higher.Issuer == lower.Issuer || higher.Issuer == "" || lower.Issuer == ""
			if sameIssuer && higher.Scope.rank() > lower.Scope.rank() && !higher.includes(lower.Principal) {
				return []lineError{{detail: fmt.Sprintf("a caller who matches both identity %d (%s) and identity %d (%s) "+
					"has the rights of both; to confirm that, add the line `%s: true`",
					i+1, higher.Scope, j+1, lower.Scope, addUpKey)}}
			}
		}
	}
	return nil
}

// includes reports whether p may do all that the other principal may, in all of its groups.
func (p Principal) includes(other Principal) bool {
	return p.Scope.Allows(other.Scope) && p.Team().Includes(other.Team())
}
