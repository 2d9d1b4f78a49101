package app

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/url"
	"strings"
	"time"

	"github.com/coordsvc/coordsvc/internal/ledger/kv"
	"github.com/coordsvc/coordsvc/internal/ledger/postgres"
	"github.com/coordsvc/coordsvc/internal/transport/endpoint"
)

// StoreOptions configures a store and elector that is selected by a URL.
type StoreOptions struct {
	// URL is the store's URL, and URLFile a file that holds it instead. The file is reread, so that credentials can be
	// rotated.
	URL, URLFile string
	TLS          endpoint.TLSFiles
	// Lease is how long an unresponsive leader keeps its lock. PostgreSQL has a setting of its own.
	Lease time.Duration
}

func (o *StoreOptions) isSet() bool { return o.URL != "" || o.URLFile != "" }

func (o *StoreOptions) url() (string, error) {
	if o.URLFile == "" {
		return strings.TrimSpace(o.URL), nil
	}
	return readRereadableSecret(o.URLFile)
}

// postgresURL returns the URL with the TLS files added as libpq parameters.
func (o *StoreOptions) postgresURL() (string, error) {
	text, err := o.url()
	add := func(name, value string) {
		separator := "?"
		if strings.Contains(text, "?") {
			separator = "&"
		}
		if value != "" && !strings.Contains(text, name+"=") {
			text += separator + name + "=" + strings.ReplaceAll(url.QueryEscape(value), "+", "%20")
		}
	}
	if o.TLS != (endpoint.TLSFiles{}) {
		add("sslmode", "verify-full")
	}
	add("sslrootcert", o.TLS.CAFile)
	add("sslcert", o.TLS.CertFile)
	add("sslkey", o.TLS.KeyFile)
	return text, err
}

// newKV returns the client for a key-value store, without connecting.
func newKV(o *Options, local *localAddress, log *slog.Logger) (*kv.Store, error) {
	first, err := o.Store.url()
	if err != nil {
		return nil, err
	}
	newEngine := storeNamed(o.Store.kind()).newKV
	if newEngine == nil {
		return nil, errors.New("must begin with " + storeSchemes)
	}
	log = log.With("component", "store")
	options := kv.Options{
		Access: endpoint.Access{
			URL:       first,
			NewestURL: endpoint.ReloadingURL(first, o.Store.url, log),
			TLS:       o.Store.TLS,
		},
		Cluster:    o.Cluster,
		Lease:      o.Store.Lease,
		WrapDialer: local.recordingDialer,
		Logger:     log,
	}
	engine, err := newEngine(options)
	return kv.New(engine, options), err
}

func (e *engines) openKV(ctx context.Context, o *Options, listen net.Addr, log *slog.Logger) error {
	local := &localAddress{}
	store, err := newKV(o, local, log)
	if err == nil {
		err = store.Check(ctx)
	}
	if err != nil {
		return fmt.Errorf("open the store: %w", err)
	}
	e.ledger = store
	e.storeKind = o.store()
	e.closeStore = store.Close
	e.replicaURL = o.replicaURLFunc(listen, local.newest)
	options := e.electorOptions(o, log)
	options.Kind = e.storeKind
	e.elector = store.Elector(options)
	return nil
}

func (v *validator) storeURL(all *Options) {
	o := &all.Store
	v.between("store-lease", o.Lease, 3*time.Second, time.Minute)
	if o.Lease%time.Second != 0 {
		v.addError("store-lease", "%s is not a whole number of seconds", o.Lease)
	}
	if (o.TLS.CertFile == "") != (o.TLS.KeyFile == "") {
		v.addError("store-cert-file", "a client certificate needs both store-cert-file and store-key-file")
	}
	if o.isSet() {
		v.rereadable("store-ca-file", o.TLS.CAFile)
		v.rereadable("store-cert-file", o.TLS.CertFile)
		v.rereadable("store-key-file", o.TLS.KeyFile)
	}
	setting := "store-url"
	if o.URLFile != "" {
		setting = "store-url-file"
	}
	var err error
	switch {
	case !o.isSet():
	case o.URL != "" && o.URLFile != "":
		err = errors.New("contradicts store-url: set one of them")
	case all.Consul.Addr+all.Postgres.URL+all.Postgres.URLFile != "":
		err = errors.New("contradicts consul-addr and postgres-url: a cluster has one store. `coordsvc store copy` moves it")
	case o.kind() == StorePostgres:
		text, _ := o.postgresURL()
		_, err = postgres.Describe(text)
	default:
		_, err = newKV(all, &localAddress{}, slog.New(slog.DiscardHandler))
	}
	if err != nil {
		v.addError(setting, "%v", err)
	}
}
