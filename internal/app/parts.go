package app

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"sync"
	"time"

	"github.com/prometheus/procfs"

	"github.com/coordsvc/coordsvc"
	"github.com/coordsvc/coordsvc/internal/api"
	"github.com/coordsvc/coordsvc/internal/api/contract"
	"github.com/coordsvc/coordsvc/internal/app/memory"
	"github.com/coordsvc/coordsvc/internal/auth"
	"github.com/coordsvc/coordsvc/internal/auth/issuers"
	"github.com/coordsvc/coordsvc/internal/auth/ratelimit"
	"github.com/coordsvc/coordsvc/internal/cluster"
	"github.com/coordsvc/coordsvc/internal/coordinator"
	"github.com/coordsvc/coordsvc/internal/ledger/keyfile"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/rules"
	"github.com/coordsvc/coordsvc/internal/state"
	"github.com/coordsvc/coordsvc/internal/telemetry"
	"github.com/coordsvc/coordsvc/internal/transport/certs"
	"github.com/coordsvc/coordsvc/internal/web"
	"github.com/coordsvc/coordsvc/internal/webhook"
)

// parts has the components of a service that is built, but not running yet.
type parts struct {
	contract    *contract.Contract
	options     Options
	log         *slog.Logger
	metrics     *telemetry.Metrics
	export      *telemetry.Export
	memory      *memory.Budget
	keyFile     *keyfile.File
	mounts      mounts
	counted     dropCounts
	coordinator *coordinator.Coordinator
	webhooks    *webhook.Webhooks
	replica     *cluster.Replica
	api         *api.API

	*engines
	access
}

// access has the components for TLS and authentication.
type access struct {
	// certificate is nil where HTTP is served without TLS.
	certificate *certs.Pair
	// dialTLS connects to other replicas, where certificate is set.
	dialTLS certs.Dial
	// tokens and gate are nil without authentication.
	tokens *issuers.Source
	gate   *auth.Gate
	// publicURL is the value of --dashboard-url, or "" if it was not given.
	publicURL string
}

// readContract parses openapi.yaml once per process, because that is slow, and worker-check starts a service for each
// of its scenarios.
//
//nolint:gochecknoglobals // it never changes
var readContract = sync.OnceValues(func() (*contract.Contract, error) { return contract.Read(coordsvc.OpenAPI) })

// build creates the components in the order of their dependencies. After an error, it closes those that it has opened.
func build(ctx context.Context, o Options, listen net.Addr, log *slog.Logger) (_ *parts, err error) {
	p := &parts{options: o}
	p.options.Installation = cmp.Or(o.Installation, installationOnKubernetes(&p.options))
	if p.contract, err = readContract(); err != nil {
		return nil, err
	}
	p.metrics, err = telemetry.NewMetrics(telemetry.Options{
		Scheme:  o.scheme(),
		Version: o.Build.Version, Revision: o.Build.Revision, GoVersion: o.Build.GoVersion,
		DropReasons: dropReasons(), RefusalReasons: auth.RefusalReasons(),
		AttemptOutcomes: webhook.Outcomes(), Logger: log,
	})
	if err != nil {
		return nil, err
	}
	defer func() {
		if err != nil {
			err = errors.Join(err, p.close(log))
		}
	}()
	p.export, err = telemetry.NewExport(ctx, telemetry.ExportOptions{
		Version: o.Build.Version, Identity: o.Identity, Getenv: o.Getenv, Logger: log, Metrics: p.metrics,
	})
	if err != nil {
		return nil, err
	}
	log = p.export.Logger(log)
	p.log = log
	p.memory = memory.New(ctx, memory.Options{Limit: o.Limits.Memory, Getenv: o.Getenv, Logger: log})
	for _, step := range []func(context.Context) error{p.buildAccess, p.buildTLS, p.buildKeys} {
		if err := step(ctx); err != nil {
			return nil, err
		}
	}
	p.mounts = findMounts(&p.options, procfs.GetMounts, p.log)
	p.engines = &engines{tracer: p.export.Tracer(), keys: p.keyFile.Keys}
	if o.AMQPRequireUserID {
		p.admitSender = p.tokens.AuthorizeBrokerUser
	}
	if err := p.open(ctx, &p.options, listen, p.log); err != nil {
		return nil, err
	}
	advertised := cmp.Or(o.AdvertiseURL, o.scheme()+"://"+dialableAddress(listen)+o.BasePath+"/")
	p.publicURL = o.DashboardURL
	p.options.DashboardURL = cmp.Or(o.DashboardURL, advertised)
	p.buildCoordinator()
	p.replica = cluster.New(cluster.Options{
		Elector: p.elector, Coordinator: p.coordinator, Contract: p.contract, BasePath: o.BasePath,
		Clustered: p.clustered(), ReadOnly: o.ReadOnly, Wait: o.LeaderWait, DialTLS: p.dialTLS, URL: p.replicaURL,
		Logger: log.With("component", "standby"), Tracer: p.export.Tracer(), OnForwarded: p.metrics.Forwarded,
		OnRejected: func() { p.metrics.Dropped(dropConnection, 1) }, Causes: p.causesOfOutage,
		Self: cluster.Status{
			Identity: o.Identity, Run: rand.Text(), Version: o.Build.Version, StartedAt: time.Now().UTC(),
			URL: advertised,
		},
	})
	if err := p.buildHTTP(); err != nil {
		return nil, err
	}
	p.replica.Handler = p.api
	p.metrics.ReadState(p.gauges)
	return p, nil
}

// close releases files and background work. It is the last step of a stop.
func (p *parts) close(log *slog.Logger) (fault error) {
	if p.engines != nil && p.closeStore != nil {
		if err := p.closeStore(); err != nil {
			fault = fmt.Errorf("close the store: %w", err)
		}
	}
	ctx, cancel := context.WithTimeout(context.Background(), telemetryLimit)
	defer cancel()
	if err := p.export.Shutdown(ctx); err != nil { // Shutdown exports the metrics one last time
		log.Warn("the last telemetry was not sent", "error", err)
	}
	if err := p.metrics.Close(context.WithoutCancel(ctx)); err != nil {
		log.Error("closing the metrics failed", "error", err)
	}
	return fault
}

// buildTLS reads the certificate. An invalid one keeps the service from starting.
func (p *parts) buildTLS(context.Context) (err error) {
	o := &p.options.TLS
	if o.CertFile == "" {
		return nil
	}
	roots, err := certs.OpenAuthorities(o.CAFile)
	if err != nil {
		return fmt.Errorf("tls-ca-file: %w", err)
	}
	if p.certificate, err = certs.Open(o.CertFile, o.KeyFile, p.log.With("component", "http")); err != nil {
		return err
	}
	p.dialTLS = p.certificate.ReplicaDialer(roots)
	return nil
}

func (p *parts) buildKeys(context.Context) (err error) {
	p.keyFile, err = keyfile.Open(p.options.SecretKeyFile, p.log.With("component", "store"))
	if err != nil {
		return fmt.Errorf("secret-key-file: %w", err)
	}
	return nil
}

// sessionKey returns the secret that signs the dashboard's sessions. It fails on a standby, which may still have the
// secret from an earlier term, but does not know who has logged out since.
func (p *parts) sessionKey(ctx context.Context) ([]byte, error) {
	if !p.replica.Active() {
		return nil, model.ErrNotLeading
	}
	return p.coordinator.SharedSecret(ctx, state.SessionKey)
}

// buildAccess reads the token file. An invalid one keeps the service from starting.
func (p *parts) buildAccess(ctx context.Context) error {
	if p.options.AuthFile == "" {
		return nil
	}
	log := p.log.With("component", "auth")
	admin, err := adminToken(ctx, &p.options, log)
	if err != nil {
		return fmt.Errorf("kubernetes-admin-secret: %w", err)
	}
	file, err := auth.Open(auth.Options{Path: p.options.AuthFile, Admin: admin, Logger: log})
	if err != nil {
		return err
	}
	if _, err := p.options.OIDC.ClientSecret(); err != nil {
		return fmt.Errorf("oidc-client-secret-file: %w", err)
	}
	kubernetes := &p.options.Kubernetes
	p.tokens = issuers.New(issuers.Options{
		File: file, Audience: kubernetes.Audience, Get: kubernetes.get, Provider: p.options.OIDC, Store: p, Logger: log,
	})
	return nil
}

func (p *parts) buildCoordinator() {
	config := coreConfig(&p.options)
	config.DirectiveTTL = p.options.DirectiveTTL
	config.Memory = p.memory.Use
	c := coordinator.Options{
		Store: p.ledger, StoreKind: p.storeKind, Keys: p.keys, Elector: p.elector, Bus: p.bus,
		LeaseSettings: storeNamed(p.options.store()).lease,
		Origin:        p.options.Origin(), PublishHeartbeats: p.options.Bus.PublishHeartbeats,
		Rules:  rules.Rules{Config: config, Sending: p.webhookOptions().NotifySettings()},
		Limits: messageLimits(&p.options), JournalSize: p.options.JournalSize, AuditSize: p.options.AuditSize,
		AutoAssign: autoAssign(&p.options),
		Parts:      p.health, Logger: p.log.With("component", "service"), Metrics: p.metrics,
		Tracer: p.export.Tracer(), Actor: operator,
	}
	if p.clustered() {
		c.Replicas = func() []model.ReplicaView { return p.replica.Views() }
	}
	if p.tokens != nil {
		c.TokenFile = auditedFile{p.tokens.File}
	}
	p.coordinator = coordinator.New(c)
	p.takeEpoch = p.coordinator.Begin
	p.webhooks = webhook.New(p.coordinator, p.webhookOptions())
}

// operator returns the caller's name, to be recorded in events. It returns "" for a worker, whose events already name
// it.
func operator(ctx context.Context) string {
	if p := auth.From(ctx); p.Scope != auth.Worker {
		return p.Name
	}
	return ""
}

// clustered reports whether other replicas may share the store, which is never so for the embedded one.
func (p *parts) clustered() bool { return p.options.store() != StoreEmbedded }

// defaultAutoAssignAfter is how long peers may claim an orphan before it is assigned.
const defaultAutoAssignAfter = 30 * time.Second

// autoAssign returns the settings of the groups that have turned auto-assignment on.
func autoAssign(o *Options) map[string]coordinator.AutoAssign {
	groups := map[string]coordinator.AutoAssign{}
	for name, g := range o.Groups {
		if g.AutoAssign != "" && g.AutoAssign != "off" {
			groups[name] = coordinator.AutoAssign{
				Strategy: model.Strategy(g.AutoAssign), Delay: cmp.Or(g.AutoAssignAfter, defaultAutoAssignAfter),
			}
		}
	}
	return groups
}

func coreConfig(o *Options) model.Config {
	c := model.DefaultConfig()
	c.Default = o.DefaultSettings()
	c.PeerRetention = o.PeerRetention
	c.MaxPeers = o.Limits.Peers
	c.MaxPeersPerGroup = cmp.Or(o.Limits.PeersPerGroup, max(1, o.Limits.Peers/2))
	c.MaxElections = o.Limits.Elections
	c.Quotas = quotas(o)
	c.Groups = make(map[string]model.Overrides, len(o.Groups))
	for name, g := range o.Groups {
		c.Groups[name] = g.Overrides
	}
	return c
}

func quotas(o *Options) model.Quotas {
	all := model.Quotas{}
	for group, g := range o.Groups {
		for resource, limit := range g.Quotas {
			all[model.UsageKey{Group: group, Resource: resource}] = limit
		}
	}
	return all
}

func messageLimits(o *Options) model.Limits {
	l := model.DefaultLimits()
	l.Subscriptions = o.Limits.Subscriptions
	l.Labels = o.Limits.Labels
	l.MetadataBytes = int(o.Limits.Metadata)
	l.MaxDrain = o.MaxDrain
	return l
}

func (p *parts) webhookOptions() webhook.Options {
	w := p.options.Webhooks
	return webhook.Options{
		Elector: p.elector, Logger: p.log, Metrics: p.metrics, Tracer: p.export.Tracer(),
		RetrySchedule: w.RetrySchedule, Timeout: w.Timeout, QueueLimit: w.QueueLimit, StopGrace: webhookGrace,
		AllowNetworks: w.AllowNetworks, DenyNetworks: w.DenyNetworks, Proxy: w.Proxy, Quotas: quotas(&p.options),
		UserAgent: "coordsvc/" + p.options.Build.Version, DashboardURL: p.options.DashboardURL, NoProxy: w.NoProxy,
	}
}

func (p *parts) buildHTTP() error {
	var access api.Access
	var door web.Login
	if p.tokens != nil {
		gate, err := auth.NewGate(auth.GateOptions{Tokens: p.tokens, Logouts: p.coordinator, Key: p.sessionKey})
		if err != nil {
			return err
		}
		access = gate
		door = gate
		p.gate = gate
	}
	var signOn web.SignOn
	if p.options.OIDC.Issuer != "" {
		signOn = p.tokens
	}
	config := coreConfig(&p.options)
	limiter := ratelimit.New(ratelimit.Options{
		PerSecond: p.options.Limits.Rate, HeartbeatTimeout: config.ShortestTimeout(),
		Logger: p.log.With("component", "http"),
	})
	pages, err := web.New(web.Options{
		Login: door, SignOn: signOn, PublicURL: p.publicURL, Limiter: limiter, OnRejected: p.metrics.Refusals.Inc,
		Reader: p.coordinator.Reader(), Service: p.coordinator, Webhooks: p.webhooks,
		Logger: p.log, BasePath: p.options.BasePath,
		Version: p.options.Build.Version, Revision: p.options.Build.Revision, GoVersion: p.options.Build.GoVersion,
		Settings: p.options.Settings, ReadOnly: p.readOnly, AsOf: p.replica.AsOf, OnAction: p.metrics.Actions,
		DirectiveTTL: p.options.DirectiveTTL, Identity: p.options.Identity, MaxStreams: p.options.Limits.SSEClients,
		Term: p.replica.Term,
	})
	if err != nil {
		return fmt.Errorf("build the pages: %w", err)
	}
	p.api = api.New(api.Options{
		Service: p.coordinator, Webhooks: p.webhooks, Spec: p.contract, Logger: p.log,
		Ready: p.replica.Ready, Term: p.replica.Term, Metrics: p.metricsHandler(), Web: pages,
		Access: access, Limiter: limiter, OnRejected: p.metrics.Refusals.Inc,
		Observe:  p.observe,
		Tracer:   p.export.Tracer(),
		BasePath: p.options.BasePath, DashboardURL: p.publicURL,
		MaxBody: p.options.Limits.Body, MaxBatchBody: p.options.Limits.BatchBody,
		MaxStreams: p.options.Limits.SSEClients, MaxPolls: p.options.Limits.LongPolls,
	})
	return nil
}

// readOnly reports whether the dashboard hides its actions, either because of --read-only or because there is no leader
// to carry them out.
func (p *parts) readOnly(ctx context.Context) bool {
	return p.options.ReadOnly || cluster.ReadOnly(ctx) || !p.replica.AsOf().IsZero()
}
