package engine

import (
	"strings"
	"testing"
)

// Redis is one server, or a Cluster of three masters. Nodes are counted from 1.
type Redis struct{ *instance }

// StartRedis starts one or three nodes, and removes them when the test ends.
func StartRedis(tb testing.TB, nodes int) *Redis {
	tb.Helper()
	return &Redis{start(tb, "redis", nodes)}
}

// URL names all nodes, with the password of the default user.
func (r *Redis) URL() string { return r.env["SERVICES_REDIS_URL"] }

// TLS returns the address of node 1 with TLS. Its certificate is also its CA, and the one that clients must show.
func (r *Redis) TLS() (address, certFile, keyFile string) {
	return r.list("SERVICES_REDIS_TLS_NODES", 1), r.env["SERVICES_REDIS_CERT_FILE"], r.env["SERVICES_REDIS_KEY_FILE"]
}

// Sentinel starts a replica of node 1, and a Sentinel with the same password. It returns the URL that asks that.
func (r *Redis) Sentinel() string {
	address, err := r.services("call", r.name, "sentinel")
	if err != nil {
		r.fail("%v", err)
	}
	login, _, _ := strings.Cut(strings.TrimPrefix(r.URL(), "redis://"), "@")
	address = strings.TrimSpace(address)
	return "redis+sentinel://" + login + "@" + address + "?master=main&sentinel_password=" + login[1:]
}
