package engine

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

// Certificate is a self-signed certificate for 127.0.0.1.
type Certificate struct {
	// File and KeyFile are the paths of its PEM files.
	File, KeyFile string

	roots *x509.CertPool
}

// NewCertificate writes a certificate into a directory of the test.
func NewCertificate(tb testing.TB) *Certificate {
	tb.Helper()
	server := httptest.NewTLSServer(http.NotFoundHandler())
	defer server.Close()
	dir := tb.TempDir()
	c := &Certificate{File: filepath.Join(dir, "tls.crt"), KeyFile: filepath.Join(dir, "tls.key")}
	c.roots = x509.NewCertPool()
	c.roots.AddCert(server.Certificate())
	key, err := x509.MarshalPKCS8PrivateKey(server.TLS.Certificates[0].PrivateKey)
	require.NoError(tb, err)
	for path, block := range map[string]*pem.Block{
		c.File:    {Type: "CERTIFICATE", Bytes: server.Certificate().Raw},
		c.KeyFile: {Type: "PRIVATE KEY", Bytes: key},
	} {
		require.NoError(tb, os.WriteFile(path, pem.EncodeToMemory(block), 0o600))
	}
	return c
}

// Transport returns a new transport that trusts the certificate.
func (c *Certificate) Transport() *http.Transport {
	return &http.Transport{
		TLSClientConfig: &tls.Config{RootCAs: c.roots, MinVersion: tls.VersionTLS12}, ForceAttemptHTTP2: true,
	}
}
