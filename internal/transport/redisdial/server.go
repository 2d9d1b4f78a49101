// Package redisdial connects to Redis or Valkey: one server, a master behind Sentinel, or a Cluster.
package redisdial

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/redis/go-redis/v9/logging"
	"github.com/redis/go-redis/v9/maintnotifications"

	"github.com/coordsvc/coordsvc/internal/transport/endpoint"
)

// These modes can follow a plus sign in the URL's scheme, as in redis+sentinel.
const (
	modeSentinel = "sentinel"
	modeCluster  = "cluster"
)

// certRequirement is redis-py's parameter. Providers with self-signed certificates tell their users to set it to none.
const certRequirement = "ssl_cert_reqs"

// WaitForDisk is a URL parameter of the Redis store. The bus ignores it, so that both can share a URL.
const WaitForDisk = "wait_for_disk"

// Server says how to reach Redis.
type Server struct {
	URL *endpoint.URL
	// Dialer opens the connections. A caller may wrap it before the first call of Client.
	Dialer endpoint.Dialer

	options endpoint.Access
	mode    string
	db      int
}

// Parse reads a URL whose scheme is redis or valkey. That ends with "s" for TLS, and then with "+sentinel" or
// "+cluster" for those.
func Parse(a endpoint.Access, log *slog.Logger) (*Server, error) {
	s := &Server{options: a}
	if err := s.parseURL(); err != nil {
		return nil, err
	}
	if s.options.TLS.Unverified {
		log.Warn("the certificate of Redis is not verified, because of ssl_cert_reqs=none")
	}
	disableLibraryLog()
	return s, nil
}

// disableLibraryLog stops the Redis library from writing its own log lines to standard error.
var disableLibraryLog = sync.OnceFunc(logging.Disable) //nolint:gochecknoglobals // so is the client's logger

func (s *Server) parseURL() (err error) {
	if s.URL, err = endpoint.ParseURL(s.options.URL); err != nil {
		return err
	}
	scheme, mode, _ := strings.Cut(s.URL.Scheme, "+")
	s.mode = mode
	var hosts []string // Cluster and Sentinel refer to nodes by IP address, so remember the names for TLS
	for _, address := range s.URL.Addresses("6379") {
		if host, _, _ := net.SplitHostPort(address); net.ParseIP(host) == nil {
			hosts = append(hosts, host)
		}
	}
	encrypt := scheme == "rediss" || scheme == "valkeys"
	switch strings.TrimPrefix(strings.ToLower(s.URL.Query.Get(certRequirement)), "cert_") {
	case "", "required", "optional":
	case "none":
		s.options.TLS.Unverified = encrypt && s.options.TLS.CAFile == ""
	default:
		return errors.New("has an ssl_cert_reqs that is none of required, optional and none")
	}
	if s.Dialer, err = s.options.TLS.Dialer(encrypt, hosts...); err != nil {
		return err
	}
	if s.db, err = strconv.Atoi(cmp.Or(s.URL.Path, "0")); err != nil || s.db < 0 {
		return errors.New("has a path that is no database number")
	}
	switch {
	case mode == modeSentinel && s.URL.Query.Get("master") == "":
		return errors.New("needs the master's name, as in redis+sentinel://host1,host2?master=mymaster")
	case mode == modeSentinel:
		return s.URL.CheckParameters("master", "sentinel_username", "sentinel_password", certRequirement, WaitForDisk)
	case mode == modeCluster && s.db != 0:
		return errors.New("has a database number, but a Cluster has only database 0")
	case mode == "" && len(s.URL.Hosts) > 1:
		return errors.New("has several hosts, which needs redis+sentinel:// or redis+cluster://")
	case mode != "" && mode != modeCluster:
		return fmt.Errorf("has +%s in its scheme, where +sentinel or +cluster may stand", mode)
	}
	return s.URL.CheckParameters(certRequirement, WaitForDisk)
}

// maxIdle is how long a connection may stay idle. It is below any usual timeout of Redis or a load balancer, because
// under TLS the pool cannot see that they have closed a connection, and the next message on it would be lost.
const maxIdle = 3 * time.Second

// clientOptions returns the options for a client. They disable retries, because a failure must be reported as an
// outage.
func (s *Server) clientOptions(connections int) *redis.UniversalOptions {
	return &redis.UniversalOptions{
		Addrs: s.URL.Addresses("6379"), Dialer: s.Dialer, DB: s.db, CredentialsProvider: s.credentials,
		PoolSize:        connections,
		ConnMaxIdleTime: maxIdle,
		Protocol:        2, MaxRetries: -1, DialerRetries: 1, ContextTimeoutEnabled: true, DisableIdentity: true,
		MaintNotificationsConfig: &maintnotifications.Config{Mode: maintnotifications.ModeDisabled},
	}
}

// Node returns a client of the server at an address.
func (s *Server) Node(address string, connections int) *redis.Client {
	o := s.clientOptions(connections).Simple()
	o.Addr = address
	return redis.NewClient(o)
}

// Client returns a client for the URL's mode. With Sentinel, it uses a Sentinel that is responding now.
func (s *Server) Client(ctx context.Context, connections int) (redis.UniversalClient, error) {
	o := s.clientOptions(connections)
	switch s.mode {
	case modeCluster:
		return redis.NewClusterClient(o.Cluster()), nil
	case modeSentinel:
		sentinels := s.Sentinels()
		defer sentinels.Close() //nolint:errcheck // the answer counts all the same
		winner, err := sentinels.poll(ctx)
		if err != nil {
			return nil, err
		}
		o.Addrs = []string{winner.sentinel} // given several, the client would wait for one that does not respond
		o.MasterName = sentinels.master
		o.SentinelUsername, o.SentinelPassword = s.sentinelCredentials()
		return redis.NewFailoverClient(o.Failover()), nil
	}
	return redis.NewClient(o.Simple()), nil
}

func (s *Server) credentials() (user, password string) {
	login := s.options.WithCredentials(s.URL).User
	password, has := login.Password()
	if !has { // a name alone is the password, as for redis-cli
		return "", login.Username()
	}
	return login.Username(), password
}

// Explain adds the likely cause to a connection error.
func (s *Server) Explain(err error) error {
	text := err.Error()
	switch {
	case s.mode == modeSentinel && strings.Contains(text, redis.Nil.Error()):
		return fmt.Errorf("no Sentinel knows the master %q", s.URL.Query.Get("master"))
	case s.mode == modeSentinel && strings.Contains(text, "sentinels") && redis.IsAuthError(err):
		return fmt.Errorf("%w; check the parameter sentinel_password", err)
	case errors.Is(err, syscall.ECONNRESET) || errors.Is(err, io.EOF):
		return fmt.Errorf("%w; a server with TLS needs rediss://, and maybe a client certificate", err)
	}
	return err
}

// ExplainMoved adds advice to the MOVED error that a node of a Redis Cluster sends to a client for a single server.
func ExplainMoved(err error) error {
	if _, moved := redis.IsMovedError(err); moved {
		return fmt.Errorf("%w; if that lasts, note that a Cluster needs redis+cluster://", err)
	}
	return err
}

// IsBusy reports whether an error may mean that Redis has reached its limit of clients. Redis then closes the
// connection at once, and the library usually reports only that. If Redis is down instead, the next attempt shows it.
func IsBusy(err error) bool {
	return redis.IsMaxClientsError(err) || errors.Is(err, io.EOF) || errors.Is(err, syscall.ECONNRESET) ||
		errors.Is(err, syscall.EPIPE)
}
