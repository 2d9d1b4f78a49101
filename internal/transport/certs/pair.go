package certs

import (
	"bytes"
	"crypto/sha256"
	"crypto/tls"
	"fmt"
	"log/slog"
	"os"
	"sync"
	"time"

	"github.com/coordsvc/coordsvc/internal/model/plaintext"
)

// pollEvery is the minimum time between two checks of the files for a change. A check happens only at a new connection.
const pollEvery = time.Second

// Pair is a certificate and its private key, which are reloaded when their files change.
type Pair struct {
	certFile, keyFile string
	logger            *slog.Logger

	mu          sync.Mutex
	polledAt    time.Time
	text        []byte // the content of both files that is currently in use
	certificate *tls.Certificate
	problem     string
	since       time.Time
}

// Open reads the files, and fails if they are invalid.
func Open(certFile, keyFile string, logger *slog.Logger) (*Pair, error) {
	p := &Pair{certFile: certFile, keyFile: keyFile, logger: logger, polledAt: time.Now(), since: time.Now()}
	if err := p.read(); err != nil {
		return nil, err
	}
	return p, nil
}

// ServerConfig returns the TLS configuration for a server. A session can resume only under the certificate that it
// began with. Otherwise running workers would never see a new certificate, and a bad one would be noticed only at their
// next restart.
func (p *Pair) ServerConfig() *tls.Config {
	config := &tls.Config{
		MinVersion:     tls.VersionTLS12,
		GetCertificate: func(*tls.ClientHelloInfo) (*tls.Certificate, error) { return p.current(), nil },
	}
	config.WrapSession = func(state tls.ConnectionState, session *tls.SessionState) ([]byte, error) {
		session.Extra = [][]byte{p.fingerprint()}
		return config.EncryptTicket(state, session)
	}
	config.UnwrapSession = func(ticket []byte, state tls.ConnectionState) (*tls.SessionState, error) {
		session, err := config.DecryptTicket(ticket, state)
		if session == nil || !bytes.Equal(session.Extra[0], p.fingerprint()) {
			return nil, err
		}
		return session, nil
	}
	return config
}

func (p *Pair) fingerprint() []byte {
	sum := sha256.Sum256(p.current().Leaf.Raw)
	return sum[:]
}

// Problem says why the files' newest content is not in use, or that the certificate has expired. It is "" while all is
// well.
func (p *Pair) Problem() (problem string, since time.Time) {
	leaf := p.current().Leaf
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.problem == "" && time.Now().After(leaf.NotAfter) {
		return "the certificate in " + p.certFile + " ended at " +
			leaf.NotAfter.UTC().Format(time.RFC3339), leaf.NotAfter
	}
	return p.problem, p.since
}

// current returns the certificate from the files, or the last valid one if they are invalid now.
func (p *Pair) current() *tls.Certificate {
	p.mu.Lock()
	defer p.mu.Unlock()
	if time.Since(p.polledAt) < pollEvery {
		return p.certificate
	}
	p.polledAt = time.Now()
	problem := ""
	if err := p.read(); err != nil {
		problem = err.Error()
	}
	if problem != p.problem {
		p.problem = problem
		p.since = time.Now()
		if problem != "" {
			p.logger.Warn("cannot reload the TLS certificate; keeping the last one", "error", problem)
		}
	}
	return p.certificate
}

// read loads the files, and uses their content if it has changed.
func (p *Pair) read() error {
	cert, err := os.ReadFile(p.certFile)
	if err != nil {
		return fmt.Errorf("tls-cert-file: %w", err)
	}
	key, err := os.ReadFile(p.keyFile)
	if err != nil {
		return fmt.Errorf("tls-key-file: %w", err)
	}
	text := bytes.Join([][]byte{cert, key}, []byte{0})
	if bytes.Equal(text, p.text) {
		return nil
	}
	pair, err := tls.X509KeyPair(plaintext.Decode(cert), plaintext.Decode(key))
	if err != nil {
		return fmt.Errorf("tls-cert-file and tls-key-file: %s and %s are no PEM certificate with its key: %w",
			p.certFile, p.keyFile, err)
	}
	if p.certificate != nil {
		p.logger.Info("the TLS certificate changed", "until", pair.Leaf.NotAfter)
	}
	p.text = text
	p.certificate = &pair
	return nil
}
