// Package versus gives a hundred names to ten worker processes, by coordsvc and by the consumer groups of a real Kafka.
// `make bench-versus` prints how long names stand still when a worker ends, and how often they move in a rollout.
package versus
