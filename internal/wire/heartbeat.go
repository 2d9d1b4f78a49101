package wire

import "github.com/coordsvc/coordsvc/internal/model"

// Heartbeat has the same form over HTTP and RabbitMQ. nil is an absent key: only present ones can end a drain.
type Heartbeat struct {
	InstanceID    *string           `json:"instance_id"`
	Timestamp     *string           `json:"timestamp"`
	Subscriptions []string          `json:"subscriptions,omitzero"`
	InFlightCount *int64            `json:"in_flight_count,omitzero"`
	IsLeader      bool              `json:"is_leader"`
	LoadFactor    float64           `json:"load_factor"`
	Group         *string           `json:"group,omitzero"`
	Incarnation   string            `json:"incarnation,omitzero"`
	Labels        map[string]string `json:"labels,omitempty"`
	Pending       []string          `json:"pending,omitzero"`
	Progress      *int64            `json:"progress,omitzero"`
}

// Message converts it.
func (h *Heartbeat) Message(f *Fields) model.Heartbeat {
	return model.Heartbeat{
		Group: f.Group(h.Group), InstanceID: Value(h.InstanceID), Timestamp: f.Time("/timestamp", h.Timestamp),
		Incarnation: h.Incarnation, Labels: h.Labels, IsLeader: h.IsLeader, LoadFactor: h.LoadFactor,
		Subscriptions: h.Subscriptions, HasSubscriptions: h.Subscriptions != nil,
		InFlightCount: Value(h.InFlightCount), HasInFlight: h.InFlightCount != nil,
		Pending: h.Pending, HasPending: h.Pending != nil,
		Progress: Value(h.Progress), HasProgress: h.Progress != nil,
	}
}

// DecodeHeartbeat reads the body of an HTTP request.
func DecodeHeartbeat(data []byte) (model.Heartbeat, error) {
	if hb, ok := decodePlain(data); ok {
		return hb, nil
	}
	return decodeAny(data)
}

func decodeAny(data []byte) (model.Heartbeat, error) {
	var h Heartbeat
	if err := Unmarshal(data, &h); err != nil {
		return model.Heartbeat{}, err
	}
	var f Fields
	hb := h.Message(&f)
	return hb, f.Err()
}
