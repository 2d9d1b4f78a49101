package bus

import (
	"bytes"
	"slices"

	"github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/model/wire"
)

// MaxBody is the size of the largest message that is read, as over HTTP.
const MaxBody = 1 << 20

// HeaderReplica has the process id of the replica that published a message. A worker's messages lack it.
const HeaderReplica = "coordsvc-replica"

// Message is one message as a broker carries it.
type Message struct {
	// Topic is the reserved topic, or "" if only the body can tell.
	Topic string
	// Source is the exchange, channel, stream or topic.
	Source string
	// RoutingKey is what RabbitMQ routes by. It is the Topic of an outgoing message.
	RoutingKey string
	// Sender is the user that the broker has validated, or "".
	Sender string
	// Key keeps one peer's outgoing messages in order.
	Key string
	// Position finds an incoming message again in a stream or topic.
	Position string
	Headers  map[string]string
	Body     []byte
}

// ReadHeaders sets the headers that matter in an incoming message. get returns "" for one that is absent.
func (m *Message) ReadHeaders(get func(name string) string) {
	for _, name := range [...]string{HeaderReplica, headerTraceParent, "tracestate"} {
		value := get(name)
		if value == "" {
			continue
		}
		if m.Headers == nil {
			m.Headers = map[string]string{}
		}
		m.Headers[name] = value
	}
}

// Open takes an incoming message out of its envelope. If it has no Topic, its content decides. Topic stays "" for
// anything but the three messages.
func (m *Message) Open() {
	if len(m.Body) > MaxBody {
		return
	}
	m.Body = wire.WithoutByteOrderMark(m.Body)
	// A bound source carries all of an application's events. Most of them need not be parsed.
	if m.Topic == "" && !bytes.Contains(m.Body, []byte(`instance_id"`)) {
		return
	}
	m.Body = unwrap(m.Body)
	if m.Topic == "" {
		m.Topic = classify(m.Body)
	}
}

// object is a JSON object's values by key.
type object map[string]jsontext.Value

// read parses leniently, because the envelope belongs to the application. The message's own decoder is strict.
func (o *object) read(body []byte) bool {
	return json.Unmarshal(body, o, jsontext.AllowDuplicateNames(true), jsontext.AllowInvalidUTF8(true)) == nil
}

// has treats null as absent.
func (o object) has(key string) bool { return len(o[key]) > 0 && string(o[key]) != "null" }

// mayHave is false if no object in a body has the key. It parses nothing.
func mayHave(body []byte, key string) bool { return bytes.Contains(body, []byte(`"`+key+`"`)) }

// unwrap returns the message of an envelope, and a bare message as it is. An envelope is an event with keys of its own,
// and the message under one of them.
func unwrap(body []byte) []byte {
	keys := [...]string{"payload", "data", "event_data", "message", "notification"}
	if bytes.HasPrefix(body, []byte(`{"instance_id":"`)) || bytes.HasPrefix(body, []byte(`{"instance_id": "`)) {
		return body // the common case
	}
	if !slices.ContainsFunc(keys[:], func(key string) bool { return mayHave(body, key) }) {
		return body
	}
	var outer object
	if !outer.read(body) || outer.has("instance_id") || outer.has("target_instance_id") {
		return body
	}
	for _, key := range keys {
		if inner := outer[key]; len(inner) > 0 && inner[0] == '{' {
			return inner
		}
	}
	return body
}

// classify returns the topic of a bare message, or "".
func classify(body []byte) string {
	var m object
	switch {
	case !m.read(body):
	case m.has("target_instance_id") && m.has("subscriptions"):
		return model.TopicWorkAssignment
	case m.has("instance_id") && m.has("intent"):
		return model.TopicShutdown
	case m.has("instance_id") && m.has("timestamp") && m.has("subscriptions"):
		return model.TopicHeartbeat
	}
	return ""
}

// namesGroup reports whether a body has a group. The decoders cannot tell, because they fill in the default.
func namesGroup(body []byte) bool {
	var m object
	return mayHave(body, "group") && m.read(body) && m.has("group")
}
