package amqpbus

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	amqp "github.com/rabbitmq/amqp091-go"

	"github.com/coordsvc/coordsvc/internal/bus"
)

const (
	// maxReason limits the length of the reason in a dead letter's header. The log has the stack of a panic.
	maxReason = 500
	// maxDeadLetters limits the rejected heartbeats and assignments that wait to be dead-lettered.
	maxDeadLetters = 64
)

// The headers that a message gets in the dead-letter queue.
const (
	headerReason     = "coordsvc-reason"
	headerExchange   = "coordsvc-exchange"
	headerRoutingKey = "coordsvc-routing-key"
	headerDropped    = "coordsvc-headers-dropped"
	headerRefusedAt  = "coordsvc-refused-at"
)

var (
	errTooMany = errors.New("too many messages are waiting for the dead-letter queue")
	errHeaders = errors.New("its headers cannot be read: they are too large, too deep, or of an unknown type")
)

// deadLetter is a message for the dead-letter queue, with the reason.
type deadLetter struct {
	delivery amqp.Delivery
	reason   error
}

// publishDeadLetters publishes the messages from a channel until ctx ends.
func (b *Bus) publishDeadLetters(ctx context.Context, deadLetters <-chan deadLetter) {
	for {
		select {
		case letter := <-deadLetters:
			if err := b.publishDeadLetter(ctx, letter); err != nil {
				b.dropPoison(&letter.delivery, letter.reason, err)
			}
		case <-ctx.Done():
			return
		}
	}
}

// publishDeadLetter puts a rejected message into the dead-letter queue.
func (b *Bus) publishDeadLetter(ctx context.Context, letter deadLetter) error {
	d := &letter.delivery
	reason := letter.reason.Error()
	headers := keptHeaders(d.Headers)
	headers[headerReason] = strings.ToValidUTF8(reason[:min(len(reason), maxReason)], "")
	headers[headerExchange] = d.Exchange
	headers[headerRoutingKey] = d.RoutingKey
	headers[headerRefusedAt] = b.options.Now().UTC().Format(time.RFC3339Nano)
	err := b.send(ctx, "", b.deadLetterQueue(), amqp.Publishing{
		DeliveryMode: amqp.Persistent, ContentType: d.ContentType, ContentEncoding: d.ContentEncoding,
		MessageId: d.MessageId, CorrelationId: d.CorrelationId, Timestamp: d.Timestamp, Type: d.Type, AppId: d.AppId,
		Headers: headers, Body: d.Body[:min(len(d.Body), bus.MaxBody)],
	})
	if err != nil {
		return err
	}
	b.Counts.Poison.Add(1)
	b.LogRefusal("a message went to the dead-letter queue", letter.reason, "queue", b.deadLetterQueue(),
		"exchange", d.Exchange, "routing_key", d.RoutingKey)
	return nil
}

// maxHeaderText bounds the headers of a dead letter, as text. On the wire they take at most five times that, and
// RabbitMQ closes a connection whose headers do not fit one frame of 128 KiB.
const maxHeaderText = 16 << 10

// keptHeaders returns the headers that a dead letter keeps. It drops CC and BCC, which would route the message back to
// its queue.
func keptHeaders(all amqp.Table) amqp.Table {
	kept := amqp.Table{}
	room := maxHeaderText
	for _, name := range slices.Sorted(maps.Keys(all)) {
		if size := len(fmt.Sprintln(name, all[name])); name != "CC" && name != "BCC" && size <= room {
			kept[name] = all[name]
			room -= size
		}
	}
	if len(kept) < len(all) {
		kept[headerDropped] = len(all) - len(kept)
	}
	return kept
}

// dropPoison counts and logs a rejected message that could not be dead-lettered.
func (b *Bus) dropPoison(d *amqp.Delivery, reason, why error) {
	b.Counts.PoisonLost.Add(1)
	b.LogRefusal("an unreadable message is lost: the dead-letter queue refused it", reason, "exchange", d.Exchange,
		"routing_key", d.RoutingKey, "not_kept_because", why)
}
