// Package spelling suggests corrections for mistyped names, and parses and formats durations, numbers and names for
// people.
package spelling

import (
	"cmp"
	"slices"
	"strings"
	"unicode"
)

// Nearest returns the known name that differs from name by the fewest letters, or "" if all differ by more than three.
// It is meant for error messages, where a wrong guess does no harm.
func Nearest(name string, known []string) (best string) {
	least := 4
	for _, candidate := range slices.Sorted(slices.Values(known)) {
		if d := editDistance(strings.ReplaceAll(name, "-", "_"), strings.ReplaceAll(candidate, "-", "_")); d < least {
			best = candidate
			least = d
		}
	}
	return best
}

// DidYouMean returns a suggestion to append to an error message, or "" if no known name is similar.
func DidYouMean(name string, known []string) string {
	if best := Nearest(name, known); best != "" {
		return "; did you mean " + best + "?"
	}
	return ""
}

// longestKey bounds the work for one key. No known one is nearly as long.
const longestKey = 64

// NearMiss returns the known key that an unknown one very likely means, or "". It finds other cases and separators,
// missing and other units, one or two mistyped letters, and some synonyms.
func NearMiss(key string, known []string) string {
	return cmp.Or(SameExceptStyle(key, known), find(key, known, synonym), find(key, known, mistyped))
}

// SameExceptStyle returns the known key that differs from key only by case, separators or unit, or "".
func SameExceptStyle(key string, known []string) string { return find(key, known, sameStem) }

func find(key string, known []string, matches func(typed, known string) bool) string {
	if len(key) > longestKey {
		return ""
	}
	typed := normalise(key)
	if i := slices.IndexFunc(known, func(k string) bool { return matches(typed, normalise(k)) }); i >= 0 {
		return known[i]
	}
	return ""
}

// normalise keeps only letters and digits, in lower case.
func normalise(key string) string {
	return strings.Map(func(r rune) rune {
		if unicode.IsLetter(r) || unicode.IsDigit(r) {
			return unicode.ToLower(r)
		}
		return -1
	}, key)
}

func sameStem(typed, known string) bool { return withoutUnit(typed) == withoutUnit(known) }

func withoutUnit(key string) string {
	for unit := range strings.FieldsSeq("milliseconds millis seconds secs sec minutes mins min hours days ms s") {
		if stem, has := strings.CutSuffix(key, unit); has && stem != "" {
			return stem
		}
	}
	return key
}

func synonym(typed, known string) bool {
	others := map[string]string{
		"durationseconds":     "for until ttl length timeout expires expiresat expiresin deadline endsat resumeat seconds minutes hours days",
		"dryrun":              "dry check preview",
		"eventtypes":          "events types event type",
		"enabled":             "disabled disable active",
		"instanceid":          "instance peer worker",
		"targetinstanceid":    "target targetid",
		"routingkey":          "integrationkey servicekey",
		"subscriptions":       "names subs",
		"config":              "configuration conf",
		"put":                 "add",
		"remove":              "delete",
		"status":              "state",
		"state":               "status",
		"condition":           "state status",
		"draintimeoutseconds": "timeout drain deadline graceperiod",
		"inflightcount":       "inflight",
		"finished":            "done",
	}[known]
	return slices.ContainsFunc(strings.Fields(others), func(other string) bool { return sameStem(typed, other) })
}

func mistyped(typed, known string) bool {
	allowed := 0
	if stem := withoutUnit(known); len(stem) >= 10 {
		allowed = 2
	} else if len(stem) >= 4 {
		allowed = 1
	}
	return min(editDistance(typed, known), editDistance(withoutUnit(typed), withoutUnit(known))) <= allowed
}

// editDistance counts the letters to add, drop, change or swap with a neighbour, to get from a to b.
func editDistance(a, b string) int {
	var twoBack, back []int
	row := make([]int, len(b)+1)
	for j := range row {
		row[j] = j
	}
	for i := range len(a) {
		twoBack, back, row = back, row, make([]int, len(b)+1)
		row[0] = i + 1
		for j := range len(b) {
			change := back[j]
			if a[i] != b[j] {
				change++
			}
			row[j+1] = min(change, row[j]+1, back[j+1]+1)
			if i > 0 && j > 0 && a[i] == b[j-1] && a[i-1] == b[j] {
				row[j+1] = min(row[j+1], twoBack[j-1]+1)
			}
		}
	}
	return row[len(b)]
}
