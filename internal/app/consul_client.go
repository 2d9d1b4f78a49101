package app

import (
	"cmp"
	"crypto/tls"
	"fmt"
	"net"
	"net/http"
	"sync/atomic"
	"time"

	"github.com/hashicorp/consul/api"

	"github.com/coordsvc/coordsvc/internal/transport/certs"
	"github.com/coordsvc/coordsvc/internal/transport/redial"
	"github.com/coordsvc/coordsvc/internal/transport/throttle"
)

// newConsulTransport keeps a connection for each concurrent request of the store and the elector, so that a session's
// renewal never waits.
func newConsulTransport(local *localAddress) *http.Transport {
	return &http.Transport{
		DialContext: local.recordingDialer((&net.Dialer{
			Timeout: 2 * time.Second, KeepAlive: 5 * time.Second,
		}).DialContext),
		TLSHandshakeTimeout:   2 * time.Second,
		DisableCompression:    true, // on a local network, compressing takes longer than sending
		MaxIdleConnsPerHost:   16,
		IdleConnTimeout:       time.Minute,
		ExpectContinueTimeout: time.Second,
	}
}

// newConsulClient returns a Consul client and its configuration, which the library completes from the environment.
func newConsulClient(o *Options, transport *http.Transport) (*api.Client, *api.Config, error) {
	config := &api.Config{
		Address: bracketed(o.Consul.Addr), Transport: transport,
		TLSConfig: api.TLSConfig{CAFile: o.Consul.CAFile, CertFile: o.Consul.CertFile, KeyFile: o.Consul.KeyFile},
	}
	secure, roots, err := consulTLS(config.TLSConfig)
	if err != nil {
		return nil, nil, err
	}
	transport.TLSClientConfig = secure
	client, err := api.NewClient(config)
	if err != nil {
		return nil, nil, err
	}
	if standard, is := config.HttpClient.Transport.(*http.Transport); is {
		config.HttpClient.Transport = roots.Transport(standard)
	}
	config.HttpClient.Transport = throttle.Transport{
		Next:     redial.Transport{Next: config.HttpClient.Transport},
		BusyText: "rate limit exceeded", // Consul's leader sends that with 503
	}
	if o.Consul.TokenFile == "" {
		return client, config, nil
	}
	token := &tokenFileTransport{file: o.Consul.TokenFile, next: config.HttpClient.Transport}
	config.HttpClient.Transport = token
	return client, config, token.read()
}

// consulTLS builds the TLS configuration from the settings and Consul's environment variables. The CA file is returned
// separately, so that it can be reloaded.
func consulTLS(own api.TLSConfig) (*tls.Config, *certs.Authorities, error) {
	all := api.DefaultConfig().TLSConfig
	all.CertFile = cmp.Or(own.CertFile, all.CertFile)
	all.KeyFile = cmp.Or(own.KeyFile, all.KeyFile)
	roots, err := certs.OpenAuthorities(cmp.Or(own.CAFile, all.CAFile))
	if err != nil {
		return nil, nil, fmt.Errorf("consul-ca-file: %w", err)
	}
	if roots != nil {
		all.CAFile = ""
		all.CAPath = ""
	}
	config, err := api.SetupTLSConfig(&all)
	return config, roots, err
}

// tokenFileTransport is an http.RoundTripper that adds the Consul token from a file. It rereads the file each second,
// because tokens expire and are rotated.
type tokenFileTransport struct {
	file   string
	next   http.RoundTripper
	token  atomic.Pointer[string]
	readAt atomic.Pointer[time.Time]
}

func (c *tokenFileTransport) read() error {
	c.readAt.Store(new(time.Now()))
	token, err := readSecret(c.file)
	if err != nil {
		return fmt.Errorf("consul-token-file: %w", err)
	}
	c.token.Store(&token)
	return nil
}

// RoundTrip implements http.RoundTripper.
func (c *tokenFileTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	if time.Since(*c.readAt.Load()) >= time.Second {
		_ = c.read() // while the file is being replaced, the last token stays in use
	}
	r = r.Clone(r.Context())
	r.Header.Set("X-Consul-Token", *c.token.Load())
	return c.next.RoundTrip(r)
}
