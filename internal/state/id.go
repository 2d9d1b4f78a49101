package state

import (
	"fmt"
	"math"
	"strconv"
	"strings"
)

// ID names something that the entry makes, by the entry's number and its place there: ids are in the order of time.
func (d *Draft) ID(kind string) string {
	d.named++
	return fmt.Sprintf("%s_%d_%d", kind, d.Number, d.named)
}

// Place is where something with an id stands in a list that begins with the newest; "" for what is no id.
func Place(id string) string {
	_, rest, _ := strings.Cut(id, "_")
	entry, within, _ := strings.Cut(rest, "_")
	number, wrong := strconv.ParseUint(entry, 10, 64)
	n, also := strconv.ParseUint(within, 10, 32)
	if wrong != nil || also != nil {
		return ""
	}
	return EventPlace(math.MaxUint64-number, int(n))
}

// padded writes a number with at least so many digits, at most 20. Indexes need many, and fmt is slow.
func padded(n uint64, digits int) string {
	text := strconv.FormatUint(n, 10)
	return "00000000000000000000"[:max(digits-len(text), 0)] + text
}
