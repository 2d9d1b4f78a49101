package api

import (
	"slices"
	"strconv"

	"github.com/coordsvc/coordsvc/internal/model"
)

// decodeHeartbeat reads data straight into the message: this body is read thousands of times a second, and
// the generated type would cost an allocation for every optional field. What only the entrance can judge (a timestamp
// that cannot be read) is an *model.InvalidError, which comes after all that is wrong with form and type.
func (r *reader) decodeHeartbeat(data []byte, hb *model.Heartbeat) error {
	r.reset(data)
	wrong := r.heartbeat(hb)
	if err := r.end(); err != nil {
		return err
	}
	return wrong.err()
}

// batchItem is one heartbeat of a batch and what the entrance finds wrong with it.
type batchItem struct {
	hb  model.Heartbeat
	err error
}

// decodeBatch reads at most limit heartbeats.
func (r *reader) decodeBatch(data []byte, limit int) ([]batchItem, error) {
	r.reset(data)
	var items []batchItem
	present := false
	count := 0
	if !r.object() {
		return nil, r.end()
	}
	for r.next() {
		if string(r.name()) != "heartbeats" {
			r.skip()
			continue
		}
		if r.absent() || !r.array("heartbeats") {
			continue
		}
		present = true
		for r.element() {
			if count++; count > limit {
				r.skip()
				continue
			}
			items = append(items, r.batchItem())
		}
	}
	if err := r.end(); err != nil {
		return nil, err
	}
	if !present {
		return nil, invalid("/heartbeats", "is required")
	}
	if count > limit {
		return nil, invalid("/heartbeats",
			"has "+strconv.Itoa(count)+" heartbeats; a batch may have "+strconv.Itoa(limit))
	}
	return items, nil
}

// batchItem reads one heartbeat of a batch. What has a wrong type is wrong with this one alone: others must not
// turn stale because of it.
func (r *reader) batchItem() (item batchItem) {
	before := len(r.faults)
	wrong := r.heartbeat(&item.hb)
	item.err = wrong.err()
	if r.broken == nil && len(r.faults) > before {
		item.err = &typeError{slices.Clone(r.faults[before:])}
		r.faults = r.faults[:before]
	}
	return item
}

func (r *reader) heartbeat(hb *model.Heartbeat) (wrong wrongFields) {
	hb.Group = model.DefaultGroup
	if !r.object() {
		return wrong
	}
	for r.next() {
		name := r.name()
		if r.absent() {
			continue
		}
		switch string(name) {
		case "instance_id":
			hb.InstanceID, _ = r.text()
		case "group":
			if text, ok := r.text(); ok {
				hb.Group = wrong.group(&text)
			}
		case "timestamp":
			if text, ok := r.text(); ok {
				hb.Timestamp = wrong.time("/timestamp", &text)
			}
		case "subscriptions":
			hb.Subscriptions, hb.HasSubscriptions = r.texts()
		case "pending":
			hb.Pending, hb.HasPending = r.texts()
		case "in_flight_count":
			hb.InFlightCount, hb.HasInFlight = r.integer()
		case "is_leader":
			hb.IsLeader, _ = r.boolean()
		case "load_factor":
			hb.LoadFactor, _ = r.float()
		case "progress":
			hb.Progress, hb.HasProgress = r.integer()
		case "incarnation":
			hb.Incarnation, _ = r.text()
		case "labels":
			hb.Labels, _ = r.textMap()
		default:
			r.skip()
		}
	}
	return wrong
}
