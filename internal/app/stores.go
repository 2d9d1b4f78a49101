package app

import (
	"cmp"
	"context"
	"log/slog"
	"net"
	"slices"
	"strings"

	"github.com/coordsvc/coordsvc/internal/ledger/etcd"
	"github.com/coordsvc/coordsvc/internal/ledger/kv"
	"github.com/coordsvc/coordsvc/internal/ledger/redis"
	"github.com/coordsvc/coordsvc/internal/ledger/zookeeper"
)

// The names of the supported stores.
const (
	StoreEmbedded   = "embedded"
	StorePostgres   = "postgres"
	StoreConsul     = "consul"
	StoreKubernetes = "kubernetes"
	StoreEtcd       = "etcd"
	StoreZooKeeper  = "zookeeper"
	StoreRedis      = "redis"
	// storeUnknown is the kind of a URL that cannot be read.
	storeUnknown = "unknown"
)

// storeSchemes lists the usual URL schemes, for error messages. storeKinds also has their alternative spellings.
const storeSchemes = "postgres://, etcd://, zk:// or redis://, or with etcds://, zks:// or rediss:// for TLS"

// storeKind describes one supported store, and how to open it.
type storeKind struct {
	name string
	// schemes are patterns for the scheme of --store-url.
	schemes string
	// settings returns the store-specific settings that select the store without --store-url. needs names them for
	// error messages.
	settings func(*Options) []*string
	needs    string
	// lease names the settings to raise if the store is too slow for the leader's lease.
	lease string
	// Either open or newKV is set.
	open  func(*engines, context.Context, *Options, net.Addr, *slog.Logger) error
	newKV func(kv.Options) (kv.Engine, error)
}

func storeKinds() []storeKind {
	return []storeKind{
		{name: StoreEmbedded, open: (*engines).openEmbedded},
		{
			name: StoreConsul, open: (*engines).openConsul, needs: "consul-addr",
			lease:    "--consul-renew-interval, --consul-trust-window and --consul-lock-delay",
			settings: func(o *Options) []*string { return []*string{&o.Consul.Addr} },
		},
		{
			name: StorePostgres, schemes: "postgres postgresql postgres+* postgresql+*",
			open: (*engines).openPostgres, needs: "postgres-url or postgres-url-file", lease: "--postgres-lease",
			settings: func(o *Options) []*string { return []*string{&o.Postgres.URL, &o.Postgres.URLFile} },
		},
		{
			name: StoreKubernetes, open: (*engines).openKubernetes, needs: "kubernetes-namespace",
			lease:    "--kubernetes-lease",
			settings: func(o *Options) []*string { return []*string{&o.Kubernetes.Namespace} },
		},
		{name: StoreEtcd, schemes: "etcd etcds", newKV: etcd.New, lease: "--store-lease"},
		{name: StoreZooKeeper, schemes: "zk zks", newKV: zookeeper.New, lease: "--store-lease"},
		{
			name: StoreRedis, schemes: "redis rediss valkey valkeys redis+* rediss+* valkey+* valkeys+*",
			newKV: redis.New, lease: "--store-lease",
		},
	}
}

// StoreNames returns the stores' names as a phrase, for help and error messages.
func StoreNames() string {
	all := storeKinds()
	names := make([]string, len(all))
	for i := range all {
		names[i] = all[i].name
	}
	last := len(names) - 1
	return strings.Join(names[:last], ", ") + " or " + names[last]
}

// findStore returns the first storeKind that matches, or the zero value.
func findStore(matches func(storeKind) bool) storeKind {
	all := storeKinds()
	if i := slices.IndexFunc(all, matches); i >= 0 {
		return all[i]
	}
	return storeKind{}
}

func storeNamed(name string) storeKind {
	return findStore(func(k storeKind) bool { return k.name == name })
}

func (o *StoreOptions) kind() string {
	text, _ := o.url()
	scheme, _, _ := strings.Cut(strings.ToLower(text), "://")
	if engine, _, hasMode := strings.Cut(scheme, "+"); hasMode {
		scheme = engine + "+*"
	}
	found := findStore(func(k storeKind) bool { return slices.Contains(strings.Fields(k.schemes), scheme) })
	return cmp.Or(found.name, storeUnknown)
}

// store returns the name of the store that the settings select.
func (o *Options) store() string {
	if o.Store.isSet() {
		return o.Store.kind()
	}
	isSet := func(setting *string) bool { return *setting != "" }
	found := findStore(func(k storeKind) bool { return k.settings != nil && slices.ContainsFunc(k.settings(o), isSet) })
	return cmp.Or(found.name, StoreEmbedded)
}

// withOnlyStore returns a copy of the options without the settings that would select another store.
func (o *Options) withOnlyStore(store string) Options {
	kept := *o
	kept.Consul.CheckListen = ""
	if store != o.Store.kind() {
		kept.Store.URL = ""
		kept.Store.URLFile = ""
	}
	for _, k := range storeKinds() {
		if k.name != store && k.settings != nil {
			for _, setting := range k.settings(&kept) {
				*setting = ""
			}
		}
	}
	return kept
}

// openStore opens the store and its elector.
func (e *engines) openStore(ctx context.Context, o *Options, listen net.Addr, log *slog.Logger) error {
	if open := storeNamed(o.store()).open; open != nil {
		return open(e, ctx, o, listen, log)
	}
	return e.openKV(ctx, o, listen, log)
}
