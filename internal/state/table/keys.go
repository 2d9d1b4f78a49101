package table

import (
	"bytes"
	"slices"
)

// Keys collects the index keys or the counters of one version of a record. Most writes change few of them, so they
// stay in one buffer, and only the changed ones become strings.
type Keys struct {
	text    []byte
	entries []keyEntry
}

// keyEntry is the key at text[from:to], and what it adds to its counter.
type keyEntry struct{ from, to, amount int }

// Add adds an index key that consists of the given parts.
func (l *Keys) Add(parts ...string) { l.Count(1, parts...) }

// Count adds n to a counter.
func (l *Keys) Count(n int, parts ...string) {
	from := len(l.text)
	l.text = appendParts(l.text, parts)
	l.entries = append(l.entries, keyEntry{from, len(l.text), n})
}

// key returns an entry's parts, each followed by the separator.
func (l *Keys) key(e keyEntry) []byte { return l.text[e.from:e.to] }

func (l *Keys) reset() {
	l.text = l.text[:0]
	l.entries = l.entries[:0]
}

func (l *Keys) sort() {
	slices.SortFunc(l.entries, func(a, b keyEntry) int { return bytes.Compare(l.key(a), l.key(b)) })
}

// sumOf adds up the first entries of a sorted list, as long as they have the given key. It also returns the others.
func (l *Keys) sumOf(key []byte, entries []keyEntry) (sum int, rest []keyEntry) {
	for len(entries) > 0 && bytes.Equal(l.key(entries[0]), key) {
		sum += entries[0].amount
		entries = entries[1:]
	}
	return sum, entries
}

// keyChange has the keys of a record before and after a write.
type keyChange struct{ before, after Keys }

// listKeys collects the index keys of a record's old and new version. Either may be nil.
func listKeys(c *keyChange, keys func(any, *Keys), old, r any) {
	c.before.reset()
	c.after.reset()
	if old != nil {
		keys(old, &c.before)
	}
	if r != nil {
		keys(r, &c.after)
	}
}

// each calls changed for each key whose amounts differ.
func (c *keyChange) each(changed func(key []byte, before, after int)) {
	if bytes.Equal(c.before.text, c.after.text) && slices.Equal(c.before.entries, c.after.entries) {
		return
	}
	c.before.sort()
	c.after.sort()
	gone, come := c.before.entries, c.after.entries
	for len(gone)+len(come) > 0 {
		var key []byte
		if len(come) == 0 || len(gone) > 0 && bytes.Compare(c.before.key(gone[0]), c.after.key(come[0])) < 0 {
			key = c.before.key(gone[0])
		} else {
			key = c.after.key(come[0])
		}
		var before, after int
		before, gone = c.before.sumOf(key, gone)
		after, come = c.after.sumOf(key, come)
		if before != after {
			changed(key, before, after)
		}
	}
}
