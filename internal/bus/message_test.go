package bus

import (
	"errors"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/coordsvc/coordsvc/internal/model"
)

const (
	bareHeartbeat  = `{"instance_id":"w","timestamp":"2026-07-27T12:00:00+00:00"}`
	bareShutdown   = `{"instance_id":"w","intent":"graceful","initiated_at":"2026-07-27T12:00:00+00:00","expected_completion_at":"2026-07-27T12:00:30+00:00"}`
	bareAssignment = `{"target_instance_id":"w","subscriptions":["a"],"source_instance_id":"v","assigned_at":"2026-07-27T12:00:00+00:00"}`
)

func TestDecode_TheMessageIsTakenOutOfItsEnvelope(t *testing.T) {
	for name, test := range map[string]struct{ body, want string }{
		"bare": {bareHeartbeat, bareHeartbeat},
		"payload": {
			`{"event_id":"1","event_type":"heartbeat","payload":` + bareHeartbeat + `}`, bareHeartbeat,
		},
		"data":                        {`{"data": ` + bareShutdown + ` }`, bareShutdown},
		"event_data":                  {`{"event_data":` + bareAssignment + `}`, bareAssignment},
		"payload before data":         {`{"data":{"a":1},"payload":` + bareHeartbeat + `}`, bareHeartbeat},
		"a payload that is no object": {`{"payload":"text","data":` + bareHeartbeat + `}`, bareHeartbeat},
		"a bare message with a payload": {
			`{"instance_id":"w","payload":{"instance_id":"v"}}`, `{"instance_id":"w","payload":{"instance_id":"v"}}`,
		},
		"a bare assignment with data": {
			`{"target_instance_id":"w","data":{"a":1}}`, `{"target_instance_id":"w","data":{"a":1}}`,
		},
		"null is no id": {`{"instance_id":null,"payload":` + bareHeartbeat + `}`, bareHeartbeat},
		"keys are exact": {
			`{"INSTANCE_ID":"w","Payload":{"a":1},"payload":` + bareHeartbeat + `}`, bareHeartbeat,
		},
		"an envelope of another spelling": {`{"Payload":` + bareHeartbeat + `}`, `{"Payload":` + bareHeartbeat + `}`},
		"nothing known":                   {`{"a":1}`, `{"a":1}`},
		"no object":                       {`["payload"]`, `["payload"]`},
		"no JSON":                         {`{"payload":{`, `{"payload":{`},
		"nothing":                         {"", ""},
	} {
		t.Run(name, func(t *testing.T) {
			if got := string(unwrap([]byte(test.body))); got != test.want {
				t.Errorf("%s\n got %s\nwant %s", test.body, got, test.want)
			}
		})
	}
}

func TestDecode_AMessageBelongsToItsGroupOrElseItsExchanges(t *testing.T) {
	for name, test := range map[string]struct{ topic, body, group, want string }{
		"a heartbeat of the binding":   {model.TopicHeartbeat, bareHeartbeat, "orders", "orders"},
		"a shutdown of the binding":    {model.TopicShutdown, bareShutdown, "orders", "orders"},
		"an assignment of the binding": {model.TopicWorkAssignment, bareAssignment, "orders", "orders"},
		"its own": {
			model.TopicHeartbeat, with(bareHeartbeat, `"group":"billing"`), "orders", "billing",
		},
		"its own, the default by name": {
			model.TopicHeartbeat, with(bareHeartbeat, `"group":"default"`), "orders", "default",
		},
		"null is none": {
			model.TopicHeartbeat, with(bareHeartbeat, `"group":null`), "orders", "orders",
		},
		"another key is none": {
			model.TopicHeartbeat, with(bareHeartbeat, `"Group":"billing"`), "orders", "orders",
		},
		"the default exchange's default": {model.TopicHeartbeat, bareHeartbeat, "default", "default"},
	} {
		t.Run(name, func(t *testing.T) {
			m, err := decode(test.topic, []byte(test.body), test.group)
			if err != nil {
				t.Fatal(err)
			}
			if got := m.group(); got != test.want {
				t.Errorf("group is %q, want %q", got, test.want)
			}
		})
	}
}

func with(body, pair string) string { return strings.TrimSuffix(body, "}") + "," + pair + "}" }

// group of the one message that is set.
func (m incoming) group() string {
	switch {
	case m.heartbeat != nil:
		return m.heartbeat.Group
	case m.shutdown != nil:
		return m.shutdown.Group
	default:
		return m.assignment.Group
	}
}

func TestDecode_WhatNobodyCanReadIsPoison(t *testing.T) {
	for name, test := range map[string]struct {
		topic, body string
		want        error
	}{
		"not JSON":                   {model.TopicHeartbeat, "\x00\xff", model.ErrInvalid},
		"nothing":                    {model.TopicShutdown, "", model.ErrInvalid},
		"a heartbeat as a shutdown":  {model.TopicShutdown, bareHeartbeat, model.ErrInvalid},
		"an assignment as heartbeat": {model.TopicHeartbeat, bareAssignment, model.ErrInvalid},
		"without a timestamp":        {model.TopicHeartbeat, `{"instance_id":"w"}`, model.ErrInvalid},
		"an unknown topic":           {"orders.created", bareHeartbeat, errUnknownTopic},
	} {
		t.Run(name, func(t *testing.T) {
			m, err := decode(test.topic, []byte(test.body), model.DefaultGroup)
			if !errors.Is(err, test.want) || !isPoison(err) || m != (incoming{}) {
				t.Errorf("read as %+v, %v", m, err)
			}
		})
	}
}

func TestOpen_TheContentDecidesAnUnknownTopic(t *testing.T) {
	beat := with(bareHeartbeat, `"subscriptions":[]`)
	for body, want := range map[string]string{
		beat:                                 model.TopicHeartbeat,
		`{"payload":` + beat + `}`:           model.TopicHeartbeat,
		`{"payload":` + bareShutdown + `}`:   model.TopicShutdown,
		bareAssignment:                       model.TopicWorkAssignment,
		bareHeartbeat:                        "",
		`{"event_type":"OrderPlaced"}`:       "",
		`{"payload":{"instance_id":"i-42"}}`: "",
		`instance_id"`:                       "",
	} {
		m := Message{Body: []byte(body)}
		m.Open()
		assert.Equal(t, want, m.Topic, body)
		assert.Equal(t, want == model.TopicShutdown, isShutdown(&Message{Body: []byte(body)}), body)
	}
}
