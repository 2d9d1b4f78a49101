package model

import (
	"hash/maphash"
	"slices"
)

const (
	// maxScanLength is the longest list for which comparing all pairs is the fastest way to find a duplicate.
	maxScanLength = 16
	// hashTableSlots is the size of the stack-allocated hash table for longer lists. Lists of more than half that size
	// use a map.
	hashTableSlots = 2048
)

// RemoveDuplicates drops repeated values and keeps the order of first appearance. Without duplicates it returns the
// given slice and, up to 1,024 values, does not allocate; with them it returns a new one and leaves the old alone.
func RemoveDuplicates(values []string) []string {
	at := firstDuplicate(values)
	if at < 0 {
		return values
	}
	seen := make(map[string]struct{}, len(values))
	for _, value := range values[:at] {
		seen[value] = struct{}{}
	}
	folded := slices.Clone(values[:at])
	for _, value := range values[at:] {
		if _, twice := seen[value]; twice {
			continue
		}
		seen[value] = struct{}{}
		folded = append(folded, value)
	}
	return folded
}

// firstDuplicate returns the index of the first value that repeats an earlier one, or -1.
func firstDuplicate(values []string) int {
	switch {
	case ascending(values): // our client libraries send sorted lists
		return -1
	case len(values) <= maxScanLength:
		for i, value := range values {
			if slices.Contains(values[:i], value) {
				return i
			}
		}
		return -1
	case len(values) <= hashTableSlots/2:
		return firstDuplicateByTable(values)
	}
	seen := make(map[string]struct{}, len(values))
	for i, value := range values {
		if _, twice := seen[value]; twice {
			return i
		}
		seen[value] = struct{}{}
	}
	return -1
}

func ascending(values []string) bool {
	for i := 1; i < len(values); i++ {
		if values[i-1] >= values[i] {
			return false
		}
	}
	return true
}

// firstDuplicateByTable hashes with a fresh seed, so that a caller cannot choose values that collide.
func firstDuplicateByTable(values []string) int {
	var table [hashTableSlots]uint16 // index + 1 of the value in the slot; 0 is free
	seed := maphash.MakeSeed()
	for i, value := range values {
		slot := maphash.String(seed, value) % hashTableSlots
		for table[slot] != 0 {
			if values[table[slot]-1] == value {
				return i
			}
			slot = (slot + 1) % hashTableSlots
		}
		table[slot] = uint16(i + 1)
	}
	return -1
}
