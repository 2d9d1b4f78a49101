package spelling

import (
	"cmp"
	"slices"
	"strings"
)

// MeantKey returns the known key that an unknown key of an object very likely means, or "". given has all the object's
// keys. A synonym means something else if the known key is given too.
func IntendedKey(key string, given, known []string) string {
	absent := slices.DeleteFunc(slices.Clone(known), func(k string) bool { return slices.Contains(given, k) })
	return cmp.Or(SameExceptStyle(key, known), NearMiss(key, absent))
}

// NotKnown continues a sentence about an unknown key.
func NotKnown(meant string) string {
	if strings.HasSuffix(meant, "_seconds") {
		meant += ", a number"
	}
	return "is not known; did you mean " + meant + "?"
}

// IgnoredKey is the warning about a key for which MeantKey has found another.
func IgnoredKey(key, meant string) string { return key + " " + NotKnown(meant) + " It was ignored." }
