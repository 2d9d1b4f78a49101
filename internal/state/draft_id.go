package state

import (
	"fmt"
	"math"
	"strconv"
	"strings"
)

// ID returns a new id such as "orp_12_3", from the ledger entry's number and a counter. Later ids have higher numbers.
func (d *Draft) ID(kind string) string {
	d.idsIssued++
	return fmt.Sprintf("%s_%d_%d", kind, d.Number, d.idsIssued)
}

// SortKey converts an id into a key that sorts newer ids first. Ids from the same ledger entry keep their order. It
// returns "" if the id is malformed.
func SortKey(id string) string {
	_, rest, _ := strings.Cut(id, "_")
	entry, within, _ := strings.Cut(rest, "_")
	number, wrong := strconv.ParseUint(entry, 10, 64)
	n, also := strconv.ParseUint(within, 10, 32)
	if wrong != nil || also != nil {
		return ""
	}
	return EventKey(math.MaxUint64-number, int(n))
}

// padded formats n with leading zeros, to a width of at most 20. Index keys need it often, and fmt would be slow.
func padded(n uint64, digits int) string {
	text := strconv.FormatUint(n, 10)
	return "00000000000000000000"[:max(digits-len(text), 0)] + text
}
