package app

import (
	"io"
	"log/slog"
	"net"
	"net/netip"
	"net/url"
	"os"
	"time"

	"github.com/coordsvc/coordsvc/internal/auth/issuers"
	"github.com/coordsvc/coordsvc/internal/bus"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/telemetry"
	"github.com/coordsvc/coordsvc/internal/transport/endpoint"
	"github.com/coordsvc/coordsvc/internal/webhook"
)

// Options has all settings of the service. Start from Defaults, because the zero value is not valid.
type Options struct {
	// Listen is the address to serve HTTP on.
	Listen string
	// BasePath is the prefix under which a proxy serves the service, such as /coordination, or "".
	BasePath string
	// TrustedProxies are the networks whose X-Forwarded-* headers are believed.
	TrustedProxies []netip.Prefix
	// AuthFile has the callers' tokens. "" turns authentication off.
	AuthFile string
	OIDC     issuers.Provider
	// InsecureNoAuth allows a listener beyond loopback without authentication.
	InsecureNoAuth bool
	// AllowedHosts are patterns for the host names that the service serves beside its own: see requireKnownHost.
	AllowedHosts []string

	TLS TLSOptions

	// ReadOnly hides and rejects the dashboard's actions. It does not affect the API.
	ReadOnly bool

	// Installation is an ID that must be the same on all replicas of one cluster. "" selects the default.
	Installation string

	// AdvertiseURL is where people reach this replica. The default is the address that it listens on.
	AdvertiseURL string
	// DashboardURL is where people reach the service, through any replica. The default is AdvertiseURL.
	DashboardURL string

	// ReplicaURL is where the other replicas reach this one, without a path. The default is the address that it listens
	// on.
	ReplicaURL string
	// LeaderWait is how long a request waits while there is no leader.
	LeaderWait time.Duration

	// Identity is this replica's stable unique name.
	Identity string
	// Cluster is the name that replicas which belong together share.
	Cluster string
	// DataDir is where the embedded store keeps its file.
	DataDir string
	// SecretKeyFile has the keys that encrypt the secrets in the store; "" for none.
	SecretKeyFile string

	// Overrides has the flags that change the defaults of all groups.
	model.Overrides

	PeerRetention time.Duration
	MaxDrain      time.Duration
	// DirectiveTTL is how long an operator's request to a worker, such as to drain, stays valid.
	DirectiveTTL time.Duration
	// Groups overrides settings for single groups.
	Groups map[string]GroupOptions

	Limits      Limits
	JournalSize int
	AuditSize   int
	Webhooks    WebhookOptions

	LogLevel  slog.Level
	LogFormat string

	Bus BusOptions
	// AMQPBindings are read like Bus.Bindings, but nothing is published to them.
	AMQPBindings []bus.Binding
	// AMQPRequireUserID refuses a message unless its user-id names a token that may speak for its instance.
	AMQPRequireUserID bool

	Store      StoreOptions
	Consul     ConsulOptions
	Postgres   PostgresOptions
	Kubernetes KubernetesOptions

	// The remaining fields are not settings, but come from the calling program.

	// Build identifies the program's version.
	Build Build
	// Warnings are logged at the start. They name the settings that are ignored.
	Warnings []string
	// InContainer is true if the process has the id 1, so that its loopback address is probably not the host's.
	InContainer bool
	// OwnsProcess is true if the service is the process's only job, and so may tune the garbage collector. It requires
	// Getenv.
	OwnsProcess bool
	// Getenv reads the variables of OpenTelemetry and the Go runtime. If it is nil, none is set.
	Getenv func(string) string
	// Settings are shown on the dashboard, so they must have no secret.
	Settings []model.Setting
	// LogOutput receives the log. The default is the standard error.
	LogOutput io.Writer
	// Level, if set, is the log level, which the caller may change while the service runs.
	Level *slog.LevelVar
	// OnListening is called once with the listener's address, when the service is serving.
	OnListening func(net.Addr)
	// OnDashboard is called once with the dashboard's URL, after the log lines of the start.
	OnDashboard func(url string)
}

// BusOptions configures the message bus. See bus.Options.
type BusOptions struct {
	// URL chooses the broker by its scheme; "" for none.
	URL string
	// URLFile is a file that holds the URL. It is reread, so that credentials can be rotated.
	URLFile string
	// Password is used if the URL has no password.
	Password string
	Prefix   string
	Bindings []bus.Binding
	// PublishHeartbeats also publishes the heartbeats from HTTP, for workers that listen on the bus.
	PublishHeartbeats bool
	TLS               endpoint.TLSFiles
}

// ConsulOptions configures Consul as the store and elector.
type ConsulOptions struct {
	// Addr is the agent's host:port or URL; "" for the embedded store and elector.
	Addr string
	// TokenFile holds the ACL token; CAFile, CertFile and KeyFile are PEM, for an https:// Addr.
	TokenFile                 string
	CAFile, CertFile, KeyFile string
	// These are passed to consulelector.Options, which explains them.
	SessionTTL, RenewInterval, TrustWindow, LockDelay time.Duration
	CheckListen, CheckAddress                         string
}

// PostgresOptions configures PostgreSQL as the store and elector.
type PostgresOptions struct {
	// URL is the database's URL, and URLFile a file that holds it. Both are empty if another store is used.
	URL, URLFile string
	Schema       string
	// Lease is how long followers wait for a renewal before one of them takes over.
	Lease time.Duration
}

// KubernetesOptions configures Kubernetes as the store and elector, and the checking of ServiceAccount tokens.
type KubernetesOptions struct {
	// Namespace has the store's Secrets and Lease; "" for another store.
	Namespace string
	// Lease is how long followers wait for a renewal before one of them takes over.
	Lease time.Duration
	// URL is the API server's. AccountDir has this replica's own token and the server's CA.
	URL, AccountDir string
	// Audience is the audience that the workers' ServiceAccount tokens must have.
	Audience string
	// AdminSecret is NAMESPACE/NAME of the Secret in which the replicas keep an admin's token; "" for none.
	AdminSecret string
}

// Build describes the running binary's version.
type Build struct {
	Version   string
	Revision  string
	GoVersion string
}

// DefaultSettings returns the settings of a group that has none of its own.
func (o *Options) DefaultSettings() model.GroupSettings {
	return model.DefaultConfig().Default.With(o.Overrides)
}

// GroupOptions overrides settings for one group. A zero value keeps the service's setting.
type GroupOptions struct {
	model.Overrides

	// AutoAssign is the strategy that assigns unclaimed orphans, or "" or "off" for none. AutoAssignAfter is how long
	// peers may claim them first. Its default is 30 s.
	AutoAssign      string
	AutoAssignAfter time.Duration
	// Quotas are the group's limits, each above 0.
	Quotas map[model.Resource]int
}

// TLSOptions has the PEM files for HTTPS. Without them, the service uses plain HTTP.
type TLSOptions struct {
	CertFile, KeyFile string
	// CAFile verifies the other replicas' certificates. The default is the system's authorities.
	CAFile string
}

// scheme returns "https" or "http".
func (o *Options) scheme() string {
	if o.TLS.CertFile != "" {
		return "https"
	}
	return "http"
}

// Limits has the limits for one client, for one worker, and for all of them together.
type Limits struct {
	Body          int64
	BatchBody     int64
	Subscriptions int
	Labels        int
	Metadata      int64
	Peers         int
	// PeersPerGroup defaults to half of Peers.
	PeersPerGroup int
	// Memory defaults to the cgroup's limit.
	Memory     int64
	SSEClients int
	// LongPolls limits the requests that wait for a change.
	LongPolls int
	Elections int
	// Rate limits the requests per second of one token, or of one address if there are no tokens. 0 means no limit.
	Rate int
}

// WebhookOptions has the settings for delivering webhooks.
type WebhookOptions struct {
	RetrySchedule []time.Duration
	Timeout       time.Duration
	QueueLimit    int
	AllowNetworks []netip.Prefix
	DenyNetworks  []netip.Prefix
	// Proxy is the HTTP proxy for all webhook requests, or nil. The environment's proxy settings are never used.
	Proxy   *url.URL
	NoProxy webhook.NoProxyList
}

// Defaults returns the default settings.
func Defaults() Options {
	return Options{
		Listen:        "127.0.0.1:8080",
		LeaderWait:    5 * time.Second,
		Identity:      defaultIdentity(),
		Cluster:       "coordsvc",
		DataDir:       "./coordsvc-data",
		PeerRetention: time.Hour,
		MaxDrain:      24 * time.Hour,
		DirectiveTTL:  10 * time.Minute,
		Limits: Limits{
			Body: 1 << 20, BatchBody: 8 << 20, Subscriptions: 1000, Labels: 64, Metadata: 16 << 10,
			Peers: 1_000_000, SSEClients: 1000, LongPolls: 1000,
			Elections: 10_000,
		},
		OIDC:        issuers.Provider{ClientID: "coordsvc"},
		JournalSize: 10_000,
		AuditSize:   10_000,
		Webhooks: WebhookOptions{
			RetrySchedule: webhook.DefaultRetrySchedule(), Timeout: 15 * time.Second, QueueLimit: 10_000,
		},
		LogLevel:  slog.LevelInfo,
		LogFormat: telemetry.LogFormatText,
		Bus:       BusOptions{Prefix: model.TopicPrefix},
		Store:     StoreOptions{Lease: 4 * time.Second},
		Postgres:  PostgresOptions{Schema: "coordsvc", Lease: 2 * time.Second},
		Kubernetes: KubernetesOptions{
			Lease: 5 * time.Second, URL: "https://kubernetes.default.svc", Audience: "coordsvc",
			AccountDir: "/var/run/secrets/kubernetes.io/serviceaccount",
		},
		Consul: ConsulOptions{
			SessionTTL: 10 * time.Second, RenewInterval: 250 * time.Millisecond, TrustWindow: time.Second,
			LockDelay: 1200 * time.Millisecond, CheckListen: "127.0.0.1:0",
		},
	}
}

// defaultIdentity is the host's name, which stays the same over restarts.
func defaultIdentity() string {
	if name, err := os.Hostname(); err == nil && name != "" {
		return name
	}
	return "coordsvc"
}
