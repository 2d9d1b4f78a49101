package wire

import (
	"bytes"
	"encoding/json/jsontext"
	"encoding/json/v2"
	"math"
	"slices"
	"sync"

	"github.com/coordsvc/coordsvc/internal/model"
)

// A field that still has one of these values after decoding was absent. The first is no valid UTF-8, and a body with
// the digits of the second goes to the other options.
const (
	notSent          = "\xff"
	notCounted       = math.MinInt64
	notCountedDigits = "9223372036854775808"
)

// reusedHeartbeat has room for what nearly every heartbeat has, so that the library need not allocate it.
type reusedHeartbeat struct {
	Heartbeat

	id, group, timestamp string
	inFlight             int64
	names                []string
}

//nolint:gochecknoglobals // a pool, and a constant
var (
	reusedHeartbeats = sync.Pool{New: func() any { return new(reusedHeartbeat) }}
	noUnknownKeys    = []json.Options{json.RejectUnknownMembers(true)}
)

// DecodeRegular reads a heartbeat that follows the contract to the letter. For any other it returns false, and the
// caller decodes it with the options that tolerate quirks and explain mistakes, which take twice as long.
// FuzzDecodeRegular compares the two.
func DecodeRegular(data []byte, hb *model.Heartbeat) bool {
	if jsontext.Value(data).Kind() != '{' || mayHaveLongList(data) { // the library accepts a body of null
		return false
	}
	r, _ := reusedHeartbeats.Get().(*reusedHeartbeat)
	defer reusedHeartbeats.Put(r)
	r.id, r.group, r.timestamp, r.inFlight = "", model.DefaultGroup, notSent, notCounted
	r.names = append(r.names[:0], notSent)
	h := &r.Heartbeat
	*h = Heartbeat{}
	h.InstanceID, h.Group, h.Timestamp, h.InFlightCount = &r.id, &r.group, &r.timestamp, &r.inFlight
	h.Subscriptions = r.names
	if json.Unmarshal(data, h, noUnknownKeys...) != nil {
		return false
	}
	if r.timestamp == notSent {
		h.Timestamp = nil
	}
	if r.inFlight == notCounted {
		if bytes.Contains(data, []byte(notCountedDigits)) {
			return false
		}
		h.InFlightCount = nil
	}
	switch {
	case len(h.Subscriptions) == 0:
	case h.Subscriptions[0] == notSent:
		h.Subscriptions = nil
	default:
		r.names = h.Subscriptions
		h.Subscriptions = slices.Clone(r.names) // the state keeps this list
	}
	// The library reads null in a list or a map as "", but the contract does not.
	for _, names := range []*[]string{&h.Subscriptions, &h.Pending, &h.CanServe, &h.Prepared, &h.Unproved} {
		if slices.Contains(*names, "") {
			return false
		}
		*names = model.RemoveDuplicates(*names)
	}
	if hasEmptyValue(h.Labels) || hasEmptyValue(h.Cannot) {
		return false
	}
	var f Fields
	h.ToModel(hb, &f, nil)
	return len(f.FieldErrors) == 0
}

func hasEmptyValue(texts map[string]string) bool {
	for _, text := range texts {
		if text == "" {
			return true
		}
	}
	return false
}
