//go:build engines

package amqpbus

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"io"
	"math/big"
	"net"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/test/engine"
)

// authority signs certificates and leaves them, PEM, in a directory.
type authority struct {
	t    *testing.T
	dir  string
	cert *x509.Certificate
	key  *ecdsa.PrivateKey
}

func newAuthority(t *testing.T, name string) *authority {
	t.Helper()
	a := &authority{t: t, dir: t.TempDir()}
	template := certificate(name)
	template.IsCA, template.BasicConstraintsValid, template.KeyUsage = true, true, x509.KeyUsageCertSign
	a.key = newKey(t)
	raw, err := x509.CreateCertificate(rand.Reader, template, template, &a.key.PublicKey, a.key)
	if err != nil {
		t.Fatal(err)
	}
	if a.cert, err = x509.ParseCertificate(raw); err != nil {
		t.Fatal(err)
	}
	a.write("ca.pem", "CERTIFICATE", raw)
	return a
}

func certificate(name string) *x509.Certificate {
	return &x509.Certificate{
		SerialNumber: big.NewInt(time.Now().UnixNano()), Subject: pkix.Name{CommonName: name},
		NotBefore: time.Now().Add(-time.Minute), NotAfter: time.Now().Add(time.Hour),
	}
}

func newKey(t *testing.T) *ecdsa.PrivateKey {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	return key
}

// sign leaves name.pem and name-key.pem.
func (a *authority) sign(name string, change func(*x509.Certificate)) (cert, key string) {
	a.t.Helper()
	template, private := certificate(name), newKey(a.t)
	change(template)
	raw, err := x509.CreateCertificate(rand.Reader, template, a.cert, &private.PublicKey, a.key)
	if err != nil {
		a.t.Fatal(err)
	}
	encoded, err := x509.MarshalPKCS8PrivateKey(private)
	if err != nil {
		a.t.Fatal(err)
	}
	return a.write(name+".pem", "CERTIFICATE", raw), a.write(name+"-key.pem", "PRIVATE KEY", encoded)
}

func (a *authority) write(file, kind string, raw []byte) string {
	a.t.Helper()
	file = filepath.Join(a.dir, file)
	if err := os.WriteFile(file, pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: raw}), 0o600); err != nil {
		a.t.Fatal(err)
	}
	return file
}

func (a *authority) ca() string { return filepath.Join(a.dir, "ca.pem") }

// terminated serves TLS in front of the broker, for clients with a certificate of the authority.
func terminated(t *testing.T, broker string, a *authority) (addr string) {
	t.Helper()
	certFile, keyFile := a.sign("broker", func(c *x509.Certificate) {
		c.DNSNames, c.ExtKeyUsage = []string{"rabbitmq.internal"}, []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth}
	})
	pair, err := tls.LoadX509KeyPair(certFile, keyFile)
	if err != nil {
		t.Fatal(err)
	}
	clients := x509.NewCertPool()
	raw, err := os.ReadFile(a.ca())
	if err != nil || !clients.AppendCertsFromPEM(raw) {
		t.Fatal(err)
	}
	listener, err := tls.Listen("tcp", "127.0.0.1:0", &tls.Config{
		MinVersion: tls.VersionTLS13, Certificates: []tls.Certificate{pair}, ClientAuth: tls.RequireAndVerifyClientCert,
		ClientCAs: clients,
	})
	if err != nil {
		t.Fatal(err)
	}
	var pairs sync.WaitGroup
	pairs.Go(func() {
		for {
			client, err := listener.Accept()
			if err != nil {
				return
			}
			pairs.Go(func() { forward(t, client, target(t, broker)) })
		}
	})
	t.Cleanup(func() {
		_ = listener.Close()
		pairs.Wait()
	})
	return listener.Addr().String()
}

// forward ends with either side.
func forward(t *testing.T, client net.Conn, to string) {
	defer func() { _ = client.Close() }()
	var dialer net.Dialer
	server, err := dialer.DialContext(t.Context(), "tcp", to)
	if err != nil {
		return
	}
	var back sync.WaitGroup
	back.Go(func() {
		_, _ = io.Copy(client, server)
		_ = client.Close()
	})
	_, _ = io.Copy(server, client)
	_ = server.Close()
	back.Wait()
}

func TestTLSChecksTheBrokerAndShowsTheClientsCertificate(t *testing.T) {
	broker := engine.SharedRabbitMQ(t).URL(1)
	a, stranger := newAuthority(t, "authority"), newAuthority(t, "stranger")
	cert, key := a.sign("replica", func(c *x509.Certificate) {
		c.ExtKeyUsage = []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth}
	})
	addr := terminated(t, broker, a)
	secured := func(parameters url.Values) string {
		u, err := url.Parse(broker)
		if err != nil {
			t.Fatal(err)
		}
		u.Scheme, u.Host, u.RawQuery = "amqps", addr, parameters.Encode()
		return u.String()
	}
	const named = "rabbitmq.internal"
	for name, test := range map[string]struct {
		url     string
		files   [3]string
		refused string
	}{
		"files of the options": {
			url: secured(url.Values{"server_name_indication": {named}}), files: [3]string{a.ca(), cert, key},
		},
		"files of the URL": {
			url: secured(url.Values{
				"server_name_indication": {named}, "cacertfile": {a.ca()}, "certfile": {cert}, "keyfile": {key},
			}),
		},
		"the options win": {
			url:   secured(url.Values{"server_name_indication": {named}, "cacertfile": {stranger.ca()}}),
			files: [3]string{a.ca(), cert, key},
		},
		"an unknown authority": {
			url: secured(url.Values{"server_name_indication": {named}}), files: [3]string{stranger.ca(), cert, key},
			refused: "unknown authority",
		},
		"another name": {url: secured(nil), files: [3]string{a.ca(), cert, key}, refused: "127.0.0.1"},
		"no client certificate": {
			url: secured(url.Values{"server_name_indication": {named}}), files: [3]string{a.ca(), "", ""},
			refused: "certificate required",
		},
		"a CA that is no PEM": {
			url: secured(url.Values{"server_name_indication": {named}}), files: [3]string{"tls_test.go", cert, key},
			refused: "holds no PEM certificate",
		},
		"a CA that is not there": {
			url: secured(url.Values{"server_name_indication": {named}}), files: [3]string{"none.pem", cert, key},
			refused: "none.pem",
		},
		"a key of another": {
			url: secured(url.Values{"server_name_indication": {named}}), files: [3]string{a.ca(), a.ca(), key},
			refused: "client's certificate",
		},
	} {
		t.Run(name, func(t *testing.T) {
			exchange := strings.NewReplacer("/", ".", " ", "-").Replace(unique(t))
			r := runs(t, test.url, exchange, "replica-a", func(o *Options, _ *recorder) {
				o.TLS.CAFile, o.TLS.CertFile, o.TLS.KeyFile = test.files[0], test.files[1], test.files[2]
			})
			if test.refused != "" {
				if reason := isDown(t, r); !strings.Contains(reason, test.refused) {
					t.Errorf("the reason is %s", reason)
				}
				return
			}
			await(t, "BusUp", r.up)
			newWorker(t, broker).publish(exchange, model.TopicHeartbeat, beat("worker"))
			await(t, "a heartbeat", r.heartbeats)
			ready(t, r)
		})
	}
}
