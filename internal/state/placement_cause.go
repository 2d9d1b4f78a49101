package state

import (
	"hash/fnv"
	"strconv"
	"strings"

	"github.com/coordsvc/coordsvc/internal/state/table"
)

// Failed reports whether the newest thing that went wrong with the subscription is its Failure, and not a crash.
func (x *Placement) Failed() bool {
	if last := x.LastOfStreak(); last != nil {
		return last.Failed
	}
	return x.FailedOn != "" && x.BacksOff() // version e4b7771 kept no failed runs
}

// CauseKind returns a key that is equal for subscriptions which appear to be down for the same reason, so that they can
// be grouped.
func (x *Placement) CauseKind() string {
	switch {
	case x.Failed():
		return ErrorFingerprint(x.Failure, x.Subscription)
	case x.Failing():
		return "crashes"
	}
	return "waits"
}

// ErrorFingerprint hashes an error text without its subscription's name and its numbers, such as ports and times, so
// that similar errors get the same hash. Numbers that look like HTTP status codes are kept.
func ErrorFingerprint(text, subscription string) string {
	kept := make([]byte, 0, len(text))
	for i := 0; i < len(text); {
		end := i
		for end < len(text) && (isDigit(text, end) || end > i && strings.IndexByte(".:-", text[end]) >= 0) {
			end++
		}
		switch {
		case subscription != "" && text[i] == subscription[0] && isWordAt(text, i, subscription):
			i += len(subscription)
		case end == i:
			kept = append(kept, text[i])
			i++
		default:
			if number := strings.TrimRight(text[i:end], ".:-"); isStatus(number) && isWordAt(text, i, number) {
				kept = append(kept, number...)
			}
			i = end
		}
	}
	h := fnv.New32a()
	_, _ = h.Write(kept) // a hash never fails
	return strconv.FormatUint(uint64(h.Sum32()), 36)
}

func isStatus(number string) bool { return len(number) == 3 && isDigit(number, 1) }

func isDigit(text string, i int) bool { return text[i] >= '0' && text[i] <= '9' }

func isWordAt(text string, i int, word string) bool {
	inWord := func(i int) bool {
		return i >= 0 && i < len(text) && (isDigit(text, i) || text[i]|0x20 >= 'a' && text[i]|0x20 <= 'z')
	}
	return strings.HasPrefix(text[i:], word) && !inWord(i-1) && !inWord(i+len(word))
}

func (x *Placement) alarmKeys(keys *table.Keys) {
	if x.IsUnserved() {
		keys.Add(x.Group, x.CauseKind(), timeKey(x.DownSince))
	}
}

// CommonestUnserved returns one of a group's unserved subscriptions with the commonest CauseKind, and how many have
// it. It compares at most 200 kinds.
func (t *Placements) CommonestUnserved(group string) (x *Placement, count int) {
	left := 200
	for _, alike := range t.Span(t.byAlarm, group).Branches() {
		if n := alike.Count(); n > count {
			first, _ := alike.First("")
			_, x = t.ReadSortKey(first)
			count = n
		}
		left--
		if left == 0 {
			break
		}
	}
	return x, count
}
