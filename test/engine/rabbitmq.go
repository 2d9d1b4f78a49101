package engine

import "testing"

// RabbitMQ is a cluster of RabbitMQ brokers. Nodes are counted from 1.
type RabbitMQ struct{ *instance }

// StartRabbitMQ starts a cluster of one or three nodes, which serves, and removes it when the test ends. Three nodes
// take twenty seconds.
func StartRabbitMQ(tb testing.TB, nodes int) *RabbitMQ {
	tb.Helper()
	return &RabbitMQ{start(tb, "rabbitmq", nodes)}
}

// URL is the amqp:// URL of node n, with the credentials of an administrator.
func (r *RabbitMQ) URL(n int) string { return r.list("COORDSVC_BUS_URL", n) }

// Ctl runs rabbitmqctl on the first node that runs and answers what it printed; a call takes about a second.
func (r *RabbitMQ) Ctl(args ...string) (string, error) {
	return r.services(append([]string{"call", r.name, "ctl"}, args...)...)
}
