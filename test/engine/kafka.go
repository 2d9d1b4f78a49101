package engine

import (
	"strings"
	"testing"
)

// Kafka is a cluster of brokers. Nodes are counted from 1, and node 1 is the controller too.
type Kafka struct{ *instance }

// StartKafka starts one or three nodes, and removes them when the test ends.
func StartKafka(tb testing.TB, nodes int) *Kafka {
	tb.Helper()
	return &Kafka{start(tb, "kafka", nodes)}
}

// URL names the plain ports, on which anything is allowed.
func (k *Kafka) URL() string { return k.env["SERVICES_KAFKA_URL"] }

// Addrs lists those ports.
func (k *Kafka) Addrs() []string { return strings.Split(strings.TrimPrefix(k.URL(), "kafka://"), ",") }

// Secure returns the address of node 1 with TLS, SASL and ACLs, and the password of the user "plain".
func (k *Kafka) Secure() (address, caFile, password string) {
	return k.list("SERVICES_KAFKA_SECURE_NODES", 1), k.env["SERVICES_KAFKA_CA_FILE"], k.env["SERVICES_KAFKA_PASSWORD"]
}

// Fill lets every write of node n to its disk fail, until it is started again.
func (k *Kafka) Fill(n int) { k.node("fill", n) }
