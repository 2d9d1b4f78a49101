package endpoint

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/transport/certs"
)

// TLSFiles are PEM files: the CAs that verify the server, and the client's own certificate. All are optional.
type TLSFiles struct {
	CAFile, CertFile, KeyFile string
	// Unverified disables the verification of the server's certificate.
	Unverified bool
}

// Config reads the files. Call it for every connection, so that renewed certificates are used.
func (f TLSFiles) Config() (*tls.Config, error) {
	config := &tls.Config{MinVersion: tls.VersionTLS12, InsecureSkipVerify: f.Unverified} //nolint:gosec // on request
	roots, err := certs.OpenAuthorities(f.CAFile)
	if err != nil {
		return nil, fmt.Errorf("read the CA's certificates: %w", err)
	}
	config.RootCAs = roots.Pool()
	if f.CertFile != "" {
		pair, err := tls.LoadX509KeyPair(f.CertFile, f.KeyFile)
		if err != nil {
			return nil, fmt.Errorf("read the client's certificate: %w", err)
		}
		config.Certificates = []tls.Certificate{pair}
	}
	return config, nil
}

const handshakeLimit = 3750 * time.Millisecond

// Dialer opens one network connection to a server.
type Dialer = func(ctx context.Context, network, address string) (net.Conn, error)

// Dialer returns a dialer, which uses TLS if encrypt is true. Without TLS, it returns an error if any file is set,
// because the user then expects encryption. A node that is dialled by its IP address may instead have a certificate for
// one of the given host names.
func (f TLSFiles) Dialer(encrypt bool, hosts ...string) (Dialer, error) {
	if !encrypt && f != (TLSFiles{}) {
		return nil, errors.New("has a scheme without TLS, although a CA or a certificate is set")
	}
	if !encrypt {
		return DialAnyAddress, nil
	}
	return func(ctx context.Context, network, address string) (net.Conn, error) {
		config, err := f.Config()
		if err != nil {
			return nil, err
		}
		if host, _, _ := net.SplitHostPort(address); net.ParseIP(host) != nil && len(hosts) > 0 && !f.Unverified {
			acceptAnyOf(config, slices.Concat(hosts, []string{host}))
		}
		conn, err := dialTLS(ctx, network, address, config)
		if err != nil {
			return nil, fmt.Errorf("connect with TLS: %w", err)
		}
		return conn, nil
	}, nil
}

func dialTLS(ctx context.Context, network, address string, config *tls.Config) (net.Conn, error) {
	// A port without TLS may never answer. This limit ends before the caller's, so the error names TLS.
	ctx, cancel := context.WithTimeout(ctx, handshakeLimit)
	defer cancel()
	plain, err := DialAnyAddress(ctx, network, address)
	if err != nil {
		return nil, err
	}
	if config.ServerName == "" {
		config.ServerName, _, _ = net.SplitHostPort(address)
	}
	conn := tls.Client(plain, config)
	if err := conn.HandshakeContext(ctx); err != nil {
		_ = plain.Close()
		return nil, err
	}
	return conn, nil
}

// acceptAnyOf makes config accept a certificate for any of several names. The standard verification accepts only one
// name.
func acceptAnyOf(config *tls.Config, names []string) {
	config.ServerName = names[0]
	config.InsecureSkipVerify = true //nolint:gosec // the next line verifies instead
	config.VerifyConnection = func(s tls.ConnectionState) error {
		shown := s.PeerCertificates[0]
		named := slices.IndexFunc(names, func(name string) bool { return shown.VerifyHostname(name) == nil })
		options := x509.VerifyOptions{
			DNSName: names[max(named, 0)], Roots: config.RootCAs, Intermediates: x509.NewCertPool(),
		}
		for _, intermediate := range s.PeerCertificates[1:] {
			options.Intermediates.AddCert(intermediate)
		}
		_, err := shown.Verify(options)
		return err
	}
}
