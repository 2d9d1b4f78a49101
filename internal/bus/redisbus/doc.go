// Package redisbus implements the message bus on Redis or Valkey: one server, a master that Sentinel names, or a
// Cluster.
//
// Heartbeats and assignments use channels, which neither replay nor grow. Shutdown notifications use a stream, and its
// consumer group only stores how far they are committed. The channel of that name is consumed too, but is not durable.
// A bound source is a stream whose entries have their message in the field "payload".
package redisbus
