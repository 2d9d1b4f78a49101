package preemption

import (
	"context"
	"fmt"
	"log/slog"
	"net"
	"net/url"
	"slices"
	"strings"
	"time"
)

// The names of the clouds in Options.Clouds.
const (
	AWS   = "aws"
	GCP   = "gcp"
	Azure = "azure"
)

// Options configures Watch.
type Options struct {
	// Clouds are the clouds whose metadata service is polled.
	Clouds []string
	// Endpoint replaces the clouds' own addresses, for tests.
	Endpoint string
	// Rebalance treats a rebalance recommendation of AWS as a notice. Otherwise it is only logged.
	Rebalance bool
	Logger    *slog.Logger

	// dial replaces the network dialer in tests.
	dial func(ctx context.Context, network, address string) (net.Conn, error)
}

// Validate returns an error for invalid options.
func (o *Options) Validate() error {
	for i, cloud := range o.Clouds {
		if cloud != AWS && cloud != GCP && cloud != Azure {
			return fmt.Errorf("--watch-preemption: %q is none of %s, %s and %s", cloud, AWS, GCP, Azure)
		}
		if slices.Contains(o.Clouds[:i], cloud) {
			return fmt.Errorf("--watch-preemption: %s is named twice", cloud)
		}
	}
	if o.Rebalance && !slices.Contains(o.Clouds, AWS) {
		return fmt.Errorf("--drain-on-rebalance is set without --watch-preemption %s; only %s recommends that", AWS,
			AWS)
	}
	if o.Endpoint == "" {
		return nil
	}
	if len(o.Clouds) == 0 {
		return fmt.Errorf("--preemption-endpoint is set without --watch-preemption; name the cloud: %s, %s or %s",
			AWS, GCP, Azure)
	}
	u, err := url.Parse(o.Endpoint)
	if err != nil || u.Host == "" || u.Scheme != "http" && u.Scheme != "https" || u.RawQuery != "" {
		return fmt.Errorf("--preemption-endpoint: %q is not a URL such as http://127.0.0.1:1338", o.Endpoint)
	}
	return nil
}

// linkLocalURL is the link-local address that all three metadata services have. It works without DNS.
const linkLocalURL = "http://169.254.169.254"

func (o *Options) base() string {
	if o.Endpoint != "" {
		return strings.TrimRight(o.Endpoint, "/")
	}
	return linkLocalURL
}

// Notice says that the machine is about to be taken away.
type Notice struct {
	// Cloud is the cloud that gave the notice, and What is that cloud's name for the event.
	Cloud, What string
	// Within is the time that is left, or 0 if the cloud does not say.
	Within time.Duration
}

// minNotice is the time that is assumed if the cloud's deadline has already passed, so that a last notification can
// still be sent.
const minNotice = time.Second

// until is the time from now to at, both on the metadata service's clock.
func until(at, now time.Time) time.Duration { return max(minNotice, at.Sub(now)) }
