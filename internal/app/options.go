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

// Options is every setting of the service. Defaults has a value for all of them; a zero Options is not valid.
type Options struct {
	// Listen is the address to serve HTTP on.
	Listen string
	// BasePath is where a proxy in front of the service shows it, for example /coordination; "" for the root.
	BasePath string
	// TrustedProxies may say on whose behalf they ask (X-Forwarded-For and its kin).
	TrustedProxies []netip.Prefix
	// AuthFile has the callers' tokens. "" turns authentication off.
	AuthFile string
	OIDC     issuers.Provider
	// InsecureNoAuth allows a listener beyond loopback without authentication.
	InsecureNoAuth bool

	TLS TLSOptions

	// ReadOnly hides the dashboard's actions and refuses them; the API is as it is.
	ReadOnly bool

	// Installation is the same for replicas that are meant to form one cluster; "" for the default.
	Installation string

	// AdvertiseURL is where people find this replica; "" for the address it listens on.
	AdvertiseURL string
	// DashboardURL is where people find any replica; "" for AdvertiseURL.
	DashboardURL string

	// ReplicaURL is where the other replicas reach this one, without a path; "" for the address it listens on.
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

	HeartbeatTimeout time.Duration
	// StuckAfter is how long work may be in flight without progress. With 0, no peer counts as stuck.
	StuckAfter time.Duration
	// DisconnectTimeout is how long a peer has to come back after its held heartbeat broke; 0: off.
	DisconnectTimeout time.Duration
	// LifelineTimeout is the same after its lifeline has closed.
	LifelineTimeout time.Duration
	PeerRetention   time.Duration
	MaxDrain        time.Duration
	// DirectiveTTL is how long a peer is asked to do something.
	DirectiveTTL time.Duration
	// Groups overrides settings for single groups.
	Groups map[string]GroupOptions

	Limits      Limits
	JournalSize int
	AuditSize   int
	Webhooks    WebhookOptions

	LogLevel  slog.Level
	LogFormat string

	// AMQP has the settings --amqp-*. They count where Bus has its defaults.
	Bus, AMQP BusOptions
	// AMQPRequireUserID refuses a message unless its user-id names a token that may speak for its instance.
	AMQPRequireUserID bool

	Store      StoreOptions
	Consul     ConsulOptions
	Postgres   PostgresOptions
	Kubernetes KubernetesOptions

	// The rest is not configuration: it is what the caller brings along.

	// Build tells which build this is.
	Build Build
	// Warnings are logged at the start. They name the settings that are ignored.
	Warnings []string
	// InContainer: the process is the first of its namespace, so its loopback is not the host's.
	InContainer bool
	// OwnsProcess lets the service pace the garbage collector. It needs Getenv.
	OwnsProcess bool
	// Getenv reads OpenTelemetry's and the Go runtime's own variables; nil: there are none.
	Getenv func(string) string
	// Settings are shown on the dashboard, so they must have no secret.
	Settings []model.Setting
	// LogOutput takes the log (standard error).
	LogOutput io.Writer
	// Level, when set, is the level the logger looks at; the caller may change it while the service runs.
	Level *slog.LevelVar
	// OnListening is called once with the address in use, when the service answers.
	OnListening func(net.Addr)
	// OnDashboard is called once with the dashboard's URL, after the log lines of the start.
	OnDashboard func(url string)
}

// BusOptions are for the message bus. See bus.Options.
type BusOptions struct {
	// URL chooses the broker by its scheme; "" for none.
	URL string
	// URLFile holds the URL instead. Its credentials may be replaced.
	URLFile string
	// Password is for a URL that has none.
	Password string
	Prefix   string
	Bindings []bus.Binding
	// PublishHeartbeats that came in over HTTP, for those who listen on the bus.
	PublishHeartbeats bool
	TLS               endpoint.TLSFiles
}

// ConsulOptions are for store and elector on Consul.
type ConsulOptions struct {
	// Addr is the agent's host:port or URL; "" for the embedded store and elector.
	Addr string
	// TokenFile holds the ACL token; CAFile, CertFile and KeyFile are PEM, for an https:// Addr.
	TokenFile                 string
	CAFile, CertFile, KeyFile string
	// See consulelector.Options, to which these belong.
	SessionTTL, RenewInterval, TrustWindow, LockDelay time.Duration
	CheckListen, CheckAddress                         string
}

// PostgresOptions are for store and elector on PostgreSQL.
type PostgresOptions struct {
	// URL or URLFile names the database; neither for another store.
	URL, URLFile string
	Schema       string
	// Lease is how long followers wait for a renewal before one of them takes over.
	Lease time.Duration
}

// KubernetesOptions are for store and elector on the API server, and for ServiceAccount tokens.
type KubernetesOptions struct {
	// Namespace has the store's Secrets and Lease; "" for another store.
	Namespace string
	// Lease is how long followers wait for a renewal before one of them takes over.
	Lease time.Duration
	// URL is the API server's. AccountDir has this replica's own token and the server's CA.
	URL, AccountDir string
	// Audience is what the workers' tokens must name.
	Audience string
	// AdminSecret is NAMESPACE/NAME of the Secret in which the replicas keep an admin's token; "" for none.
	AdminSecret string
}

// Build tells which build this is.
type Build struct {
	Version   string
	Revision  string
	GoVersion string
}

// GroupOptions overrides settings for one group; zero values leave the service's own.
type GroupOptions struct {
	HeartbeatTimeout time.Duration
	// SharedSubscriptions: several healthy peers may serve one subscription; that is no conflict. With nil, the
	// workload decides.
	SharedSubscriptions *bool
	// AutoAssign is the strategy that assigns unclaimed orphans, or "" or "off" for none. AutoAssignAfter is how long
	// peers may claim them first. Its default is 30 s.
	AutoAssign      string
	AutoAssignAfter time.Duration
	// StuckAfter is nil for the service's value. With 0, no peer counts as stuck.
	StuckAfter *time.Duration
	// DisconnectTimeout is nil for the service's own, 0 for off.
	DisconnectTimeout *time.Duration
	// Quotas are the most that the group may have. Each is above 0.
	Quotas map[model.Resource]int
}

// TLSOptions are PEM files to serve HTTPS with; HTTP without them.
type TLSOptions struct {
	CertFile, KeyFile string
	// CAFile is what other replicas' certificates are checked against; "": the system's authorities.
	CAFile string
}

// scheme is that of the URLs of this service.
func (o *Options) scheme() string {
	if o.TLS.CertFile != "" {
		return "https"
	}
	return "http"
}

// Limits bound what one client, one peer and all of them together can take.
type Limits struct {
	Body          int64
	BatchBody     int64
	Subscriptions int
	Labels        int
	Metadata      int64
	Peers         int
	// PeersPerGroup is half of Peers where it is 0.
	PeersPerGroup int
	// Memory is the cgroup's limit where it is 0.
	Memory     int64
	SSEClients int
	// LongPolls are requests that wait for a change.
	LongPolls int
	Elections int
	// Rate is the requests a second of one token, or of one address without tokens; 0 for no limit.
	Rate int
}

// WebhookOptions rule deliveries.
type WebhookOptions struct {
	RetrySchedule []time.Duration
	Timeout       time.Duration
	QueueLimit    int
	AllowNetworks []netip.Prefix
	DenyNetworks  []netip.Prefix
	// Proxy carries all attempts; nil for none. The environment's proxy settings are never used.
	Proxy   *url.URL
	NoProxy webhook.Direct
}

// Defaults are the settings of a service that was told nothing.
func Defaults() Options {
	return Options{
		Listen:            "127.0.0.1:8080",
		LeaderWait:        5 * time.Second,
		Identity:          defaultIdentity(),
		Cluster:           "coordsvc",
		DataDir:           "./coordsvc-data",
		HeartbeatTimeout:  15 * time.Second,
		PeerRetention:     time.Hour,
		MaxDrain:          24 * time.Hour,
		StuckAfter:        5 * time.Minute,
		DisconnectTimeout: 3 * time.Second,
		LifelineTimeout:   model.DefaultLifelineTimeout,
		DirectiveTTL:      10 * time.Minute,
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
		AMQP:      BusOptions{Prefix: model.TopicPrefix},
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
