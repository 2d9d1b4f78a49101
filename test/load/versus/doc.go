// Package versus measures coordsvc beside real servers that do a part of its job. `make bench-versus` prints how long
// names stand still when a worker ends, beside Kafka's consumer groups, and what it costs to watch workers, beside
// etcd's leases and Consul's TTL checks.
package versus
