package state

import "slices"

// Set returns the union of the given lists as a set.
func Set[S ~string](lists ...[]S) map[S]bool {
	set := map[S]bool{}
	for _, list := range lists {
		for _, name := range list {
			set[name] = true
		}
	}
	return set
}

// distinct returns the union of the given lists, sorted.
func distinct(lists ...[]string) []string {
	all := slices.Concat(lists...)
	slices.Sort(all)
	return slices.Compact(all)
}

// difference returns the strings that are in exactly one of the two lists.
func difference(a, b []string) (only []string) {
	if slices.Equal(a, b) {
		return nil
	}
	const inA, inB = 1, 2
	in := make(map[string]int, len(a)+len(b))
	for _, s := range a {
		in[s] |= inA
	}
	for _, s := range b {
		in[s] |= inB
	}
	for _, list := range [][]string{a, b} {
		for _, s := range list {
			if in[s] != inA|inB {
				only = append(only, s)
				in[s] = inA | inB // so that a duplicate is not listed again
			}
		}
	}
	return only
}

// SameNames reports whether two lists have the same names, in any order.
func SameNames(a, b []string) bool { return len(a) == len(b) && len(difference(a, b)) == 0 }

// Without returns the names that are in none of the other lists.
func Without(names []string, others ...[]string) []string {
	if len(names) == 0 {
		return nil
	}
	in := Set(others...)
	return slices.DeleteFunc(slices.Clone(names), func(name string) bool { return in[name] })
}
