// Package bus has what is true of any message bus. It knows no broker: amqpbus, redisbus and kafkabus adapt it to one.
//
// Core reads and writes the three messages, bare or in an event of eventsource-py, and keeps health and counts. Every
// adapter is built on it. RabbitMQ reports its own troubles, so amqpbus manages its connections itself. Redis and Kafka
// only implement Conn, and Checked finds their troubles by asking.
//
// Invariants:
//   - Heartbeats are never replayed. One process's are delivered in order, and a newer one replaces one that waits.
//     A backlog counts as an outage.
//   - A shutdown notification is offered until the receiver has committed or refused it. One peer's keep their order.
//   - No message stops the consuming, whether it is too large, unreadable, or makes the receiver panic.
//   - A replica ignores its own messages.
//   - Publishing a heartbeat never waits.
//   - No log, error or state of health shows a password.
//
// A bus reports outages, and decides nothing about peers.
package bus
