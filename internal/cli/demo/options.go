package demo

import (
	"errors"
	"fmt"
	"io"
	"net/url"
	"slices"
	"strings"
	"time"
)

// Options configure Run.
type Options struct {
	// Servers are the URLs of the service's replicas, one at least.
	Servers []string
	// Token is an admin's bearer token, "" where the service asks for none.
	Token string
	// HeartbeatTimeout is the service's setting, which sets the pace of the script. If it is 0, Run asks the service.
	HeartbeatTimeout time.Duration
	// Seed seeds all random choices.
	Seed uint64
	// ReceiveOn is the host:port where the service reaches this process with its webhooks; "" for a free
	// port on loopback.
	ReceiveOn string
	// Out receives the narration.
	Out io.Writer
	// Call sends the requests. It is required.
	Call Caller
	// Rounds ends the demo after so many rounds of its script. With 0, it runs until the context ends.
	Rounds int
}

func (o Options) withDefaults() (Options, error) {
	if len(o.Servers) == 0 {
		return o, errors.New("demo: Servers is empty")
	}
	o.Servers = slices.Clone(o.Servers)
	for i, server := range o.Servers {
		if u, err := url.Parse(server); err != nil || u.Host == "" {
			return o, fmt.Errorf("demo: server %q is not a URL such as http://127.0.0.1:8080", server)
		}
		o.Servers[i] = strings.TrimSuffix(server, "/")
	}
	if o.HeartbeatTimeout < 0 {
		return o, errors.New("demo: HeartbeatTimeout must not be negative")
	}
	if o.Out == nil {
		o.Out = io.Discard
	}
	return o, nil
}
