// Package amqpbus implements the message bus on RabbitMQ. It carries heartbeats, shutdown notifications and work
// assignments between workers and the leader, on the reserved topics of eventsource-py's protocol.
//
//	                             ┌─ heartbeat, work_assignment ─▶ a queue of the consumer's own
//	topic exchange (and others   │    (exclusive, TTL = heartbeat timeout, oldest dropped when full)
//	that are bound by --bus-bind)
//	                             └─ shutdown ─▶ one durable queue a cluster ─▶ one consumer, which commits it
//	                                  (no TTL, refuses when full)
//	unreadable or refused messages ─▶ one bounded, durable dead-letter queue a cluster, with the reason in headers
//
// Invariants, besides those of package bus:
//   - A heartbeat that waited in the queue longer than the heartbeat timeout is not delivered, by the queue's TTL.
//     Package presence judges the heartbeats that were delivered before this process was paused.
//   - A shutdown notification is acknowledged when the store has committed it, and held while the store is unavailable.
//   - No message stops the consumer. An unreadable or rejected one goes to the dead-letter queue. If that fails, a few
//     are kept for a retry, and the rest are counted and dropped.
//   - Consuming and publishing have a connection each, so that a broker that blocks publishers (memory, disk) goes on
//     delivering. It counts as unavailable meanwhile, because workers cannot publish.
//
// The bus recreates a closed connection or channel with all declarations, for ever, with backoff and jitter. It uses an
// existing exchange or queue with other properties, and logs the conflict. Every few seconds it checks the exchange,
// its bindings and the dead-letter queue, because their deletion is silent.
//
// # Reasons
//
// Heartbeats go to an exclusive queue, because a shared queue would give the next leader heartbeats of any age.
// Unreadable messages are published to the dead-letter queue, because rejecting them would lose the reason. The client
// library's recovery is not used, because it gives up.
package amqpbus
