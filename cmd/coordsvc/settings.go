package main

import (
	"cmp"
	"net/netip"
	"strings"
	"time"

	"github.com/coordsvc/coordsvc/internal/amqpbus"
	"github.com/coordsvc/coordsvc/internal/app"
	"github.com/coordsvc/coordsvc/internal/ledger/postgres"
	"github.com/coordsvc/coordsvc/internal/webhook"
)

// setting is one setting of `coordsvc serve`, in its three forms: --name, COORDSVC_NAME and the file's key.
type setting struct {
	name    string
	section string
	// kind stands in the help for the value and says its form: <duration>, <address>.
	kind  string
	usage string
	// set reads the value's text; its error says what would be right.
	set func(*app.Options, string) error
	// get writes the value as set would read it.
	get func(*app.Options) string
	// redact replaces what get wrote where people see it; nil when there is nothing to hide.
	redact func(string) string
}

func (s *setting) env() string { return envPrefix + strings.ToUpper(s.key()) }

// key is the setting's key in the file.
func (s *setting) key() string { return strings.ReplaceAll(s.name, "-", "_") }

// isSwitch: given without a value it is turned on.
func (s *setting) isSwitch() bool { return s.kind == "" }

func (s *setting) shown(o *app.Options) string {
	text := s.get(o)
	if s.redact != nil && text != "" {
		return s.redact(text)
	}
	return text
}

// defaultText is the default as help and reference show it. The identity's is another on every machine.
func (s *setting) defaultText(defaults *app.Options) string {
	if s.name == "identity" {
		return ""
	}
	return s.shown(defaults)
}

const envPrefix = "COORDSVC_"

// The sections of the help, in its order.
const (
	sectionServing  = "Serving"
	sectionIdentity = "Identity and storage"
	sectionLiveness = "Liveness"
	sectionLimits   = "Limits"
	sectionEvents   = "Events and webhooks"
	sectionLogs     = "Logs"
	sectionPostgres = "PostgreSQL, for several replicas"
	sectionConsul   = "Consul, for several replicas"
	sectionRabbitMQ = "RabbitMQ"
)

// settings is the one list that flags, environment, file, help and `config check` are made from.
func settings() []*setting {
	var all []*setting
	in := func(section string, list ...*setting) {
		for _, s := range list {
			s.section = section
		}
		all = append(all, list...)
	}
	in(sectionServing,
		text("listen", "<host:port>", "Address to serve HTTP on; port 0 picks a free one.",
			func(o *app.Options) *string { return &o.Listen }),
		text("base-path", "<path>", "Path under which a proxy shows the service, for example /coordination.",
			func(o *app.Options) *string { return &o.BasePath }),
		networks("trusted-proxies", "Networks of proxies whose X-Forwarded headers are believed.",
			func(o *app.Options) *[]netip.Prefix { return &o.TrustedProxies }),
		text("advertise-url", "<url>",
			"Where people find this replica, as the page's list of replicas shows it; the address it listens on unless set.",
			func(o *app.Options) *string { return &o.AdvertiseURL }),
		text("replica-url", "<url>",
			"Where the other replicas reach this one, http://10.0.0.7:8080 for example; the address it listens on unless set.",
			func(o *app.Options) *string { return &o.ReplicaURL }),
		text("tls-cert-file", "<file>",
			"PEM certificate to serve HTTPS with, and what vouches for it; read again when it changes. Unset: HTTP.",
			func(o *app.Options) *string { return &o.TLS.CertFile }),
		text("tls-key-file", "<file>", "PEM key of that certificate.",
			func(o *app.Options) *string { return &o.TLS.KeyFile }),
		text("tls-ca-file", "<file>",
			"PEM certificates that other replicas' are checked against, where they serve with another; the system's unless set.",
			func(o *app.Options) *string { return &o.TLS.CAFile }),
		duration("leader-wait",
			"How long a request waits while no replica leads, before it is answered with 503; keep it below your clients' timeouts.",
			func(o *app.Options) *time.Duration { return &o.LeaderWait }),
		toggle("read-only", "Hide the dashboard's actions and refuse them; the API goes on taking requests.",
			func(o *app.Options) *bool { return &o.ReadOnly }),
		text("auth-file", "<file>",
			"Tokens of the callers, from `coordsvc token new`; read again when it changes. Unset: no authentication.",
			func(o *app.Options) *string { return &o.AuthFile }),
		toggle("insecure-no-auth",
			"Allow --listen on an address other machines reach, without authentication.",
			func(o *app.Options) *bool { return &o.InsecureNoAuth }),
	)
	in(sectionIdentity,
		text("identity", "<name>", "This replica's stable, unique name; the host's name unless set.",
			func(o *app.Options) *string { return &o.Identity }),
		text("cluster", "<name>", "Name that replicas which belong together share.",
			func(o *app.Options) *string { return &o.Cluster }),
		text("data-dir", "<directory>",
			"Where the embedded store keeps its file; made when absent, used by one process at a time.",
			func(o *app.Options) *string { return &o.DataDir }),
	)
	in(sectionLiveness,
		duration("heartbeat-timeout",
			"Silence after which a peer is stale. Workers send three heartbeats in that time.",
			func(o *app.Options) *time.Duration { return &o.HeartbeatTimeout }),
		durationOrOff("disconnect-timeout",
			"How long a peer has to come back after the connection of its held heartbeat broke.",
			func(o *app.Options) *time.Duration { return &o.DisconnectTimeout }),
		durationOrOff("stuck-after",
			"Work in flight without progress, by the peer's own count, for which it is called stuck. Also the time until a subscription is stalled.",
			func(o *app.Options) *time.Duration { return &o.StuckAfter }),
		duration("peer-retention", "How long a stale or terminated peer without open orphans is remembered.",
			func(o *app.Options) *time.Duration { return &o.PeerRetention }),
		duration("max-drain", "The longest drain window a shutdown notification may ask for.",
			func(o *app.Options) *time.Duration { return &o.MaxDrain }),
		duration("directive-ttl",
			"How long a peer is asked to drain, in its heartbeats' answers, before the request expires.",
			func(o *app.Options) *time.Duration { return &o.DirectiveTTL }),
	)
	in(sectionLimits, limitSettings()...)
	in(sectionEvents, eventSettings()...)
	in(sectionLogs,
		&setting{
			name: "log-level", kind: "<level>",
			usage: "Least level that is logged: debug, info, warn or error. SIGUSR1 switches to debug and back.",
			set:   setLogLevel, get: func(o *app.Options) string { return strings.ToLower(o.LogLevel.String()) },
		},
		text("log-format", "<format>", "text or json; the log goes to standard error.",
			func(o *app.Options) *string { return &o.LogFormat }),
	)
	in(sectionPostgres, postgresSettings()...)
	in(sectionConsul, consulSettings()...)
	in(sectionRabbitMQ, amqpSettings()...)
	return all
}

func amqpSettings() []*setting {
	return []*setting{
		secretURL("amqp-url", "RabbitMQ to exchange messages through; unset: inside the process.",
			func(o *app.Options) *string { return &o.AMQP.URL }),
		text("amqp-exchange", "<name>", "Topic exchange that carries the messages.",
			func(o *app.Options) *string { return &o.AMQP.Exchange }),
		{
			name: "amqp-bind", kind: "<bindings>",
			usage: "Further exchanges to listen to, each with the group that its messages belong to: events=orders, comma-separated.",
			set:   setBindings, get: bindings,
		},
		toggle("amqp-publish-heartbeats",
			"Publish the heartbeats that come in over HTTP, too, for others who listen on the exchange.",
			func(o *app.Options) *bool { return &o.AMQP.PublishHeartbeats }),
		text("amqp-ca-file", "<file>", "PEM certificates that RabbitMQ's is checked against.",
			func(o *app.Options) *string { return &o.AMQP.CAFile }),
		text("amqp-cert-file", "<file>", "PEM certificate to show to RabbitMQ.",
			func(o *app.Options) *string { return &o.AMQP.CertFile }),
		text("amqp-key-file", "<file>", "PEM key of that certificate.",
			func(o *app.Options) *string { return &o.AMQP.KeyFile }),
	}
}

func setBindings(o *app.Options, s string) error {
	o.AMQP.Bindings = nil
	for part := range strings.SplitSeq(s, ",") {
		if part = strings.TrimSpace(part); part == "" {
			continue
		}
		b, err := amqpbus.ParseBinding(part)
		if err != nil {
			return err
		}
		o.AMQP.Bindings = append(o.AMQP.Bindings, b)
	}
	return nil
}

func bindings(o *app.Options) string {
	parts := make([]string, len(o.AMQP.Bindings))
	for i, b := range o.AMQP.Bindings {
		parts[i] = b.String()
	}
	return strings.Join(parts, ",")
}

func postgresSettings() []*setting {
	url := text("postgres-url", "<url>",
		"Database that elects the leader and stores the data, such as postgres://user:password@host/database.",
		func(o *app.Options) *string { return &o.Postgres.URL })
	url.redact = func(s string) string {
		shown, _ := postgres.Describe(s)
		return cmp.Or(shown, "(redacted)")
	}
	return []*setting{
		url,
		text("postgres-url-file", "<file>", "File that holds that URL. New connections use its current user and password.",
			func(o *app.Options) *string { return &o.Postgres.URLFile }),
		text("postgres-schema", "<name>", "Schema of the tables. Clusters can share it.",
			func(o *app.Options) *string { return &o.Postgres.Schema }),
		duration("postgres-lease", "How long followers wait for the leader's renewal before one takes over.",
			func(o *app.Options) *time.Duration { return &o.Postgres.Lease }),
	}
}

func consulSettings() []*setting {
	return []*setting{
		secretURL("consul-addr",
			"Consul agent that elects the leader and stores the data, instead of PostgreSQL or the embedded store.",
			func(o *app.Options) *string { return &o.Consul.Addr }),
		text("consul-token-file", "<file>", "File that holds the ACL token.",
			func(o *app.Options) *string { return &o.Consul.TokenFile }),
		text("consul-ca-file", "<file>", "PEM certificates that Consul's is checked against.",
			func(o *app.Options) *string { return &o.Consul.CAFile }),
		text("consul-cert-file", "<file>", "PEM certificate to show to Consul.",
			func(o *app.Options) *string { return &o.Consul.CertFile }),
		text("consul-key-file", "<file>", "PEM key of that certificate.",
			func(o *app.Options) *string { return &o.Consul.KeyFile }),
		duration("consul-session-ttl",
			"Lifetime of the leader's session without renewal; Consul takes up to twice as long.",
			func(o *app.Options) *time.Duration { return &o.Consul.SessionTTL }),
		duration("consul-renew-interval", "How often a leader renews its session.",
			func(o *app.Options) *time.Duration { return &o.Consul.RenewInterval }),
		duration("consul-trust-window", "How long a leader that Consul does not answer goes on.",
			func(o *app.Options) *time.Duration { return &o.Consul.TrustWindow }),
		duration("consul-lock-delay", "How long no replica may lead after a session that did not end by a release.",
			func(o *app.Options) *time.Duration { return &o.Consul.LockDelay }),
		text("consul-check-listen", "<host:port>",
			"Where to answer the agent's check, by which a killed leader is replaced within seconds; empty turns it off.",
			func(o *app.Options) *string { return &o.Consul.CheckListen }),
		text("consul-check-address", "<host:port>", "Address by which the agent reaches it, where that is another.",
			func(o *app.Options) *string { return &o.Consul.CheckAddress }),
	}
}

func limitSettings() []*setting {
	return []*setting{
		size("max-body", "Largest request body.", func(o *app.Options) *int64 { return &o.Limits.Body }),
		size("max-batch-body", "Largest body of a heartbeat batch.",
			func(o *app.Options) *int64 { return &o.Limits.BatchBody }),
		count("max-subscriptions", "Subscriptions one peer may report. Their names may have 56 KiB together.",
			func(o *app.Options) *int { return &o.Limits.Subscriptions }),
		count("max-labels", "Labels one peer may carry.", func(o *app.Options) *int { return &o.Limits.Labels }),
		size("max-metadata", "Largest metadata object of a shutdown notification.",
			func(o *app.Options) *int64 { return &o.Limits.Metadata }),
		count("max-peers", "Peers in all groups together.", func(o *app.Options) *int { return &o.Limits.Peers }),
		count("max-peers-per-group", "Peers in one group; 0: half of max-peers, so that no group keeps the others out.",
			func(o *app.Options) *int { return &o.Limits.PeersPerGroup }),
		count("max-sse-clients", "Event streams open at a time.",
			func(o *app.Options) *int { return &o.Limits.SSEClients }),
		count("max-long-polls", "Requests that wait for a change at a time.",
			func(o *app.Options) *int { return &o.Limits.LongPolls }),
		count("max-elections", "Names of elections, which are kept for ever. Beyond it, a group may still reach 1% of it.",
			func(o *app.Options) *int { return &o.Limits.Elections }),
	}
}

func eventSettings() []*setting {
	return []*setting{
		count("journal-size", "Events kept for reading and resuming.",
			func(o *app.Options) *int { return &o.JournalSize }),
		typed("webhook-retry-schedule", "<durations>",
			"Waits between the attempts of a delivery, comma-separated; after the last one it is given up.",
			func(o *app.Options) *[]time.Duration { return &o.Webhooks.RetrySchedule },
			webhook.ParseRetrySchedule, commaSeparated(app.ShortDuration)),
		duration("webhook-timeout", "How long a receiver may take to answer.",
			func(o *app.Options) *time.Duration { return &o.Webhooks.Timeout }),
		count("webhook-queue-limit", "Deliveries that may wait for one endpoint.",
			func(o *app.Options) *int { return &o.Webhooks.QueueLimit }),
		networks("webhook-allow-networks",
			"Networks webhooks may call although they are link-local, multicast, a metadata service or denied.",
			func(o *app.Options) *[]netip.Prefix { return &o.Webhooks.AllowNetworks }),
		networks("webhook-deny-networks",
			"Networks webhooks may not call, besides link-local, multicast, unspecified and metadata addresses.",
			func(o *app.Options) *[]netip.Prefix { return &o.Webhooks.DenyNetworks }),
		{
			name: "webhook-proxy", kind: "<url>",
			usage: "Proxy for all webhook calls; the environment's proxy settings are never used.",
			set:   setWebhookProxy, get: webhookProxy, redact: redactURL,
		},
	}
}
