package state

import (
	"math"
	"strings"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state/table"
)

const sep = table.Sep

// Name joins parts, such as a group and an instance id, into the key of a record. Names sort by their first part, then
// by the second, and so on.
func Name(parts ...string) string { return strings.Join(parts, sep) }

// Parts splits a name into the parts that Name joined.
func Parts(name string) []string { return strings.Split(name, sep) }

// GroupOf returns the group from a record's name. The group is the first part of the name.
func GroupOf(name string) string {
	group, _, _ := strings.Cut(name, sep)
	return group
}

// SplitName returns the first part of a name and the rest, such as a peer's group and instance id.
func SplitName(name string) (group, rest string) {
	group, rest, _ = strings.Cut(name, sep)
	return group, rest
}

// PeerKeyOf extracts the group and the instance id from the first two parts of a name.
func PeerKeyOf(name string) model.PeerKey {
	group, rest := SplitName(name)
	id, _, _ := strings.Cut(rest, sep)
	return model.PeerKey{Group: group, InstanceID: id}
}

// PeerName returns the name of a peer's record.
func PeerName(k model.PeerKey) string { return k.Group + sep + k.InstanceID }

// LastPart returns the last part of a name.
func LastPart(name string) string { return name[strings.LastIndex(name, sep)+1:] }

// descending formats a number for a key so that the largest sorts first. fromDescending is its inverse.
func descending(n uint64) string { return SortableUint(math.MaxUint64 - n) }

func fromDescending(key string) uint64 { return math.MaxUint64 - EventNumber(key) }

// timeOfKey reads the timeKey with which a key begins.
func timeOfKey(key string) time.Time {
	first, _ := SplitName(key)
	return time.Unix(0, 0).Add(time.Duration(EventNumber(first))).UTC()
}

// flags encodes booleans as digits, for use in an index key. For example, false, true, false becomes "010".
func flags(all ...bool) string {
	text := make([]byte, len(all))
	for i, set := range all {
		text[i] = '0'
		if set {
			text[i] = '1'
		}
	}
	return string(text)
}
