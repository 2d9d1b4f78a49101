package endpoint

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"log"
	"net/http/httptest"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// selfSigned returns a certificate for a host name, and for no address.
func selfSigned(t *testing.T, host string) tls.Certificate {
	t.Helper()
	public, private, err := ed25519.GenerateKey(rand.Reader)
	require.NoError(t, err)
	template := &x509.Certificate{DNSNames: []string{host}, NotAfter: time.Now().AddDate(1, 0, 0)}
	signed, err := x509.CreateCertificate(rand.Reader, template, template, public, private)
	require.NoError(t, err)
	return tls.Certificate{Certificate: [][]byte{signed}, PrivateKey: private}
}

func TestDialer_AcceptsTheURLsHostNamesForANodeWithAnAddress(t *testing.T) {
	t.Parallel()
	node := httptest.NewUnstartedServer(nil)
	node.TLS = &tls.Config{MinVersion: tls.VersionTLS12, Certificates: []tls.Certificate{selfSigned(t, "example.com")}}
	node.Config.ErrorLog = log.New(t.Output(), "", 0)
	node.StartTLS()
	defer node.Close()
	trusting := TLSFiles{CAFile: filepath.Join(t.TempDir(), "ca.pem")}
	text := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: node.Certificate().Raw})
	require.NoError(t, os.WriteFile(trusting.CAFile, text, 0o600))
	dial := func(files TLSFiles, hosts ...string) error {
		dialer, err := files.Dialer(true, hosts...)
		require.NoError(t, err)
		conn, err := dialer(t.Context(), "tcp", node.Listener.Addr().String())
		if err != nil {
			return err
		}
		return conn.Close()
	}
	require.NoError(t, dial(trusting, "other.test", "example.com"))
	assert.ErrorContains(t, dial(trusting, "other.test"), "not other.test")
	assert.ErrorContains(t, dial(trusting), "certificate for 127.0.0.1")
	assert.ErrorContains(t, dial(TLSFiles{}, "example.com"), "unknown authority")
}
