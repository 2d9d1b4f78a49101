package spelling

import (
	"cmp"
	"slices"
	"strings"
)

// IntendedKey returns the known key that an unknown key was very likely meant to be, or "". given lists all keys of the
// object. A synonym does not count if the known key is present too.
func IntendedKey(key string, given, known []string) string {
	absent := slices.DeleteFunc(slices.Clone(known), func(k string) bool { return slices.Contains(given, k) })
	return cmp.Or(SameExceptStyle(key, known), NearMiss(key, absent))
}

// NotKnown returns the rest of a sentence about an unknown key, which suggests the key that was probably meant.
func NotKnown(meant string) string {
	if strings.HasSuffix(meant, "_seconds") {
		meant += ", a number"
	}
	return "is not known; did you mean " + meant + "?"
}

// IgnoredKey returns the warning about an unknown key that looks like a typo of meant.
func IgnoredKey(key, meant string) string { return key + " " + NotKnown(meant) + " It was ignored." }
