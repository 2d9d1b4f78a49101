package webhook

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"syscall"
)

// refusedError says that an address may not be called.
type refusedError struct {
	addr netip.Addr
	// internal is true if the address is refused only for a team's webhook.
	internal bool
}

func (e *refusedError) Error() string {
	if e.internal {
		return fmt.Sprintf("address %s is internal, and a team's webhook may call it only if the service's "+
			"--webhook-allow-networks includes it", e.addr)
	}
	return fmt.Sprintf("address %s may not be called (link-local, multicast, unspecified, a metadata service or denied by configuration)",
		e.addr)
}

// addressGuard decides which IP addresses a webhook may call. allow makes exceptions to the other two lists.
type addressGuard struct{ allow, deny, internal []netip.Prefix }

// builtinDenied returns the networks that are never legitimate receivers. Most clouds' metadata services are
// link-local, and the others are listed one by one.
func builtinDenied() []netip.Prefix {
	return []netip.Prefix{
		netip.MustParsePrefix("0.0.0.0/8"),
		netip.MustParsePrefix("169.254.0.0/16"),
		netip.MustParsePrefix("224.0.0.0/4"),
		netip.MustParsePrefix("255.255.255.255/32"),
		netip.MustParsePrefix("::/128"),
		netip.MustParsePrefix("fe80::/10"),
		netip.MustParsePrefix("ff00::/8"),
		netip.MustParsePrefix("fd00:ec2::254/128"),  // AWS
		netip.MustParsePrefix("fd20:ce::254/128"),   // Google Cloud
		netip.MustParsePrefix("100.100.100.200/32"), // Alibaba Cloud
		netip.MustParsePrefix("168.63.129.16/32"),   // Azure
		netip.MustParsePrefix("192.0.0.192/32"),     // Oracle Cloud
	}
}

func newGuard(allow, deny []netip.Prefix) addressGuard {
	return addressGuard{allow: allow, deny: append(builtinDenied(), deny...)}
}

// forTeams returns a guard that also refuses the networks that are not part of the internet. A team can read a
// receiver's response, so it could otherwise read any server that only coordsvc is meant to reach.
func (g addressGuard) forTeams() addressGuard {
	g.internal = []netip.Prefix{
		netip.MustParsePrefix("127.0.0.0/8"),
		netip.MustParsePrefix("10.0.0.0/8"),
		netip.MustParsePrefix("172.16.0.0/12"),
		netip.MustParsePrefix("192.168.0.0/16"),
		netip.MustParsePrefix("::1/128"),
		netip.MustParsePrefix("fc00::/7"),
		netip.MustParsePrefix("fec0::/10"),
		// Clusters and VPNs also take their addresses from these.
		netip.MustParsePrefix("100.64.0.0/10"),
		netip.MustParsePrefix("192.0.0.0/24"),
		netip.MustParsePrefix("198.18.0.0/15"),
		netip.MustParsePrefix("240.0.0.0/4"),
	}
	return g
}

// check refuses an address if it, or an IPv4 address that it wraps, is denied and not allowed.
func (g addressGuard) check(addr netip.Addr) error {
	for _, form := range embeddedAddresses(addr) {
		switch {
		case contains(g.allow, form):
		case contains(g.deny, form):
			return &refusedError{addr: addr.Unmap()}
		case contains(g.internal, form):
			return &refusedError{addr: addr.Unmap(), internal: true}
		}
	}
	return nil
}

// checkHost checks an address, or each address of a name. A name that does not resolve gives the resolver's error.
func (g addressGuard) checkHost(ctx context.Context, resolver Resolver, host string) error {
	if addr, err := netip.ParseAddr(host); err == nil {
		return g.check(addr)
	}
	ctx, cancel := context.WithTimeout(ctx, lookupTimeout)
	defer cancel()
	addrs, err := resolver.LookupNetIP(ctx, "ip", host)
	for _, addr := range addrs {
		if refused := g.check(addr); refused != nil {
			return fmt.Errorf("%s resolves to an address that is refused: %w", host, refused)
		}
	}
	return err
}

func isRefusal(err error) bool { return errors.As(err, new(*refusedError)) }

// control is the net.Dialer.Control hook, which checks the address after DNS resolution, right before connecting.
func (g addressGuard) control(network, address string, _ syscall.RawConn) error {
	host, _, err := net.SplitHostPort(address)
	if err != nil {
		return fmt.Errorf("check address %s/%s: %w", network, address, err)
	}
	addr, err := netip.ParseAddr(host)
	if err != nil {
		return fmt.Errorf("check address %s/%s: %w", network, address, err)
	}
	return g.check(addr)
}

func contains(prefixes []netip.Prefix, addr netip.Addr) bool {
	for _, p := range prefixes {
		if p.Contains(addr) {
			return true
		}
	}
	return false
}

// embeddedAddresses returns an address and the IPv4 addresses that a translator or a tunnel would unwrap from it. That
// covers NAT64 (64:ff9b::/96 and the local-use 64:ff9b:1::/48), 6to4, Teredo, ISATAP, and IPv4-translated and
// IPv4-compatible addresses.
func embeddedAddresses(addr netip.Addr) []netip.Addr {
	addr = addr.WithZone("").Unmap()
	list := []netip.Addr{addr}
	if addr.Is4() {
		return list
	}
	b := addr.As16()
	last := netip.AddrFrom4([4]byte(b[12:16]))
	switch {
	case netip.MustParsePrefix("64:ff9b::/96").Contains(addr), netip.MustParsePrefix("::ffff:0:0:0/96").Contains(addr),
		netip.MustParsePrefix("::/96").Contains(addr) && addr != netip.IPv6Unspecified() &&
			addr != netip.IPv6Loopback():
		list = append(list, last)
	case netip.MustParsePrefix("64:ff9b:1::/48").Contains(addr):
		// The operator chooses where the IPv4 address lies (RFC 6052): after 48 bits, split by a zero byte, or last.
		list = append(list, last, netip.AddrFrom4([4]byte{b[6], b[7], b[9], b[10]}))
	case netip.MustParsePrefix("2002::/16").Contains(addr):
		list = append(list, netip.AddrFrom4([4]byte(b[2:6])))
	case netip.MustParsePrefix("2001::/32").Contains(addr):
		list = append(list, netip.AddrFrom4([4]byte(b[4:8])),
			netip.AddrFrom4([4]byte{^b[12], ^b[13], ^b[14], ^b[15]}))
	}
	if [3]byte(b[9:12]) == [3]byte{0x00, 0x5e, 0xfe} && b[8]&^0x02 == 0 {
		// An ISATAP address (RFC 5214) can have any prefix, so it adds to the forms above.
		list = append(list, last)
	}
	return list
}
