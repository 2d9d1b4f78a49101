package app

import (
	"context"
	"fmt"
	"log/slog"
	"net"
	"os"
	"strings"
	"time"

	"github.com/coordsvc/coordsvc/internal/ledger/postgres"
)

func (e *engines) openPostgres(ctx context.Context, o *Options, listen net.Addr, log *slog.Logger) error {
	url := o.Postgres.url
	if o.Store.isSet() {
		url = o.Store.postgresURL
	}
	db, err := postgres.Open(ctx, postgres.Options{
		URL: url, Schema: o.Postgres.Schema, Cluster: o.Cluster, Identity: o.Identity,
		Lease: o.Postgres.Lease, Logger: log.With("component", "store"),
	})
	if err != nil {
		return fmt.Errorf("open the store: %w", err)
	}
	e.ledger = db
	e.storeKind = StorePostgres
	e.closeStore = db.Close
	e.replicaURL = o.replicaURLFunc(listen, db.LocalIP)
	e.elector = db.Elector(e.electorOptions(o, log))
	return nil
}

func (o *PostgresOptions) url() (string, error) {
	if o.URLFile == "" {
		return o.URL, nil
	}
	text, err := os.ReadFile(o.URLFile)
	return string(text), err
}

func (v *validator) postgres(all *Options) {
	o := &all.Postgres
	v.between("postgres-lease", o.Lease, 500*time.Millisecond, time.Minute)
	if !validName(o.Schema) || len(o.Schema) > 63 || strings.HasPrefix(o.Schema, "pg_") {
		v.addError("postgres-schema", "must be 1 to 63 bytes without control characters, and not begin with pg_")
	}
	setting := "postgres-url"
	if o.URLFile != "" {
		setting = "postgres-url-file"
	}
	url, err := o.url()
	if err == nil {
		_, err = postgres.Describe(url)
	}
	switch {
	case o.URL == "" && o.URLFile == "":
	case o.URL != "" && o.URLFile != "":
		v.addError(setting, "contradicts postgres-url: set one of them")
	case all.Consul.Addr != "":
		v.addError(setting, "contradicts consul-addr: a cluster has one store. `coordsvc store copy` moves it")
	case err != nil:
		v.addError(setting, "%v", err)
	}
}
