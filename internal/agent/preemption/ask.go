package preemption

import (
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"time"
)

const (
	connectTimeout  = time.Second
	responseTimeout = 2 * time.Second
	// maxResponse is larger than any response of a metadata service.
	maxResponse = 256 << 10
)

// newTransport returns an HTTP transport without a proxy, because a proxy would return the metadata of its own machine.
func newTransport(o *Options) *http.Transport {
	dial := o.dial
	if dial == nil {
		dial = (&net.Dialer{Timeout: connectTimeout}).DialContext
	}
	return &http.Transport{
		DialContext: dial, MaxConnsPerHost: 2, MaxIdleConnsPerHost: 1, IdleConnTimeout: 90 * time.Second,
	}
}

func noRedirect(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }

// metadataClient sends requests to one cloud's metadata service.
type metadataClient struct {
	base string
	http *http.Client
}

// reply is a metadata service's response.
type reply struct {
	status int
	header http.Header
	body   string
	// now is the time by the metadata service's clock.
	now time.Time
}

// header is an HTTP request header.
type header struct{ name, value string }

func (a *metadataClient) do(
	ctx context.Context, within time.Duration, method, path string, headers ...header,
) (*reply, error) {
	ctx, cancel := context.WithTimeoutCause(ctx, within, fmt.Errorf("no answer within %s", within))
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, method, a.base+path, http.NoBody)
	if err != nil {
		return nil, err
	}
	for _, h := range headers {
		req.Header.Set(h.name, h.value)
	}
	resp, err := a.http.Do(req)
	if err != nil {
		return nil, err
	}
	defer resp.Body.Close()
	body, err := io.ReadAll(io.LimitReader(resp.Body, maxResponse))
	if err != nil {
		return nil, fmt.Errorf("%s %s: read the answer: %w", method, req.URL, err)
	}
	now, err := http.ParseTime(resp.Header.Get("Date"))
	if err != nil {
		now = time.Now()
	}
	return &reply{status: resp.StatusCode, header: resp.Header, body: strings.TrimSpace(string(body)), now: now}, nil
}

// unexpected returns the error for a response with an unexpected status.
func (r *reply) unexpected(path string) error {
	return fmt.Errorf("%s: it answered %d, %.80q", path, r.status, r.body)
}
