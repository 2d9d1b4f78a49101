package certs

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"net"
	"os"
	"time"

	"github.com/coordsvc/coordsvc/internal/model/plaintext"
)

// Dial opens a TLS connection. It has the signature of http.Transport.DialTLSContext.
type Dial func(ctx context.Context, network, address string) (net.Conn, error)

// ReplicaDialer returns a dialer for other replicas. It accepts this replica's own certificate, or one that roots have
// signed. If roots is nil, the system's authorities are used.
func (p *Pair) ReplicaDialer(roots *Authorities) Dial {
	return replicaDialer(func() *x509.Certificate { return p.current().Leaf }, roots)
}

// DialerForCertificate returns a dialer that accepts a server with the certificate in the given file. It does not need
// the private key.
func DialerForCertificate(certFile string, roots *Authorities) (Dial, error) {
	text, err := os.ReadFile(certFile)
	if err != nil {
		return nil, err
	}
	block, _ := pem.Decode(plaintext.Decode(text))
	if block == nil {
		return nil, fmt.Errorf("%s holds no PEM certificate", certFile)
	}
	own, err := x509.ParseCertificate(block.Bytes)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", certFile, err)
	}
	return replicaDialer(func() *x509.Certificate { return own }, roots), nil
}

// connectTimeout applies separately to opening the connection and to the TLS handshake.
const connectTimeout = time.Second

func replicaDialer(own func() *x509.Certificate, roots *Authorities) Dial {
	return func(ctx context.Context, network, address string) (net.Conn, error) {
		host, _, err := net.SplitHostPort(address)
		if err != nil {
			return nil, err
		}
		conn, err := (&net.Dialer{Timeout: connectTimeout, KeepAlive: 5 * time.Second}).DialContext(ctx, network,
			address)
		if err != nil {
			return nil, err
		}
		secured := tls.Client(conn, &tls.Config{
			MinVersion:         tls.VersionTLS12,
			ServerName:         host,
			InsecureSkipVerify: true, //nolint:gosec // VerifyConnection verifies, and knows one more way
			VerifyConnection: func(to tls.ConnectionState) error {
				return verify(to.PeerCertificates, host, own(), roots.Pool())
			},
		})
		ctx, cancel := context.WithTimeout(ctx, connectTimeout)
		defer cancel()
		if err := secured.HandshakeContext(ctx); err != nil {
			return nil, errors.Join(err, conn.Close())
		}
		return secured, nil
	}
}

var errNoCertificate = errors.New("the other replica sent no certificate")

func verify(chain []*x509.Certificate, host string, own *x509.Certificate, roots *x509.CertPool) error {
	if len(chain) == 0 {
		return errNoCertificate
	}
	shown := chain[0]
	if shown.Equal(own) {
		return nil
	}
	o := x509.VerifyOptions{Roots: roots, Intermediates: x509.NewCertPool(), DNSName: host}
	for _, c := range chain[1:] {
		o.Intermediates.AddCert(c)
	}
	_, err := shown.Verify(o)
	for _, name := range own.DNSNames {
		if err == nil {
			return nil
		}
		o.DNSName = name
		if _, named := shown.Verify(o); named == nil {
			return nil
		}
	}
	return err
}
