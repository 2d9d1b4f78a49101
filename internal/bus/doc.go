// Package bus has the logic that all message buses share. amqpbus, redisbus and kafkabus adapt it to their brokers.
//
// Core encodes and decodes heartbeats, shutdown notifications and assignments, bare or in an event of eventsource-py,
// and keeps health and counts. Every adapter is built on it. RabbitMQ reports its own failures, so amqpbus manages its
// connections itself. Redis and Kafka only implement Conn, and ProbedBus detects their failures by probing.
//
// Invariants:
//   - Heartbeats are never replayed. One process's heartbeats are delivered in order, and a newer heartbeat replaces a
//     queued one. A backlog counts as an outage.
//   - A shutdown notification is redelivered until the receiver has committed or rejected it, in order for each peer.
//   - No message stops the consumer, even if it is too large, is unreadable, or makes the receiver panic.
//   - A replica ignores its own messages.
//   - Publishing a heartbeat never waits.
//   - No log, error or state of health shows a password.
//
// A bus reports outages, and decides nothing about peers.
//
// # Reasons
//
// On Redis and Kafka, the leader stores its position and joins no consumer group, so a new leader waits for no
// rebalance. Neither broker reports that writers are stuck, so the leader checks every sixth of a timeout that it has
// read all that was written. It writes no probe records, because other consumers of the topics could not read them. On
// Kafka it asks for the log's end, because the usual end offset stands still while a dead follower counts as in sync.
package bus
