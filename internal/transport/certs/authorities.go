package certs

import (
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"net/http"
	"os"
	"sync"

	"github.com/coordsvc/coordsvc/internal/model/plaintext"
)

// Authorities holds the certificates of a CA file, and reloads them when the file changes. A nil pointer stands for the
// system's authorities.
type Authorities struct {
	file string

	mu sync.Mutex
	// seen is the file's metadata at the time when pool was read.
	seen os.FileInfo
	pool *x509.CertPool
}

// OpenAuthorities reads a CA file. It returns nil if file is empty.
func OpenAuthorities(file string) (*Authorities, error) {
	if file == "" {
		return nil, nil
	}
	a := &Authorities{file: file}
	return a, a.refresh()
}

func (a *Authorities) refresh() error {
	now, err := os.Stat(a.file)
	if err != nil {
		return err
	}
	if os.SameFile(a.seen, now) && a.seen.Size() == now.Size() && a.seen.ModTime().Equal(now.ModTime()) {
		return nil
	}
	if a.seen != nil && !now.Mode().IsRegular() { // a pipe can be read only once
		return nil
	}
	text, err := os.ReadFile(a.file)
	if err != nil {
		return err
	}
	pool := x509.NewCertPool()
	if !pool.AppendCertsFromPEM(plaintext.Decode(text)) {
		return fmt.Errorf("%s holds no PEM certificate", a.file)
	}
	a.seen = now
	a.pool = pool
	return nil
}

// Pool returns the file's last valid content. The pointer stays the same until the file changes.
func (a *Authorities) Pool() *x509.CertPool {
	if a == nil {
		return nil
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	_ = a.refresh() // the file may be missing or empty while it is replaced
	return a.pool
}

// WithRoots returns a copy of a TLS configuration that verifies servers with the current authorities.
func (a *Authorities) WithRoots(base *tls.Config) *tls.Config {
	config := cmp.Or(base.Clone(), &tls.Config{MinVersion: tls.VersionTLS12})
	config.RootCAs = a.Pool()
	return config
}

// Transport is an http.RoundTripper with a pool of connections.
type Transport interface {
	http.RoundTripper
	CloseIdleConnections()
}

// Transport returns a transport like base, which verifies servers with the current authorities.
func (a *Authorities) Transport(base *http.Transport) Transport {
	if a == nil {
		return base
	}
	return &reloadingTransport{roots: a, base: base}
}

// reloadingTransport replaces its http.Transport when the CA file changes, because a transport's configuration must not
// be modified while it is in use. Running requests keep their connections.
type reloadingTransport struct {
	roots *Authorities
	base  *http.Transport

	mu    sync.Mutex
	inUse *http.Transport
}

func (t *reloadingTransport) current() *http.Transport {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.inUse != nil {
		if t.inUse.TLSClientConfig.RootCAs == t.roots.Pool() {
			return t.inUse
		}
		t.inUse.CloseIdleConnections()
	}
	t.inUse = t.base.Clone()
	t.inUse.TLSClientConfig = t.roots.WithRoots(t.base.TLSClientConfig)
	return t.inUse
}

// RoundTrip implements Transport.
func (t *reloadingTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	return t.current().RoundTrip(r)
}

// CloseIdleConnections implements Transport.
func (t *reloadingTransport) CloseIdleConnections() { t.current().CloseIdleConnections() }
