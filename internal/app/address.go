package app

import (
	"cmp"
	"context"
	"log/slog"
	"net"
	"net/netip"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/hashicorp/consul/api"

	"github.com/coordsvc/coordsvc/internal/transport/endpoint"
)

// localAddress is the IP address from which this machine connects to its store.
type localAddress struct{ ip atomic.Pointer[net.IP] }

func (l *localAddress) newest() net.IP { return *cmp.Or(l.ip.Load(), &net.IP{}) }

// recordingDialer wraps a dial function, so that it records the local address of each connection.
func (l *localAddress) recordingDialer(dial endpoint.Dialer) endpoint.Dialer {
	return func(ctx context.Context, network, address string) (net.Conn, error) {
		conn, err := dial(ctx, network, address)
		if err != nil {
			return nil, err
		}
		if tcp, ok := conn.LocalAddr().(*net.TCPAddr); ok {
			l.ip.Store(&tcp.IP)
		}
		return conn, nil
	}
}

// replicaURL returns the URL at which the other replicas reach a listener. For a wildcard address, it uses the one from
// which this machine connects to Consul. If the agent runs on this machine, it uses the address that the agent
// advertises.
func replicaURL(
	ctx context.Context, scheme string, listen net.Addr, local *localAddress, client *api.Client, log *slog.Logger,
) string {
	at, ok := listen.(*net.TCPAddr)
	if !ok || !at.IP.IsUnspecified() {
		return scheme + "://" + listen.String()
	}
	ip := local.ip.Load()
	if ip == nil || ip.IsLoopback() {
		var self struct{ Member struct{ Addr net.IP } }
		if _, err := client.Raw().Query("/v1/agent/self", &self, (&api.QueryOptions{}).WithContext(ctx)); err != nil {
			log.Warn("cannot read the Consul agent's advertised address; set --replica-url", "error", err)
			return scheme + "://" + dialableAddress(listen)
		}
		ip = &self.Member.Addr
	}
	return scheme + "://" + (&net.TCPAddr{IP: *ip, Port: at.Port}).String()
}

// replicaURLFunc returns a function that computes this replica's URL, from the listen address and the local address of
// the store connection.
func (o *Options) replicaURLFunc(listen net.Addr, local func() net.IP) func(context.Context) string {
	return func(context.Context) string {
		return cmp.Or(bracketed(o.ReplicaURL), o.scheme()+"://"+resolveWildcard(listen, local()))
	}
}

// resolveWildcard replaces a wildcard listen address by the local address of the database connection. If that is
// loopback, as with a sidecar pooler, it uses the machine's first other address.
func resolveWildcard(listen net.Addr, local net.IP) string {
	at, ok := listen.(*net.TCPAddr)
	if !ok || !at.IP.IsUnspecified() {
		return listen.String()
	}
	candidates := []net.IP{local}
	own, _ := net.InterfaceAddrs() // on error, fall back to loopback
	for _, address := range own {
		if network, is := address.(*net.IPNet); is {
			candidates = append(candidates, network.IP)
		}
	}
	if i := slices.IndexFunc(candidates, net.IP.IsGlobalUnicast); i >= 0 {
		return (&net.TCPAddr{IP: candidates[i], Port: at.Port}).String()
	}
	return dialableAddress(listen)
}

// bracketed puts brackets around a bare IPv6 host in HOST:PORT or SCHEME://HOST:PORT. Kubernetes substitutes a pod's
// address without them.
func bracketed(address string) string {
	from := strings.LastIndex(address, "/") + 1
	to := strings.LastIndex(address, ":")
	if to < from {
		return address
	}
	if host, err := netip.ParseAddr(address[from:to]); err != nil || !host.Is6() {
		return address
	}
	return address[:from] + "[" + address[from:to] + "]" + address[to:]
}
