package certs

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"io"
	"log/slog"
	"math/big"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// authority signs certificates.
type authority struct {
	t    *testing.T
	cert *x509.Certificate
	key  *ecdsa.PrivateKey
}

func newAuthority(t *testing.T) *authority {
	t.Helper()
	a := &authority{t: t}
	a.cert, a.key = a.sign(&x509.Certificate{IsCA: true, BasicConstraintsValid: true, KeyUsage: x509.KeyUsageCertSign})
	return a
}

// sign makes a certificate; the first one signs itself.
func (a *authority) sign(template *x509.Certificate) (*x509.Certificate, *ecdsa.PrivateKey) {
	a.t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	require.NoError(a.t, err)
	template.SerialNumber, err = rand.Int(rand.Reader, big.NewInt(1<<60))
	require.NoError(a.t, err)
	template.Subject = pkix.Name{CommonName: "a test"}
	template.NotBefore = time.Now().Add(-time.Hour)
	if template.NotAfter.IsZero() {
		template.NotAfter = time.Now().Add(time.Hour)
	}
	parent, signer := a.cert, a.key
	if parent == nil {
		parent, signer = template, key
	}
	der, err := x509.CreateCertificate(rand.Reader, template, parent, &key.PublicKey, signer)
	require.NoError(a.t, err)
	cert, err := x509.ParseCertificate(der)
	require.NoError(a.t, err)
	return cert, key
}

func (a *authority) pool() *x509.CertPool {
	pool := x509.NewCertPool()
	pool.AddCert(a.cert)
	return pool
}

// files are a certificate and its key on disk.
type files struct{ cert, key string }

func (f files) write(t *testing.T, cert *x509.Certificate, key *ecdsa.PrivateKey) {
	t.Helper()
	der, err := x509.MarshalPKCS8PrivateKey(key)
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(f.cert, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: cert.Raw}),
		0o600))
	require.NoError(t, os.WriteFile(f.key, pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der}), 0o600))
}

// pairFor is a pair on disk, for a name.
func (a *authority) pairFor(name string) (*Pair, files) {
	a.t.Helper()
	dir := a.t.TempDir()
	at := files{filepath.Join(dir, "tls.crt"), filepath.Join(dir, "tls.key")}
	cert, key := a.sign(&x509.Certificate{DNSNames: []string{name}})
	at.write(a.t, cert, key)
	p, err := Open(at.cert, at.key, slog.New(slog.NewTextHandler(a.t.Output(), nil)))
	require.NoError(a.t, err)
	return p, at
}

func TestCurrent_AChangeIsInForceWithinASecondAndHalfOfOneNever(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := newAuthority(t)
		p, at := a.pairFor("a")
		first := p.current()
		next, key := a.sign(&x509.Certificate{DNSNames: []string{"b"}})
		other := files{filepath.Join(t.TempDir(), "crt"), filepath.Join(t.TempDir(), "key")}
		other.write(t, next, key)
		text, err := os.ReadFile(other.cert)
		require.NoError(t, err)
		require.NoError(t, os.WriteFile(at.cert, text, 0o600)) // the key is still the old one
		time.Sleep(pollEvery)
		assert.Same(t, first, p.current())
		problem, since := p.Problem()
		assert.Contains(t, problem, "no PEM certificate with its key")
		assert.Equal(t, time.Now(), since)
		at.write(t, next, key)
		time.Sleep(pollEvery - 1)
		assert.Same(t, first, p.current())
		time.Sleep(time.Nanosecond)
		assert.True(t, next.Equal(p.current().Leaf))
		problem, _ = p.Problem()
		assert.Empty(t, problem)
	})
}

func TestProblem_ACertificateThatEndedIsToldAndMissingFilesAreNamed(t *testing.T) {
	t.Parallel()
	a := newAuthority(t)
	p, at := a.pairFor("a")
	cert, key := a.sign(&x509.Certificate{DNSNames: []string{"a"}, NotAfter: time.Now().Add(-time.Minute)})
	at.write(t, cert, key)
	p.polledAt = time.Time{}
	problem, since := p.Problem()
	assert.Contains(t, problem, "ended at")
	assert.True(t, since.Equal(cert.NotAfter))
	_, err := Open(at.cert, "/nowhere", slog.New(slog.DiscardHandler))
	require.ErrorContains(t, err, "tls-key-file")
	_, err = Open("/nowhere", at.key, slog.New(slog.DiscardHandler))
	require.ErrorContains(t, err, "tls-cert-file")
}

// call makes a request to an address that no certificate here names.
func call(server *tls.Config, dial Dial) error {
	s := httptest.NewUnstartedServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	s.Config.ErrorLog = slog.NewLogLogger(slog.DiscardHandler, 0)
	s.Listener = tls.NewListener(s.Listener, server)
	s.Start()
	defer s.Close()
	transport := &http.Transport{DialTLSContext: dial}
	defer transport.CloseIdleConnections()
	req, err := http.NewRequestWithContext(context.Background(), http.MethodGet,
		"https://"+s.Listener.Addr().(*net.TCPAddr).String(), http.NoBody)
	if err != nil {
		return err
	}
	resp, err := (&http.Client{Transport: transport}).Do(req)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	_, err = io.Copy(io.Discard, resp.Body)
	return err
}

func TestServer_ResumesASessionOnlyUnderItsCertificate(t *testing.T) {
	t.Parallel()
	for _, version := range []uint16{tls.VersionTLS12, tls.VersionTLS13} {
		a := newAuthority(t)
		p, at := a.pairFor("a")
		server := p.ServerConfig().Clone() // as net/http does
		resumed := false
		worker := tls.Dialer{Config: &tls.Config{
			RootCAs: a.pool(), ServerName: "a", MinVersion: tls.VersionTLS12, MaxVersion: version,
			ClientSessionCache: tls.NewLRUClientSessionCache(1),
			VerifyConnection:   func(to tls.ConnectionState) error { resumed = to.DidResume; return nil },
		}}
		require.NoError(t, call(server, worker.DialContext))
		require.NoError(t, call(server, worker.DialContext))
		assert.True(t, resumed)

		cert, key := a.sign(&x509.Certificate{DNSNames: []string{"b"}})
		at.write(t, cert, key)
		p.polledAt = time.Time{}
		require.ErrorContains(t, call(server, worker.DialContext), "certificate is valid for b, not a")
	}
}

func TestPeers_ReplicasTrustTheirOwnCertificateAndWhatTheirAuthoritySignedForTheirName(t *testing.T) {
	t.Parallel()
	a, stranger := newAuthority(t), newAuthority(t)
	own, at := a.pairFor("coordsvc.internal")
	renewed, _ := a.pairFor("coordsvc.internal")
	another, _ := a.pairFor("other.internal")
	forged, _ := stranger.pairFor("coordsvc.internal")
	require.NoError(t, call(own.ServerConfig(), own.ReplicaDialer(nil)), "its own, though no authority is known")
	require.NoError(t, call(renewed.ServerConfig(), own.ReplicaDialer(&Authorities{pool: a.pool()})))
	require.Error(t, call(renewed.ServerConfig(), own.ReplicaDialer(nil)))
	require.Error(t, call(another.ServerConfig(), own.ReplicaDialer(&Authorities{pool: a.pool()})))
	require.Error(t, call(forged.ServerConfig(), own.ReplicaDialer(&Authorities{pool: a.pool()})))

	holder, err := DialerForCertificate(at.cert, nil)
	require.NoError(t, err)
	require.NoError(t, call(own.ServerConfig(), holder))
	require.Error(t, call(forged.ServerConfig(), holder))
	for _, wrong := range []string{at.key, "/nowhere"} {
		_, err = DialerForCertificate(wrong, nil)
		require.Error(t, err)
		_, err = OpenAuthorities(wrong)
		require.Error(t, err)
	}
	roots, err := OpenAuthorities(at.cert)
	require.NoError(t, err)
	assert.NotNil(t, roots)
}

func TestPeers_FollowTheCAFile(t *testing.T) {
	t.Parallel()
	own, at := newAuthority(t).pairFor("coordsvc")
	next := newAuthority(t)
	other, _ := next.pairFor("coordsvc")
	roots, err := OpenAuthorities(at.cert)
	require.NoError(t, err)
	dial := own.ReplicaDialer(roots)
	require.Error(t, call(other.ServerConfig(), dial))
	saved := "\ufeff" + string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: next.cert.Raw}))
	require.NoError(t, os.WriteFile(at.cert, []byte(strings.ReplaceAll(saved, "\n", "\r\n")), 0o600))
	require.NoError(t, call(other.ServerConfig(), dial))
	require.NoError(t, os.Remove(at.cert))
	require.NoError(t, call(other.ServerConfig(), dial))
}
