package endpoint

import (
	"context"
	"math/rand/v2"
	"net"
	"net/netip"
	"slices"
	"time"
)

// DialAnyAddress connects to a random one of a host name's addresses first. A name may stand for several nodes, and a
// node that hangs still accepts connections, so always using the first could get stuck on it.
func DialAnyAddress(ctx context.Context, network, address string) (net.Conn, error) {
	host, _, _ := net.SplitHostPort(address)
	all, _ := net.DefaultResolver.LookupNetIP(ctx, "ip", host) // if the lookup fails, the dialer reports that
	return dialAnyOf(ctx, network, address, all)
}

func dialAnyOf(ctx context.Context, network, address string, all []netip.Addr) (net.Conn, error) {
	// Use only the first address's IP version, because the resolver sorts a reachable one first.
	otherFamily := func(a netip.Addr) bool { return a.Unmap().Is4() != all[0].Unmap().Is4() }
	if nodes := slices.DeleteFunc(slices.Clone(all), otherFamily); len(nodes) > 1 {
		_, port, _ := net.SplitHostPort(address)
		node := net.JoinHostPort(nodes[rand.IntN(len(nodes))].Unmap().String(), port) //nolint:gosec // it is no secret
		if conn, err := (&net.Dialer{Timeout: time.Second}).DialContext(ctx, network, node); err == nil {
			return conn, nil
		}
	}
	return new(net.Dialer).DialContext(ctx, network, address)
}
