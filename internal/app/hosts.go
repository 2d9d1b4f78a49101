package app

import (
	"fmt"
	"net/http"
	"net/netip"
	"net/url"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/coordsvc/coordsvc/internal/cluster"
	"github.com/coordsvc/coordsvc/internal/model/glob"
	"github.com/coordsvc/coordsvc/internal/model/wire"
)

// HostName returns the lower-case host of a URL, or of an address with or without a port.
func HostName(text string) string {
	if _, rest, isURL := strings.Cut(text, "://"); isURL {
		text, _, _ = strings.Cut(rest, "/")
	}
	return strings.TrimSuffix(strings.ToLower((&url.URL{Host: text}).Hostname()), ".")
}

// requireKnownHost refuses requests for other names than the service's own. A web page can let its own name resolve
// to 127.0.0.1, and could then call a service without tokens as if it were that page's server.
//
// With a token file, that page has no token. With --insecure-no-auth, workers call the service by names that it cannot
// know. So in both cases, it checks only if --allowed-hosts is set.
func requireKnownHost(next http.Handler, o *Options) http.Handler {
	if len(o.AllowedHosts) == 0 && (o.AuthFile != "" || o.InsecureNoAuth) {
		return next
	}
	own := []string{HostName(o.AdvertiseURL), HostName(o.DashboardURL), HostName(o.ReplicaURL), HostName(o.Listen)}
	var lastKnown atomic.Value // nearly all requests have the same Host header
	isKnown := func(header string) bool {
		if lastKnown.Load() == header {
			return true
		}
		host := HostName(header)
		known := isNobodysName(host) || slices.Contains(own, host) ||
			slices.ContainsFunc(o.AllowedHosts, func(pattern string) bool { return glob.MatchPlain(pattern, host) })
		if known {
			lastKnown.Store(header)
		}
		return known
	}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		// A replica has checked what it forwards, and a request that only claims that is refused for its signature.
		if !isKnown(r.Host) && !cluster.IsForwarded(r) {
			wire.WriteProblem(w, http.StatusForbidden, "urn:coordsvc:problem:forbidden", "Unknown host",
				fmt.Sprintf("coordsvc does not serve the host %.255q. Add it to --allowed-hosts.", HostName(r.Host)))
			return
		}
		next.ServeHTTP(w, r)
	})
}

// isNobodysName reports whether a host is one that no web page can get from the public DNS.
func isNobodysName(host string) bool {
	if !strings.Contains(host, ".") || strings.HasSuffix(host, ".localhost") {
		return true
	}
	_, err := netip.ParseAddr(host)
	return err == nil
}
