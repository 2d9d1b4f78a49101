package table

import (
	"fmt"
	"net/url"
	"strings"
	"unsafe"
)

// Sep joins the parts of a name. No part contains it, because validation rejects control characters.
const Sep = "\x00"

func joinWithPrefix(prefix string, parts []string) string {
	text := append(make([]byte, 0, 128), prefix...)
	return string(appendParts(text, parts))
}

// appendParts ends each part with the separator.
func appendParts(text []byte, parts []string) []byte {
	for _, part := range parts {
		text = append(text, part...)
		text = append(text, Sep...)
	}
	return text
}

// StoredKey returns the store's key for a record. It escapes each part, because a name may contain a slash.
func (t *Rows) StoredKey(name string) string {
	var b strings.Builder
	b.WriteString(t.family)
	for part := range strings.SplitSeq(name, Sep) {
		b.WriteByte('/')
		b.WriteString(url.PathEscape(part))
	}
	return b.String()
}

// ParseStoredKey splits a store's key into the family and the name of its record.
func ParseStoredKey(stored string) (family, name string, err error) {
	family, rest, _ := strings.Cut(stored, "/")
	parts := strings.Split(rest, "/")
	for i := range parts {
		if parts[i], err = url.PathUnescape(parts[i]); err != nil {
			return "", "", fmt.Errorf("the key %q: %w", stored, err)
		}
	}
	return family, strings.Join(parts, Sep), nil
}

// lookupKey is a buffer on the stack for building a name that is only looked up. A longer name is allocated on the
// heap.
type lookupKey [256]byte

// name joins parts without an allocation. The result must not be stored, and is valid until the next call.
func (k *lookupKey) name(parts ...string) string {
	text := appendParts(k[:0], parts)
	//nolint:gosec // the buffer is not written meanwhile
	return unsafe.String(unsafe.SliceData(text), max(0, len(text)-len(Sep)))
}

// After returns the lowest key that sorts after all names with the given first part.
func After(part string) string { return part + "\x01" }
