//go:build engines

package amqpbus

import (
	"bufio"
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"os"
	"os/exec"
	"reflect"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/bus"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/test/engine"
	"github.com/coordsvc/coordsvc/test/program"
)

// typed is a message with the last part of its topic.
type typed struct {
	Type    string         `json:"type"`
	Message map[string]any `json:"message"`
}

const recorded = "testdata/original.jsonl"

// original runs the worker in Python.
func original(t *testing.T, args ...string) *exec.Cmd {
	t.Helper()
	python := program.Built(t, "pika/bin/python")
	cmd := exec.CommandContext(t.Context(), python, append([]string{"testdata/original.py"}, args...)...)
	cmd.WaitDelay = time.Second
	return cmd
}

// Messages exactly as the original prints them come through unchanged.
func TestDecode_TheOriginalsMessagesAreUnderstood(t *testing.T) {
	broker, name := engine.SharedRabbitMQ(t).URL(1), unique(t)
	r := up(t, broker, name, "replica-a", nil)
	publisher := original(t, "publish", broker, name, "/dev/stdin")
	publisher.Stderr = t.Output()
	lines, err := publisher.StdinPipe()
	require.NoError(t, err)
	require.NoError(t, publisher.Start())
	defer func() { require.NoError(t, errors.Join(lines.Close(), publisher.Wait())) }()
	file, err := os.ReadFile(recorded)
	if err != nil {
		t.Fatal(err)
	}
	messages := 0
	for line := range bytes.Lines(file) {
		var sent typed
		if err := json.Unmarshal(line, &sent); err != nil {
			t.Fatal(err)
		}
		// One at a time, because a heartbeat replaces its sender's waiting one.
		_, err := lines.Write(line)
		require.NoError(t, err)
		var body []byte
		switch sent.Type {
		case "heartbeat":
			body = bus.EncodeHeartbeat(await(t, "a heartbeat", r.heartbeats))
		case "shutdown":
			body = bus.EncodeShutdown(await(t, "a shutdown", r.shutdowns))
		default:
			body = bus.EncodeAssignment(await(t, "an assignment", r.assignments))
		}
		var got map[string]any
		if err := json.Unmarshal(body, &got); err != nil {
			t.Fatal(err)
		}
		if !reflect.DeepEqual(got, sent.Message) {
			t.Errorf("%s %v\narrived as %v", sent.Type, sent.Message, got)
		}
		messages++
	}
	if messages < 30 {
		t.Errorf("%d messages are recorded", messages)
	}
	if s := r.Stats(); s.Poison+s.PoisonLost+s.Unrecognised != 0 ||
		len(r.heartbeats)+len(r.shutdowns)+len(r.assignments) != 0 {
		t.Errorf("counted %+v", s)
	}
}

// answer is what the worker in Python says of a message.
type answer struct {
	typed
	Missing     []string `json:"missing"`
	ContentType string   `json:"content_type"`
	Headers     []string `json:"headers"`
}

// listening starts the worker in Python, which reads count messages.
func listening(t *testing.T, broker, exchange string, count int) <-chan answer {
	t.Helper()
	cmd := original(t, "consume", broker, exchange, strconv.Itoa(count))
	var complaint bytes.Buffer
	cmd.Stderr = &complaint
	out, err := cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	lines := bufio.NewReader(out)
	if first, err := lines.ReadString('\n'); err != nil || first != "ready\n" {
		t.Fatalf("it says %q, %v; %v\n%s", first, err, cmd.Wait(), complaint.String())
	}
	answers := make(chan answer, count)
	done := make(chan struct{})
	go func() {
		defer close(done)
		for d := json.NewDecoder(lines); ; {
			var a answer
			if err := d.Decode(&a); err != nil {
				break
			}
			answers <- a
		}
		_, _ = io.Copy(io.Discard, lines)
		if err := cmd.Wait(); err != nil && t.Context().Err() == nil {
			t.Errorf("the original does not read it: %v\n%s", err, complaint.String())
		}
	}()
	t.Cleanup(func() { <-done })
	return answers
}

// What replicas publish parses with fromisoformat, and has every key that the original's to_dict prints,
// each of its type.
func TestEncode_TheOriginalReadsWhatReplicasPublish(t *testing.T) {
	broker, name := engine.SharedRabbitMQ(t).URL(1), unique(t)
	r := up(t, broker, name, "replica-a", func(o *Options, _ *recorder) { o.HeartbeatTimeout = time.Minute })
	heartbeats := []model.Heartbeat{fullHeartbeat(), fullHeartbeat(), fullHeartbeat(), fullHeartbeat()}
	heartbeats[1].InstanceID, heartbeats[1].Timestamp = "whole second", noon.Truncate(time.Second)
	heartbeats[2].InstanceID, heartbeats[2].Timestamp = "elsewhere", noon.In(time.FixedZone("", -(6*3600+30*60)))
	heartbeats[3].InstanceID, heartbeats[3].Timestamp, heartbeats[3].LoadFactor = "wörker \"4\"\n",
		noon.Add(999*time.Nanosecond), 3
	heartbeats[3].Group, heartbeats[3].Incarnation, heartbeats[3].Labels = "orders", "pod-1",
		map[string]string{"zone": "a"}
	shutdowns := []model.Shutdown{fullShutdown(), fullShutdown(), shutdownLater(t)}
	shutdowns[1].Subscriptions, shutdowns[1].Metadata, shutdowns[1].InFlightCount = nil, nil, 0
	assignments := []model.Assignment{fullAssignment(), fullAssignment()}
	assignments[1].ID, assignments[1].Subscriptions, assignments[1].Group = "", nil, "orders"

	answers := listening(t, broker, name, len(heartbeats)+len(shutdowns)+len(assignments))
	var want []typed
	for _, hb := range heartbeats {
		r.PublishHeartbeat(t.Context(), hb)
		want = append(want, parsed(t, "heartbeat", bus.EncodeHeartbeat(hb)))
	}
	for _, n := range shutdowns {
		if err := r.PublishShutdown(t.Context(), n); err != nil {
			t.Fatal(err)
		}
		want = append(want, parsed(t, "shutdown", bus.EncodeShutdown(n)))
	}
	for _, a := range assignments {
		if err := r.PublishAssignment(t.Context(), a); err != nil {
			t.Fatal(err)
		}
		want = append(want, parsed(t, "work_assignment", bus.EncodeAssignment(a)))
	}
	for range want {
		got := await(t, "what the original read", answers)
		if len(got.Missing) != 0 || got.ContentType != contentType || len(got.Headers) == 0 {
			t.Errorf("keys %v are missing of %+v", got.Missing, got)
		}
		if !containsMessage(want, got.typed) {
			t.Errorf("the original read %+v, which was not published", got)
		}
	}
}

// shutdownLater is a drain that was given as a timeout.
func shutdownLater(t *testing.T) model.Shutdown {
	t.Helper()
	n := fullShutdown()
	n.ExpectedCompletionAt, n.DrainTimeout, n.HasDrainTimeout = time.Time{}, 90*time.Second, true
	return n
}

// parsed is a message without the keys that the original does not know.
func parsed(t *testing.T, kind string, body []byte) typed {
	t.Helper()
	m := typed{Type: kind}
	if err := json.Unmarshal(body, &m.Message); err != nil {
		t.Fatal(err)
	}
	for _, ours := range []string{"group", "incarnation", "labels", "id"} {
		delete(m.Message, ours)
	}
	return m
}

func containsMessage(all []typed, one typed) bool {
	for _, m := range all {
		if reflect.DeepEqual(m, one) {
			return true
		}
	}
	return false
}
