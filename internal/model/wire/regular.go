package wire

import (
	"encoding/json/jsontext"
	"encoding/json/v2"
	"slices"
	"sync"

	"github.com/coordsvc/coordsvc/internal/model"
)

// notSent is no valid UTF-8, so a field that still has it after decoding was absent.
const notSent = "\xff"

// reusedHeartbeat has room for what nearly every heartbeat has, so that the library need not allocate it.
type reusedHeartbeat struct {
	Heartbeat

	id, group, timestamp string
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
	r.id, r.group, r.timestamp = "", model.DefaultGroup, notSent
	r.names = append(r.names[:0], notSent)
	h := &r.Heartbeat
	*h = Heartbeat{}
	h.InstanceID, h.Group, h.Timestamp, h.Subscriptions = &r.id, &r.group, &r.timestamp, r.names
	if json.Unmarshal(data, h, noUnknownKeys...) != nil {
		return false
	}
	if r.timestamp == notSent {
		h.Timestamp = nil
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
