package state

import (
	"fmt"
	"math"
	"net/url"
	"strings"
	"time"
	"unsafe"

	"github.com/coordsvc/coordsvc/internal/model"
)

// sep joins the parts of a name. No part contains it, because validation rejects control characters.
const sep = "\x00"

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
func PeerName(k model.PeerKey) string { return Name(k.Group, k.InstanceID) }

// LastPart returns the last part of a name.
func LastPart(name string) string { return name[strings.LastIndex(name, sep)+1:] }

// prefixOf joins parts and appends the separator. Every longer name that begins with these parts has this prefix.
func prefixOf(parts []string) string { return extended("", parts) }

func extended(prefix string, parts []string) string {
	text := append(make([]byte, 0, 128), prefix...)
	return string(appendParts(text, parts))
}

// appendParts ends each part with the separator.
func appendParts(text []byte, parts []string) []byte {
	for _, part := range parts {
		text = append(text, part...)
		text = append(text, sep...)
	}
	return text
}

// key returns the store's key for a record. It escapes each part, because a name may contain a slash.
func key(family, name string) string {
	var b strings.Builder
	b.WriteString(family)
	for _, part := range Parts(name) {
		b.WriteByte('/')
		b.WriteString(url.PathEscape(part))
	}
	return b.String()
}

// parseKey splits a store's key into the family and the name of its record.
func parseKey(stored string) (family, name string, err error) {
	family, rest, _ := strings.Cut(stored, "/")
	parts := strings.Split(rest, "/")
	for i := range parts {
		if parts[i], err = url.PathUnescape(parts[i]); err != nil {
			return "", "", fmt.Errorf("the key %q: %w", stored, err)
		}
	}
	return family, Name(parts...), nil
}

// keyAfter returns the lowest key that sorts after all names with the given first part.
func keyAfter(part string) string { return part + "\x01" }

// descending formats a number for a key so that the largest sorts first. fromDescending is its inverse.
func descending(n uint64) string { return EventName(math.MaxUint64 - n) }

func fromDescending(key string) uint64 { return math.MaxUint64 - EventNumber(key) }

// lookupKey is room on the stack for a name that is only looked up. A longer name moves to the heap.
type lookupKey [256]byte

// name is Name without an allocation. The result must not be stored, and is valid until the next call.
func (k *lookupKey) name(parts ...string) string {
	text := appendParts(k[:0], parts)
	//nolint:gosec // the buffer is not written meanwhile
	return unsafe.String(unsafe.SliceData(text), max(0, len(text)-len(sep)))
}

// timeOfKey reads the timeKey with which a key begins.
func timeOfKey(key string) time.Time {
	first, _ := SplitName(key)
	return time.Unix(0, 0).Add(time.Duration(EventNumber(first))).UTC()
}
