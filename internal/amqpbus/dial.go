package amqpbus

import (
	"cmp"
	"context"
	"crypto/tls"
	"fmt"
	"net"
	"net/url"
	"strconv"
	"strings"
	"time"

	amqp "github.com/rabbitmq/amqp091-go"

	"github.com/coordsvc/coordsvc/internal/transport/endpoint"
)

// setupTimeout limits the time for connecting and declaring, because the library would wait for the broker for ever.
const setupTimeout = 5 * time.Second

// open connects, and calls prepare to set the connection up. Operators see purpose in the broker's list of connections.
// Cancelling ctx aborts both steps.
func (b *Bus) open(
	ctx context.Context, purpose string, prepare func(*amqp.Connection) error,
) (*amqp.Connection, error) {
	ctx, cancel := context.WithTimeoutCause(ctx, setupTimeout,
		fmt.Errorf("%s did not answer within %v", b.address, setupTimeout))
	defer cancel()
	keep := func() bool { return true }
	config := amqp.Config{
		// The library closes the connection after one and a half times this much silence.
		Heartbeat:  b.options.Silence * 2 / 3,
		Locale:     "en_US",
		Properties: amqp.NewConnectionProperties(),
		Dial: func(network, address string) (net.Conn, error) {
			conn, err := (&net.Dialer{}).DialContext(ctx, network, address)
			if err != nil {
				return nil, err
			}
			keep = context.AfterFunc(ctx, func() { _ = conn.Close() })
			return b.options.wrap(ctx, conn)
		},
	}
	config.Properties.SetClientConnectionName("coordsvc " + b.options.Identity + " " + purpose)
	conn, err := b.dial(config)
	if err == nil {
		err = prepare(conn)
	}
	if kept := keep(); err == nil && kept {
		return conn, nil
	}
	if ctx.Err() != nil {
		err = context.Cause(ctx)
	}
	if conn != nil {
		_ = conn.CloseDeadline(time.Now().Add(closeTimeout))
	}
	return nil, err
}

func (b *Bus) dial(config amqp.Config) (*amqp.Connection, error) {
	conn, err := amqp.DialConfig(b.options.libraryURL(), config)
	if err != nil {
		return nil, fmt.Errorf("connect to %s: %w", b.address, err)
	}
	return conn, nil
}

// wrap adds TLS to a connection if the URL asks for it, and then the check of headers from frames.go.
func (o *Options) wrap(ctx context.Context, conn net.Conn) (net.Conn, error) {
	if uri, _ := amqp.ParseURI(o.URL); uri.Scheme != "amqps" { // checked by withDefaults
		return newCheckedConn(conn), nil
	}
	config, err := o.tlsConfig()
	encrypted := tls.Client(conn, config)
	if err == nil {
		err = encrypted.HandshakeContext(ctx)
	}
	if err != nil {
		_ = conn.Close()
		return nil, err
	}
	return newCheckedConn(encrypted), nil
}

// libraryURL returns the URL to pass to the library. Its scheme has no TLS, because wrap adds that. It drops the
// parameter heartbeat, because Silence sets that interval, and 0 would never notice a dead connection.
func (o *Options) libraryURL() string {
	u, err := url.Parse(o.URL)
	if err != nil {
		return o.URL
	}
	uri, _ := amqp.ParseURI(o.URL) // checked by withDefaults
	u.Scheme = "amqp"
	u.User = o.Access().WithCredentials(&endpoint.URL{User: u.User}).User
	u.Host = net.JoinHostPort(uri.Host, strconv.Itoa(uri.Port))
	query := u.Query()
	query.Del("heartbeat")
	u.RawQuery = query.Encode()
	return u.String()
}

// tlsConfig reads the files that the options name, or else the URL.
func (o *Options) tlsConfig() (*tls.Config, error) {
	uri, _ := amqp.ParseURI(o.URL) // checked by withDefaults
	files := endpoint.TLSFiles{
		CAFile:   cmp.Or(o.TLS.CAFile, uri.CACertFile),
		CertFile: cmp.Or(o.TLS.CertFile, uri.CertFile), KeyFile: cmp.Or(o.TLS.KeyFile, uri.KeyFile),
	}
	config, err := files.Config()
	if err != nil {
		return nil, err
	}
	config.ServerName = cmp.Or(uri.ServerName, uri.Host)
	return config, nil
}

// unknownBroker stands for the broker in messages if its URL cannot be parsed.
const unknownBroker = "the broker"

// redacted returns the URL without credentials and parameters.
func redacted(raw string) string {
	u, err := url.Parse(raw)
	if err != nil || u.Host == "" {
		return unknownBroker
	}
	return strings.TrimSuffix((&url.URL{Scheme: u.Scheme, Host: u.Host, Path: u.Path}).String(), "/")
}
