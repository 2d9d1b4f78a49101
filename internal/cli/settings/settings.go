package settings

import (
	"cmp"
	"net/netip"
	"strconv"
	"strings"
	"time"

	"github.com/coordsvc/coordsvc/internal/app"
	"github.com/coordsvc/coordsvc/internal/ledger/postgres"
	"github.com/coordsvc/coordsvc/internal/webhook"
)

// setting is one setting of `coordsvc serve`, in its three forms: --name, COORDSVC_NAME and the file's key.
type setting struct {
	name    string
	section string
	// kind is the placeholder for the value in the help, such as <duration> or <address>.
	kind  string
	usage string
	// set parses a value. Its error says what is allowed.
	set func(*app.Options, string) error
	// get writes the value as set would read it.
	get func(*app.Options) string
	// redact hides the secrets in a value for display. It is nil if there are none.
	redact func(string) string
}

func (s *setting) env() string { return EnvPrefix + strings.ToUpper(s.key()) }

// key is the setting's key in the file.
func (s *setting) key() string { return strings.ReplaceAll(s.name, "-", "_") }

// isSwitch is true for a boolean flag, which needs no value.
func (s *setting) isSwitch() bool { return s.kind == "" }

func (s *setting) shown(o *app.Options) string {
	text := s.get(o)
	if s.redact != nil && text != "" {
		return s.redact(text)
	}
	return text
}

// defaultText returns the default as the help and the reference show it. It returns "" for the identity, because its
// default differs by machine.
func (s *setting) defaultText(defaults *app.Options) string {
	if s.name == "identity" {
		return ""
	}
	return s.shown(defaults)
}

// EnvPrefix begins the name of each of the program's variables.
const EnvPrefix = "COORDSVC_"

// The sections of the help, in its order.
const (
	sectionServing    = "Serving"
	sectionIdentity   = "Identity and storage"
	sectionLiveness   = "Liveness"
	sectionLimits     = "Limits"
	sectionEvents     = "Events and webhooks"
	sectionLogs       = "Logs"
	sectionStore      = "A store for several replicas: PostgreSQL, etcd, ZooKeeper or Redis"
	sectionPostgres   = "PostgreSQL, for several replicas"
	sectionConsul     = "Consul, for several replicas"
	sectionKubernetes = "Kubernetes, for several replicas and for ServiceAccount tokens"
	sectionBus        = "Message bus: RabbitMQ, Redis or Kafka"
)

// settings returns all settings. The flags, the variables, the file's keys, the help and `config check` are derived
// from this list.
func settings() []*setting {
	var all []*setting
	in := func(section string, list ...*setting) {
		for _, s := range list {
			s.section = section
		}
		all = append(all, list...)
	}
	in(sectionServing,
		text("listen", "<host:port>", "HTTP address. Port 0 picks a free port.",
			func(o *app.Options) *string { return &o.Listen }),
		text("base-path", "<path>", "Path prefix behind a proxy, such as /coordination.",
			func(o *app.Options) *string { return &o.BasePath }),
		networks("trusted-proxies", "Proxies whose X-Forwarded headers are trusted.",
			func(o *app.Options) *[]netip.Prefix { return &o.TrustedProxies }),
		text("advertise-url", "<url>",
			"This replica's link on the dashboard. Default: --listen.",
			func(o *app.Options) *string { return &o.AdvertiseURL }),
		text("dashboard-url", "<url>",
			"URL for alarms' links and single sign-on. Default: --advertise-url, or for a login the request's host.",
			func(o *app.Options) *string { return &o.DashboardURL }),
		text("replica-url", "<url>",
			"This replica's URL for other replicas. Default: --listen.",
			func(o *app.Options) *string { return &o.ReplicaURL }),
		text("tls-cert-file", "<file>",
			"PEM certificate chain. Turns HTTPS on.",
			func(o *app.Options) *string { return &o.TLS.CertFile }),
		text("tls-key-file", "<file>", "PEM key of that certificate.",
			func(o *app.Options) *string { return &o.TLS.KeyFile }),
		text("tls-ca-file", "<file>",
			"PEM CAs that verify other replicas. Default: the system's.",
			func(o *app.Options) *string { return &o.TLS.CAFile }),
		duration("leader-wait",
			"How long a request waits for a leader before 503. Keep it below your clients' timeouts.",
			func(o *app.Options) *time.Duration { return &o.LeaderWait }),
		toggle("read-only", "Hides and refuses the dashboard's actions. The API is unaffected.",
			func(o *app.Options) *bool { return &o.ReadOnly }),
		text("auth-file", "<file>",
			"Token file from `coordsvc token new`. Unset: no authentication.",
			func(o *app.Options) *string { return &o.AuthFile }),
		text("oidc-issuer", "<url>", "OpenID Connect issuer for single sign-on. The token file lists who may log in.",
			func(o *app.Options) *string { return &o.OIDC.Issuer }),
		text("oidc-client-id", "<name>", "Client id at that issuer. Its redirect URL ends with /login/callback.",
			func(o *app.Options) *string { return &o.OIDC.ClientID }),
		text("oidc-client-secret-file", "<file>", "File with that client's secret. Unset: a public client.",
			func(o *app.Options) *string { return &o.OIDC.ClientSecretFile }),
		text("oidc-scopes", "<names>", "Scopes to request at login. Default: email, profile and groups, if the issuer has them.",
			func(o *app.Options) *string { return &o.OIDC.Scopes }),
		toggle("insecure-no-auth",
			"Allows --listen beyond loopback without authentication.",
			func(o *app.Options) *bool { return &o.InsecureNoAuth }),
		typed("allowed-hosts", "<names>",
			"Serve only these host names, the service's own, IP addresses, and names without a dot. Comma-separated, "+
				"with * as a wildcard. Without --auth-file and --insecure-no-auth, that also holds if this is empty.",
			func(o *app.Options) *[]string { return &o.AllowedHosts }, parseHosts, commaSeparated(app.HostName)),
	)
	in(sectionIdentity,
		text("identity", "<name>", "This replica's stable, unique name. Default: the host name.",
			func(o *app.Options) *string { return &o.Identity }),
		text("cluster", "<name>", "Replicas with the same name form one cluster.",
			func(o *app.Options) *string { return &o.Cluster }),
		text("installation", "<name>",
			"Replicas log a warning if their values differ. The chart sets it to the Helm release.",
			func(o *app.Options) *string { return &o.Installation }),
		text("data-dir", "<directory>",
			"Directory of the embedded store. Created if absent.",
			func(o *app.Options) *string { return &o.DataDir }),
		text("secret-key-file", "<file>",
			"Keys that encrypt the secrets in the store, one on each line. Unset: no encryption.",
			func(o *app.Options) *string { return &o.SecretKeyFile }),
	)
	in(sectionLiveness, groupFlags()...)
	in(sectionLiveness,
		duration("peer-retention", "How long a stale, stopped or crashed worker without open orphans is kept.",
			func(o *app.Options) *time.Duration { return &o.PeerRetention }),
		duration("max-drain", "Longest allowed drain timeout.",
			func(o *app.Options) *time.Duration { return &o.MaxDrain }),
		duration("directive-ttl",
			"Time until a request to drain expires.",
			func(o *app.Options) *time.Duration { return &o.DirectiveTTL }),
	)
	in(sectionLimits, limitSettings()...)
	in(sectionEvents, eventSettings()...)
	in(sectionLogs,
		&setting{
			name: "log-level", kind: "<level>",
			usage: "debug, info, warn or error. SIGUSR1 toggles debug.",
			set:   setLogLevel, get: func(o *app.Options) string { return strings.ToLower(o.LogLevel.String()) },
		},
		text("log-format", "<format>", "text or json; the log goes to standard error.",
			func(o *app.Options) *string { return &o.LogFormat }),
	)
	in(sectionStore, storeSettings()...)
	in(sectionPostgres, postgresSettings()...)
	in(sectionConsul, consulSettings()...)
	in(sectionKubernetes, kubernetesSettings()...)
	in(sectionBus, busSettings()...)
	return all
}

func postgresSettings() []*setting {
	url := text("postgres-url", "<url>",
		"Database URL: postgres://user:password@host/database.",
		func(o *app.Options) *string { return &o.Postgres.URL })
	url.redact = func(s string) string {
		shown, _ := postgres.Describe(s)
		return cmp.Or(shown, "(redacted)")
	}
	return []*setting{
		url,
		text("postgres-url-file", "<file>", "File with that URL. New connections reread its user and password.",
			func(o *app.Options) *string { return &o.Postgres.URLFile }),
		text("postgres-schema", "<name>", "Schema of the tables. Clusters can share it.",
			func(o *app.Options) *string { return &o.Postgres.Schema }),
		duration("postgres-lease", "Leader's lease. A standby takes over when it runs out.",
			func(o *app.Options) *time.Duration { return &o.Postgres.Lease }),
	}
}

func consulSettings() []*setting {
	return []*setting{
		secretURL("consul-addr",
			"Consul agent that elects the leader and stores the data.",
			func(o *app.Options) *string { return &o.Consul.Addr }),
		text("consul-token-file", "<file>", "File with the ACL token. Reread each second.",
			func(o *app.Options) *string { return &o.Consul.TokenFile }),
		text("consul-ca-file", "<file>", "PEM CAs that verify Consul.",
			func(o *app.Options) *string { return &o.Consul.CAFile }),
		text("consul-cert-file", "<file>", "PEM client certificate.",
			func(o *app.Options) *string { return &o.Consul.CertFile }),
		text("consul-key-file", "<file>", "PEM key of that certificate.",
			func(o *app.Options) *string { return &o.Consul.KeyFile }),
		duration("consul-session-ttl",
			"TTL of the leader's session. Consul may take twice as long to expire it.",
			func(o *app.Options) *time.Duration { return &o.Consul.SessionTTL }),
		duration("consul-renew-interval", "How often a leader renews its session.",
			func(o *app.Options) *time.Duration { return &o.Consul.RenewInterval }),
		duration("consul-trust-window", "How long a leader continues without a response from Consul.",
			func(o *app.Options) *time.Duration { return &o.Consul.TrustWindow }),
		duration("consul-lock-delay", "How long no replica may lead after a lost session.",
			func(o *app.Options) *time.Duration { return &o.Consul.LockDelay }),
		text("consul-check-listen", "<host:port>",
			"Address of the health check for Consul. Empty turns it off.",
			func(o *app.Options) *string { return &o.Consul.CheckListen }),
		text("consul-check-address", "<host:port>", "Address that Consul's agent calls. Default: --consul-check-listen.",
			func(o *app.Options) *string { return &o.Consul.CheckAddress }),
	}
}

func kubernetesSettings() []*setting {
	return []*setting{
		text("kubernetes-namespace", "<name>", "Namespace whose Secrets store the data. Turns that store on.",
			func(o *app.Options) *string { return &o.Kubernetes.Namespace }),
		duration("kubernetes-lease", "Leader's lease. A standby takes over when it runs out.",
			func(o *app.Options) *time.Duration { return &o.Kubernetes.Lease }),
		text("kubernetes-url", "<url>", "The API server, or the http:// URL of `kubectl proxy`.",
			func(o *app.Options) *string { return &o.Kubernetes.URL }),
		text("kubernetes-account-dir", "<directory>", "Directory with this replica's token and ca.crt.",
			func(o *app.Options) *string { return &o.Kubernetes.AccountDir }),
		text("kubernetes-audience", "<name>", "Audience that the tokens of service_accounts must have.",
			func(o *app.Options) *string { return &o.Kubernetes.Audience }),
		text("kubernetes-admin-secret", "<name>",
			"NAMESPACE/NAME of the Secret mounted as --auth-file. The first replica adds an admin's token to it.",
			func(o *app.Options) *string { return &o.Kubernetes.AdminSecret }),
	}
}

func limitSettings() []*setting {
	return []*setting{
		size("max-body", "Largest request body.", func(o *app.Options) *int64 { return &o.Limits.Body }),
		size("max-batch-body", "Largest body of a heartbeat batch.",
			func(o *app.Options) *int64 { return &o.Limits.BatchBody }),
		count("max-subscriptions", "Maximum subscriptions of one worker. Their names may total 56 KiB.",
			func(o *app.Options) *int { return &o.Limits.Subscriptions }),
		count("max-labels", "Maximum labels of one worker.", func(o *app.Options) *int { return &o.Limits.Labels }),
		size("max-metadata", "Largest metadata object of a shutdown notification.",
			func(o *app.Options) *int64 { return &o.Limits.Metadata }),
		count("max-peers", "Soft limit on all workers. At the limit, only small groups may add more.",
			func(o *app.Options) *int { return &o.Limits.Peers }),
		count("max-peers-per-group", "Maximum workers in one group. 0 means half of --max-peers.",
			func(o *app.Options) *int { return &o.Limits.PeersPerGroup }),
		size("max-memory", "Memory limit; 0 means the container's. Above 60%, the largest group gets no new workers.",
			func(o *app.Options) *int64 { return &o.Limits.Memory }),
		count("max-sse-clients", "Maximum open event streams.",
			func(o *app.Options) *int { return &o.Limits.SSEClients }),
		count("max-long-polls", "Maximum requests with ?wait=.",
			func(o *app.Options) *int { return &o.Limits.LongPolls }),
		count("max-elections", "Soft limit on all election names. At the limit, only small groups may add more.",
			func(o *app.Options) *int { return &o.Limits.Elections }),
		typed("rate-limit", "<count>", "Requests per second for each token, or each address without tokens. 0 or off means no limit.",
			func(o *app.Options) *int { return &o.Limits.Rate }, parseRateLimit, strconv.Itoa),
	}
}

func eventSettings() []*setting {
	return []*setting{
		count("journal-size", "Events kept for reading, and for streams that reconnect.",
			func(o *app.Options) *int { return &o.JournalSize }),
		count("audit-size", "Records kept in the audit. They may total 32 MiB.",
			func(o *app.Options) *int { return &o.AuditSize }),
		typed("webhook-retry-schedule", "<durations>",
			"Comma-separated delays between retries. After the last retry, a delivery is dead.",
			func(o *app.Options) *[]time.Duration { return &o.Webhooks.RetrySchedule },
			parseRetrySchedule, commaSeparated(app.ShortDuration)),
		duration("webhook-timeout", "How long a receiver may take to answer.",
			func(o *app.Options) *time.Duration { return &o.Webhooks.Timeout }),
		count("webhook-queue-limit", "Maximum pending deliveries of one endpoint.",
			func(o *app.Options) *int { return &o.Webhooks.QueueLimit }),
		networks("webhook-allow-networks",
			"Networks that webhooks may call, despite any other rule. A team's webhook needs it for a private address.",
			func(o *app.Options) *[]netip.Prefix { return &o.Webhooks.AllowNetworks }),
		networks("webhook-deny-networks",
			"Networks that webhooks must not call, besides link-local and metadata addresses.",
			func(o *app.Options) *[]netip.Prefix { return &o.Webhooks.DenyNetworks }),
		{
			name: "webhook-proxy", kind: "<url>",
			usage: "Proxy for webhooks. HTTP_PROXY and HTTPS_PROXY are ignored.",
			set:   setWebhookProxy, get: webhookProxy, redact: redactURL,
		},
		typed("webhook-no-proxy", "<hosts>",
			"Domains, addresses and networks that webhooks call without the proxy, separated by commas.",
			func(o *app.Options) *webhook.NoProxyList { return &o.Webhooks.NoProxy },
			webhook.ParseNoProxy, func(d webhook.NoProxyList) string { return strings.Join(d, ",") }),
	}
}
