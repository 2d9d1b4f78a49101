package bus

import (
	"context"
	"errors"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"go.opentelemetry.io/otel/attribute"

	"github.com/coordsvc/coordsvc/internal/model"
)

const traceparent = "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01"

// newTestCore binds the source "events" to the group "orders". sent has what it publishes.
func newTestCore(t *testing.T) (c *Core, sent chan *Message) {
	t.Helper()
	o, err := Options{Identity: "replica-1", Bindings: []Binding{
		{Source: "events", Group: "orders", Replies: true}, {Source: "heard", Group: "orders"},
	}}.WithDefaults()
	require.NoError(t, err)
	sent = make(chan *Message, 10)
	return NewCore(o, Broker{
		SourceOf: o.Name, CanSend: func() bool { return true },
		Describe: func(*Message) []attribute.KeyValue { return nil },
		Send: func(_ context.Context, m *Message) error {
			sent <- m
			return nil
		},
	}), sent
}

// receiver calls its functions.
type receiver struct {
	Receiver

	heartbeat func(context.Context, model.Heartbeat) error
	shutdown  func(model.Shutdown) error
	// refusals may be nil.
	refusals chan model.MessageError
}

func (r receiver) ReceiveMessageError(_ context.Context, refusal model.MessageError) {
	if r.refusals != nil {
		r.refusals <- refusal
	}
}

func (r receiver) ReceiveHeartbeat(ctx context.Context, hb model.Heartbeat) error {
	return r.heartbeat(ctx, hb)
}

func (r receiver) ReceiveShutdown(_ context.Context, n model.Shutdown) error { return r.shutdown(n) }

func heartbeatFrom(source string, headers map[string]string) *Message {
	return &Message{Topic: model.TopicHeartbeat, Source: source, Headers: headers, Body: []byte(bareHeartbeat)}
}

// commit returns the outcome of one message.
func commit(t *testing.T, c *Core, r Receiver, m *Message) error {
	t.Helper()
	outcome := make(chan error, 1)
	c.NewShutdownQueue(r).Enqueue(t.Context(), m, func(refusal error) { outcome <- refusal })
	return <-outcome
}

func TestNoteRefusal_NamesTheWorkerOfAnInvalidMessageIfItsSenderIsAdmitted(t *testing.T) {
	c, _ := newTestCore(t)
	c.options.Admit = func(sender, _, _ string) error {
		if sender != "worker" {
			return errors.New("a stranger")
		}
		return nil
	}
	r := receiver{refusals: make(chan model.MessageError, 4)}
	live := c.NewDispatcher(r, &Outages{})
	for _, sender := range []string{"stranger", "worker"} {
		for _, topic := range []string{model.TopicHeartbeat, model.TopicShutdown} {
			m := &Message{Topic: topic, Sender: sender, Body: []byte("\ufeff" + `{"instance_id":7,"subscriptions":"a,b"}`)}
			m.Open()
			live.Dispatch(t.Context(), m, func(error) {})
		}
	}
	require.Len(t, r.refusals, 2)
	for _, message := range []model.MessageKind{model.MessageHeartbeat, model.MessageShutdown} {
		got := <-r.refusals
		assert.Contains(t, got.Reason, "/subscriptions must be an array")
		got.Reason = ""
		assert.Equal(t, model.MessageError{Group: model.DefaultGroup, InstanceID: "7", Message: message}, got)
	}
}

func TestCommits_AHeldNotificationHoldsUpOnlyItsOwnPeer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, _ := newTestCore(t)
		began, committed := time.Now(), make(chan string, 3)
		commits := c.NewShutdownQueue(receiver{shutdown: func(n model.Shutdown) error {
			if n.Incarnation == "held" && time.Since(began) < time.Minute {
				return model.ErrUnavailable
			}
			committed <- n.Incarnation
			return nil
		}})
		for _, body := range []string{
			with(bareShutdown, `"incarnation":"held"`), with(bareShutdown, `"incarnation":"behind it"`),
			strings.Replace(with(bareShutdown, `"incarnation":"other"`), `"w"`, `"v"`, 1),
		} {
			m := &Message{Topic: model.TopicShutdown, Body: []byte(body)}
			commits.Enqueue(t.Context(), m, func(refusal error) { assert.NoError(t, refusal) })
		}
		assert.False(t, commits.DrainWithin(t.Context(), time.Second))
		assert.Len(t, committed, 1)
		commits.Wait()
		assert.Equal(t, []string{"other", "held", "behind it"}, []string{<-committed, <-committed, <-committed})
		assert.Empty(t, commits.last)
	})
}

func TestCommits_SkipsOwnMessages(t *testing.T) {
	c, _ := newTestCore(t)
	require.NoError(t, commit(t, c, receiver{}, heartbeatFrom("", map[string]string{HeaderReplica: c.run})))
	assert.Equal(t, Stats{Own: 1}, c.Stats())
}

func TestRead_OnlyAWorkersMessageGetsTheGroupOfItsSource(t *testing.T) {
	c, _ := newTestCore(t)
	for _, test := range []struct{ source, replica, want string }{
		{model.TopicPrefix, "", model.DefaultGroup},
		{"events", "", "orders"},
		{"", "", model.DefaultGroup},
		{"events", "replica-2 RUN", model.DefaultGroup},
	} {
		in, err := c.read(heartbeatFrom(test.source, map[string]string{HeaderReplica: test.replica}))
		require.NoError(t, err)
		assert.Equal(t, test.want, in.group(), test)
	}
}

func TestRead_AMessageBeyondTheLimitIsPoison(t *testing.T) {
	c, _ := newTestCore(t)
	_, err := c.read(&Message{Topic: model.TopicHeartbeat, Body: make([]byte, MaxBody+1)})
	require.ErrorIs(t, err, errTooLarge)
	assert.True(t, isPoison(err))
}

func TestPublishAssignment_RepliesWithAnEventOnTheGroupsSource(t *testing.T) {
	c, sent := newTestCore(t)
	a := model.Assignment{Group: "orders", TargetInstanceID: "worker-1", Subscriptions: []string{"a"}}
	require.NoError(t, c.PublishAssignment(t.Context(), a))
	require.Len(t, sent, 2)
	bare, wrapped := <-sent, <-sent
	assert.Equal(t, model.TopicWorkAssignment, bare.Source)
	assert.Equal(t, "events", wrapped.Source)
	assert.Equal(t, "work_assignment", wrapped.Headers["event_type"])
	assert.Equal(t, "9c2aa6a5-790e-55b8-8cce-51c27d80bf20", wrapped.Key, "uuid5(NAMESPACE_OID, 'worker-1') in Python")
	assert.Equal(t, bare.Body, unwrap(wrapped.Body))

	a.Group = "billing"
	require.NoError(t, c.PublishAssignment(t.Context(), a))
	assert.Len(t, sent, 1)
}

func TestProcessing_CarriesOnOnlyAReadableTrace(t *testing.T) {
	c, sent := newTestCore(t)
	reply := receiver{heartbeat: func(ctx context.Context, _ model.Heartbeat) error {
		return c.PublishAssignment(ctx, model.Assignment{})
	}}
	for parent, want := range map[string][2]string{traceparent: {traceparent, "a=1"}, "": {}, "00-zz": {}} {
		m := heartbeatFrom("", map[string]string{"traceparent": parent, "tracestate": "a=1"})
		require.NoError(t, commit(t, c, reply, m))
		headers := (<-sent).Headers
		assert.Equal(t, want, [2]string{headers["traceparent"], headers["tracestate"]})
	}
}

func TestLive_HoldsAShutdownWithoutHoldingItsWorkersHeartbeats(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, _ := newTestCore(t)
		var heard, committed atomic.Bool
		r := receiver{
			heartbeat: func(context.Context, model.Heartbeat) error {
				heard.Store(true)
				return nil
			},
			shutdown: func(model.Shutdown) error {
				if !heard.Load() {
					return model.ErrUnavailable
				}
				committed.Store(true)
				return nil
			},
		}
		live := c.NewDispatcher(r, NewOutages(r))
		go live.Run(t.Context())
		refuse := func(reason error) { t.Error(reason) }
		live.Dispatch(t.Context(), &Message{Topic: model.TopicShutdown, Body: []byte(bareShutdown)}, refuse)
		time.Sleep(8 * time.Second)
		live.Dispatch(t.Context(), heartbeatFrom("", nil), refuse)
		time.Sleep(c.options.RetryMax)
		assert.True(t, committed.Load())
	})
}
