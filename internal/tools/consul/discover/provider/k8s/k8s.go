// Package k8s is a stub of the Kubernetes provider, which Consul imports.
package k8s

import (
	"errors"
	"log"
)

// Provider is a stub that finds no servers.
type Provider struct{}

// Addrs always returns an error.
func (*Provider) Addrs(map[string]string, *log.Logger) ([]string, error) {
	return nil, errors.New("this Consul was built without the discovery of servers in Kubernetes")
}

// Help returns an empty help text.
func (*Provider) Help() string { return "" }
