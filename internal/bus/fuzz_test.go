package bus

import (
	"errors"
	"reflect"
	"testing"

	"github.com/coordsvc/coordsvc/internal/model"
)

// FuzzDecode: whatever comes is one message of its topic with a group and an id, or an error that makes it poison. An
// envelope changes nothing of it.
func FuzzDecode(f *testing.F) {
	for topic, bodies := range map[byte][]string{
		0: {
			bareHeartbeat, `{"payload":` + bareHeartbeat + `}`,
			with(bareHeartbeat, `"group":"billing","subscriptions":[],"labels":{"a":"b"}`),
		},
		1: {bareShutdown, `{"data":` + bareShutdown + `}`, with(bareShutdown, `"metadata":{"a":[1]},"group":null`)},
		2: {bareAssignment, `{"event_data":` + bareAssignment + `}`, with(bareAssignment, `"priority":-7`)},
		3: {`{"instance_id":null,"payload":{}}`, `{"payload":[]}`, "\x00", ""},
	} {
		for _, body := range bodies {
			f.Add(topic, []byte(body), "orders")
			f.Add(topic, []byte(body), model.DefaultGroup)
		}
	}
	topics := []string{
		model.TopicHeartbeat, model.TopicShutdown, model.TopicWorkAssignment, "another",
	}
	f.Fuzz(func(t *testing.T, topic byte, body []byte, group string) {
		if (Binding{Source: "events", Group: group}).check() != nil {
			return // options refuse it
		}
		name := topics[int(topic)%len(topics)]
		m, err := decode(name, unwrap(body), group)
		if err != nil {
			if !isPoison(err) {
				t.Errorf("%q is refused with %v, which does not make it poison", body, err)
			}
			return
		}
		if m.group() == "" {
			t.Errorf("%q belongs to no group", body)
		}
		checkEncoded(t, name, m, group)
		checkWrapped(t, name, body, group)
	})
}

// checkEncoded sends the message on as a replica does, which another one reads the same.
func checkEncoded(t *testing.T, topic string, m incoming, group string) {
	t.Helper()
	var body []byte
	switch {
	case m.heartbeat != nil:
		body = EncodeHeartbeat(*m.heartbeat)
	case m.shutdown != nil:
		body = EncodeShutdown(*m.shutdown)
	default:
		body = EncodeAssignment(*m.assignment)
	}
	again, err := decode(topic, body, model.DefaultGroup)
	if err != nil || again.group() != m.group() {
		t.Errorf("in group %q %s is read again as of group %q, %v", group, body, again.group(), err)
	}
}

// checkWrapped puts a message into an envelope.
func checkWrapped(t *testing.T, topic string, body []byte, group string) {
	t.Helper()
	bare, err := decode(topic, body, group)
	if err != nil {
		return // it was in an envelope already
	}
	wrapped, err := decode(topic, unwrap([]byte(`{"event_type":"x","payload":`+string(body)+`}`)), group)
	if errors.Is(err, model.ErrInvalid) || !reflect.DeepEqual(wrapped, bare) {
		t.Errorf("%q is another message in an envelope: %+v, %v", body, wrapped, err)
	}
}
