// Package kube calls a Kubernetes API server with JSON. It retries only after 429, and has no caches or object types.
package kube

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"time"

	"github.com/coordsvc/coordsvc/internal/transport/certs"
	"github.com/coordsvc/coordsvc/internal/transport/throttle"
)

// These errors correspond to the API server's reasons for a failure. ErrConflict can also be about another object, such
// as a ResourceQuota.
var (
	ErrNotFound = errors.New("not found")
	ErrExists   = errors.New("exists already")
	ErrConflict = errors.New("conflict")
)

const (
	// SilenceLimit is how long a connection may be silent before it is pinged and then closed. HTTP/2 would otherwise
	// send every retry over a dead connection.
	SilenceLimit = time.Second
	// maxResponse limits the size of a response. It is larger than the largest possible Secret.
	maxResponse = 4 << 20
)

// Client calls a Kubernetes API server. It is safe for concurrent use.
type Client struct {
	url string
	// tokenFile is "" without TLS.
	tokenFile    string
	silenceLimit time.Duration
	transport    certs.Transport
	localIP      atomic.Pointer[net.IP]
}

// Open returns a client, without connecting yet. With https://, accountDir has a ServiceAccount's files ca.crt and
// token. With http://, as through `kubectl proxy`, the client sends no token. All timeouts are multiples of
// silenceLimit.
func Open(url, accountDir string, silenceLimit time.Duration) (*Client, error) {
	c := &Client{url: strings.TrimSuffix(url, "/"), silenceLimit: silenceLimit}
	base := &http.Transport{
		DialContext: c.dial, ForceAttemptHTTP2: true, TLSHandshakeTimeout: 3 * silenceLimit,
		HTTP2: &http.HTTP2Config{SendPingTimeout: silenceLimit, PingTimeout: silenceLimit},
	}
	if strings.HasPrefix(url, "http://") {
		c.transport = base
		return c, nil
	}
	roots, err := certs.OpenAuthorities(filepath.Join(accountDir, "ca.crt"))
	if err != nil {
		return nil, fmt.Errorf("read the ServiceAccount's files; the pod needs automountServiceAccountToken: %w", err)
	}
	c.transport = roots.Transport(base)
	c.tokenFile = filepath.Join(accountDir, "token")
	return c, nil
}

func (c *Client) dial(ctx context.Context, network, address string) (net.Conn, error) {
	conn, err := (&net.Dialer{Timeout: 2 * c.silenceLimit}).DialContext(ctx, network, address)
	if err != nil {
		return nil, err
	}
	if tcp, is := conn.LocalAddr().(*net.TCPAddr); is {
		c.localIP.Store(&tcp.IP)
	}
	return conn, nil
}

// LocalIP is the address from which this machine reached the server last, or nil.
func (c *Client) LocalIP() net.IP {
	if ip := c.localIP.Load(); ip != nil {
		return *ip
	}
	return nil
}

// Close ends the idle connections.
func (c *Client) Close() error {
	c.transport.CloseIdleConnections()
	return nil
}

// Do sends in as JSON, unless it is nil, and decodes the response's first JSON value into out. So a watch ends at its
// first event.
func (c *Client) Do(ctx context.Context, method, path string, in, out any) error {
	ctx, cancel := context.WithTimeout(ctx, 10*c.silenceLimit)
	defer cancel()
	request, err := c.request(ctx, method, path, in)
	if err != nil {
		return err
	}
	response, err := throttle.Transport{Next: c.transport}.RoundTrip(request)
	if err != nil {
		return fmt.Errorf("no answer from the API server at %s: %w", c.url, err)
	}
	defer response.Body.Close()
	answer := json.NewDecoder(io.LimitReader(response.Body, maxResponse))
	if response.StatusCode >= http.StatusMultipleChoices {
		return statusError(response, answer)
	}
	if err := answer.Decode(out); err != nil {
		return fmt.Errorf("read the API server's answer: %w", err)
	}
	return nil
}

func (c *Client) request(ctx context.Context, method, path string, in any) (*http.Request, error) {
	var body bytes.Buffer
	if in != nil {
		if err := json.NewEncoder(&body).Encode(in); err != nil {
			return nil, err
		}
	}
	request, err := http.NewRequestWithContext(ctx, method, c.url+path, &body)
	if err != nil {
		return nil, err
	}
	request.Header.Set("Content-Type", "application/json")
	request.Header.Set("User-Agent", "coordsvc")
	if c.tokenFile == "" {
		return request, nil
	}
	token, err := os.ReadFile(c.tokenFile) // the kubelet replaces it before it expires
	if err != nil {
		return nil, fmt.Errorf("read the ServiceAccount's token: %w", err)
	}
	request.Header.Set("Authorization", "Bearer "+strings.TrimSpace(string(token)))
	return request, nil
}

func statusError(response *http.Response, answer *json.Decoder) error {
	var status struct{ Reason, Message string }
	_ = answer.Decode(&status) // a proxy's error page has neither field, and so gives a generic error
	switch status.Reason {
	case "NotFound":
		return fmt.Errorf("%w: %s", ErrNotFound, status.Message)
	case "AlreadyExists":
		return fmt.Errorf("%w: %s", ErrExists, status.Message)
	case "Conflict":
		return fmt.Errorf("%w: %s", ErrConflict, status.Message)
	}
	return fmt.Errorf("the API server answered %s: %s", response.Status, status.Message)
}
