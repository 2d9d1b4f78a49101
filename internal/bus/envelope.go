package bus

import (
	"encoding/json/jsontext"
	"strings"
	"time"

	"github.com/google/uuid"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/model/wire"
)

// event is a DomainEvent of eventsource-py, as the classes in coordsvc.eventsource read it. They forbid other keys.
type event struct {
	EventID       string         `json:"event_id"`
	EventType     string         `json:"event_type"`
	OccurredAt    string         `json:"occurred_at"`
	AggregateID   string         `json:"aggregate_id"`
	AggregateType string         `json:"aggregate_type"`
	Payload       jsontext.Value `json:"payload"`
}

// wrapInEvent wraps a message in an eventsource-py event, because that library's consumers skip messages without an
// event_type header.
func wrapInEvent(bare *Message, source string, now time.Time) *Message {
	e := event{
		EventID: uuid.NewString(), EventType: strings.TrimPrefix(bare.Topic, model.TopicPrefix+"."),
		OccurredAt: wire.FormatTimestamp(now.UTC()), AggregateType: model.TopicPrefix, Payload: bare.Body,
		// The Python package derives the same id. So on Kafka, a worker's heartbeats and assignments keep their order.
		AggregateID: uuid.NewSHA1(uuid.NameSpaceOID, []byte(bare.Key)).String(),
	}
	return &Message{
		Topic: bare.Topic, Source: source, Key: e.AggregateID, Body: encodeJSON(&e),
		Headers: map[string]string{
			"event_id": e.EventID, "event_type": e.EventType, "occurred_at": e.OccurredAt,
			"aggregate_id": e.AggregateID, "aggregate_type": e.AggregateType,
		},
	}
}
