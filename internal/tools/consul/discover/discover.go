// Package discover is a stub of the library with which Consul finds its servers in clouds. The tests give Consul its
// servers' addresses, and without the cloud SDKs it builds in half the time.
package discover

import (
	"errors"
	"log"
)

// Provider is the interface of a cloud provider.
type Provider interface {
	Addrs(args map[string]string, l *log.Logger) ([]string, error)
	Help() string
}

// Providers is always empty.
var Providers map[string]Provider

// Discover is a stub that finds no servers.
type Discover struct{}

// Option is accepted and ignored.
type Option func(*Discover) error

// New returns a stub, and ignores the options.
func New(...Option) (*Discover, error) { return &Discover{}, nil }

// WithUserAgent is a stub that Consul needs to compile.
func WithUserAgent(string) Option { return nil }

// WithProviders is a stub that Consul needs to compile.
func WithProviders(map[string]Provider) Option { return nil }

// Addrs always returns an error.
func (*Discover) Addrs(string, *log.Logger) ([]string, error) {
	return nil, errors.New("this Consul was built without the discovery of servers in clouds")
}

// Names returns no providers.
func (*Discover) Names() []string { return nil }
