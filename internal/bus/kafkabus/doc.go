// Package kafkabus implements the message bus on Kafka.
//
// Each reserved topic is a Kafka topic, keyed by instance id, and is created if it is missing. Only the leader reads,
// so it reads all partitions and joins no consumer group. The consumer group is only used to store the offsets of
// shutdown notifications.
package kafkabus
