package webhook

import (
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"slices"
	"strings"

	"golang.org/x/net/http/httpguts"
)

// NoProxyList lists the hosts that are called without the proxy, as NO_PROXY does. Go's own matcher would also exempt
// loopback addresses, for which a proxy may be the only filter.
type NoProxyList []string

// ParseNoProxy parses a list of domains, IP addresses and networks. Domains and addresses may have a port.
func ParseNoProxy(text string) (list NoProxyList, _ error) {
	for entry := range strings.FieldsSeq(strings.ReplaceAll(strings.ToLower(text), ",", " ")) {
		_, err := netip.ParsePrefix(entry)
		if host, _ := splitEntry(entry); err != nil && (host == "" || !httpguts.ValidHostHeader(host) ||
			strings.ContainsAny(entry, "/") || strings.Contains(host, "*") && entry != "*") {
			return nil, fmt.Errorf("%q is neither a domain such as corp.example, nor an address or network such as "+
				"10.0.0.0/8", entry)
		}
		list = append(list, entry)
	}
	return list, nil
}

func splitEntry(entry string) (host, port string) {
	host, port, err := net.SplitHostPort(entry)
	if err != nil {
		host = strings.Trim(entry, "[]")
	}
	return strings.Trim(strings.TrimPrefix(host, "*."), "."), port
}

// has reports whether a URL's host is on the list. It does not resolve names.
func (d NoProxyList) has(u *url.URL) bool {
	name := strings.TrimSuffix(strings.ToLower(u.Hostname()), ".")
	addr, notAddress := netip.ParseAddr(name)
	called := u.Port()
	if called == "" {
		called = map[string]string{"http": "80", "https": "443"}[u.Scheme]
	}
	return slices.ContainsFunc(d, func(entry string) bool {
		if network, err := netip.ParsePrefix(entry); err == nil {
			return network.Contains(addr.Unmap())
		}
		host, port := splitEntry(entry)
		return (port == "" || port == called) &&
			(host == "*" || name == host || notAddress != nil && strings.HasSuffix(name, "."+host))
	})
}

func proxyFor(proxy *url.URL, direct NoProxyList) func(*http.Request) (*url.URL, error) {
	return func(r *http.Request) (*url.URL, error) {
		if direct.has(r.URL) {
			return nil, nil //nolint:nilnil // that is how net/http says no proxy
		}
		return proxy, nil
	}
}
