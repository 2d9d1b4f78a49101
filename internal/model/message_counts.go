package model

import "fmt"

// MessageCounts counts a worker's messages by their result. A retry counts as neither.
type MessageCounts struct {
	Succeeded int64 `json:"succeeded"`
	Failed    int64 `json:"failed"`
}

// EnoughMessages is the least number of messages that a judgement is about. With fewer, more than half of that number
// must agree, so that one bad message says nothing.
const EnoughMessages = 10

// Total counts all messages.
func (c MessageCounts) Total() int64 { return c.Succeeded + c.Failed }

// Plus adds two counts.
func (c MessageCounts) Plus(other MessageCounts) MessageCounts {
	return MessageCounts{c.Succeeded + other.Succeeded, c.Failed + other.Failed}
}

// AreFailing reports whether more than half of the messages have failed.
func (c MessageCounts) AreFailing() bool { return 2*c.Failed > max(c.Total(), EnoughMessages) }

// AreWorking reports whether at least half have succeeded. A few messages are neither working nor failing.
func (c MessageCounts) AreWorking() bool { return 2*c.Succeeded >= max(c.Total(), EnoughMessages) }

// FailedShare returns the share of failures, or 0 without messages.
func (c MessageCounts) FailedShare() float64 { return float64(c.Failed) / float64(max(c.Total(), 1)) }

// String returns a phrase such as "58 of 60 messages".
func (c MessageCounts) String() string { return fmt.Sprintf("%d of %d messages", c.Failed, c.Total()) }
