package webhook

import (
	"cmp"
	"crypto/tls"
	"net"
	"net/http"
	"time"
)

// newTransport returns a pool of connections to the addresses that a guard allows.
func newTransport(o *Options, g addressGuard) *http.Transport {
	dialer := &net.Dialer{Timeout: o.Timeout, KeepAlive: 30 * time.Second, Control: g.control}
	settings := o.TLS.Clone()
	if settings == nil {
		settings = &tls.Config{MinVersion: tls.VersionTLS12}
	}
	settings.MinVersion = max(settings.MinVersion, tls.VersionTLS12)
	return &http.Transport{
		DialContext:            dialer.DialContext,
		TLSClientConfig:        settings,
		ForceAttemptHTTP2:      true,
		DisableCompression:     true,
		MaxIdleConns:           256,
		MaxIdleConnsPerHost:    256, // endpoints often share a host
		IdleConnTimeout:        90 * time.Second,
		TLSHandshakeTimeout:    o.Timeout,
		MaxResponseHeaderBytes: maxResponseHeaders,
		// Endpoints share a connection, so one slow endpoint must not close it. Pings find a silent one.
		HTTP2: &http.HTTP2Config{SendPingTimeout: o.Timeout / 2, PingTimeout: o.Timeout / 2},
	}
}

// newHTTPClients returns the clients for the webhooks of the service's admin, and for those of teams. They share no
// direct connection, because a guard checks an address only when it is dialled.
func newHTTPClients(o *Options, g addressGuard) (ofAdmin, ofTeams *http.Client) {
	client := func(transport http.RoundTripper) *http.Client {
		return &http.Client{
			Transport:     cmp.Or(o.Transport, transport),
			CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
		}
	}
	admins, teams := newTransport(o, g), newTransport(o, g.forTeams())
	if o.Proxy == nil {
		return client(admins), client(teams)
	}
	admins.Proxy = proxyFor(o.Proxy, o.NoProxy)
	return client(admins), client(&teamsBehindProxy{
		Transport: teams, proxied: admins, noProxy: o.NoProxy, checker: urlChecker{g.forTeams(), o.Resolver},
	})
}

// teamsBehindProxy lets a team's webhook use a proxy, although that usually has an internal address. No dialler sees
// the receiver's address then, so it is looked up before each request.
type teamsBehindProxy struct {
	*http.Transport

	proxied *http.Transport
	noProxy NoProxyList
	checker urlChecker
}

// RoundTrip implements http.RoundTripper. It leaves a name that only the proxy can resolve to the proxy's own rules.
func (t *teamsBehindProxy) RoundTrip(r *http.Request) (*http.Response, error) {
	if t.noProxy.has(r.URL) {
		return t.Transport.RoundTrip(r)
	}
	if err := t.checker.guard.checkHost(r.Context(), t.checker.resolver, r.URL.Hostname()); isRefusal(err) {
		return nil, err
	}
	return t.proxied.RoundTrip(r)
}
