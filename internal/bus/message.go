package bus

import (
	"bytes"
	"encoding/json/jsontext"
	"encoding/json/v2"
	"slices"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/model/plaintext"
)

// MaxBody is the maximum size of a message in bytes. It is the same as over HTTP.
const MaxBody = 1 << 20

// HeaderReplica has the process id of the replica that published a message. A worker's messages lack it.
const HeaderReplica = "coordsvc-replica"

// Message is one message as a broker carries it.
type Message struct {
	// Topic is the reserved topic, which gives the kind of message. It is "" if the kind must be inferred from the
	// body.
	Topic string
	// Source is the exchange, channel, stream or topic.
	Source string
	// RoutingKey is what RabbitMQ routes by. It is the Topic of an outgoing message.
	RoutingKey string
	// Sender is the user that the broker has validated, or "".
	Sender string
	// Key is the partition key, which keeps one worker's outgoing messages in order.
	Key string
	// Position is an incoming message's offset or ID in its stream or topic, for the log.
	Position string
	Headers  map[string]string
	Body     []byte
}

// ReadHeaders copies the headers that coordsvc uses from an incoming message. get returns "" for a missing header.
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

// Open unwraps an incoming message from its event envelope, if it has one. If Topic is empty, it infers it from the
// body. Topic stays "" unless the message is a heartbeat, shutdown notification or assignment.
func (m *Message) Open() {
	if len(m.Body) > MaxBody {
		return
	}
	m.Body = plaintext.Decode(m.Body)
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

// has reports whether the key is present and not null.
func (o object) has(key string) bool { return len(o[key]) > 0 && string(o[key]) != "null" }

// mayHave is a quick test that returns false if the key appears nowhere in the body. It does not parse the JSON.
func mayHave(body []byte, key string) bool { return bytes.Contains(body, []byte(`"`+key+`"`)) }

// unwrap returns the message inside an envelope, or the body itself if it is no envelope. An envelope is an
// application's event that has the message under one of its keys.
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

// namesGroup reports whether a body has a "group" key. A decoded message cannot tell, because the decoders fill in the
// default.
func namesGroup(body []byte) bool {
	var m object
	return mayHave(body, "group") && m.read(body) && m.has("group")
}
