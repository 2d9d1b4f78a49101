package kafkabus

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kmsg"
	"go.uber.org/goleak"

	"github.com/coordsvc/coordsvc/internal/bus"
	"github.com/coordsvc/coordsvc/test/engine"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(engine.Main{M: m}) }

func TestNew_ExplainsAWrongURL(t *testing.T) {
	for url, want := range map[string]string{ //nolint:gosec // these must not be shown
		"kafka://h/topic":                "kafka://host:9092",
		"kafka+ssl://h":                  "kafkas://",
		"kafka://u:secret@h":             "?sasl=plain",
		"kafka://u:secret@h?sasl=gssapi": "?sasl=plain",
		"kafka://h?sasl=AWS_MSK_IAM":     "MSK Serverless",
		"kafka://h?sasl=plain":           "a user and a password",
		"kafka://h?sasl_password=secret": "takes sasl",
	} {
		_, err := New(bus.Options{URL: url, Identity: "a"})
		require.ErrorContains(t, err, want, url)
		assert.NotContains(t, err.Error(), "secret")
	}
	bindings := []bus.Binding{{Source: "a:stream", Group: "g"}}
	_, err := New(bus.Options{URL: "kafka://h", Identity: "a", Bindings: bindings})
	require.ErrorContains(t, err, `"a:stream"`)
}

func TestCheck_NamesAPartitionThatTakesNoWrites(t *testing.T) {
	all := []int32{1, 2, 3}
	for want, p := range map[string]kmsg.MetadataResponseTopicPartition{
		"<nil>":                                {Leader: 1, Replicas: all, ISR: all[:2]},
		"partition 0 of topic t has no leader": {Leader: -1, Replicas: all},
		"partition 0 of topic t has 1 replicas in sync, and needs 2": {Leader: 1, Replicas: all, ISR: all[:1]},
	} {
		topics := topicsMetadata{"t": {Partitions: []kmsg.MetadataResponseTopicPartition{p}}}
		assert.Equal(t, want, fmt.Sprint(topics.check(map[string]int{"t": 2})))
	}
}
