package app

import (
	"context"
	"fmt"
	"log/slog"
	"net"
	"net/url"
	"strings"
	"time"

	"go.opentelemetry.io/otel/trace"

	"github.com/coordsvc/coordsvc/internal/bus"
	"github.com/coordsvc/coordsvc/internal/cluster"
	"github.com/coordsvc/coordsvc/internal/consulelector"
	"github.com/coordsvc/coordsvc/internal/elector"
	"github.com/coordsvc/coordsvc/internal/ledger"
	"github.com/coordsvc/coordsvc/internal/ledger/consul"
	"github.com/coordsvc/coordsvc/internal/ledger/file"
	"github.com/coordsvc/coordsvc/internal/ports"
	"github.com/coordsvc/coordsvc/internal/state/seal"
)

// engines has the store, the elector and the bus that this replica runs on.
type engines struct {
	ledger  ledger.Store
	elector ports.Elector
	bus     ports.Bus
	// broker is the bus if one is configured, else nil.
	broker bus.Adapter
	// tracer is nil while tracing is off.
	tracer trace.Tracer

	// keys returns the encryption keys. It is nil during a store copy, which decrypts nothing.
	keys func() seal.Keys
	// admitSender authorises the senders of bus messages. It is nil if senders are not checked.
	admitSender bus.Admit
	// storeKind names the store.
	storeKind string
	// replicaURL returns where the other replicas reach this one. It is nil for the embedded store.
	replicaURL func(context.Context) string
	// takeEpoch loads the ledger when this replica is elected. It must be set before the elector runs.
	takeEpoch ports.EpochSource
	// closeStore is called last, and may be nil.
	closeStore func() error
}

// open opens the store, the elector and the bus that the settings select.
func (e *engines) open(ctx context.Context, o *Options, listen net.Addr, log *slog.Logger) error {
	if err := e.openStore(ctx, o, listen, log); err != nil {
		return err
	}
	e.bus = ports.NoBus{Since: time.Now()}
	if o.Bus.URL == "" && o.Bus.URLFile == "" {
		return nil
	}
	broker, err := newBus(o, e.tracer, e.admitSender, log)
	if err != nil {
		return fmt.Errorf("build the bus: %w", err)
	}
	e.bus = broker
	e.broker = broker
	return nil
}

// epoch calls takeEpoch. The indirection is needed because the coordinator is built after the elector.
func (e *engines) epoch(ctx context.Context, session string) (uint64, error) {
	return e.takeEpoch(ctx, session)
}

func (e *engines) electorOptions(o *Options, log *slog.Logger) elector.Options {
	return elector.Options{
		Identity: o.Identity, Installation: o.Installation, Epoch: e.epoch, Keys: e.keys, Logger: log,
		URL: e.replicaURL,
	}
}

func (e *engines) openEmbedded(ctx context.Context, o *Options, listen net.Addr, log *slog.Logger) error {
	store, err := file.Open(ctx, file.Options{Dir: o.DataDir})
	if err != nil {
		return fmt.Errorf("open the store: %w", err)
	}
	e.elector = cluster.NewStandalone(o.Identity, o.scheme()+"://"+dialableAddress(listen), e.epoch, log)
	e.ledger = store
	e.storeKind = "bbolt"
	e.closeStore = store.Close
	return nil
}

func (e *engines) openConsul(_ context.Context, o *Options, listen net.Addr, log *slog.Logger) error {
	local := &localAddress{}
	transport := newConsulTransport(local)
	client, config, err := newConsulClient(o, transport)
	if err != nil {
		return fmt.Errorf("build the Consul client: %w", err)
	}
	if strings.ContainsFunc(o.Cluster, needsEscape) || strings.Contains(o.Cluster, "..") {
		log.Warn("Consul 1.21.5 and later may refuse this cluster name: use only letters, digits, - and _",
			"cluster", o.Cluster)
	}
	root := "coordsvc/" + url.PathEscape(o.Cluster) + "/"
	store, err := consul.New(consul.Options{
		Client: client, Prefix: root + "store/", LeaderKey: root + "leader", Namespace: config.Namespace,
		Partition: config.Partition,
	})
	if err != nil {
		return fmt.Errorf("build the store: %w", err)
	}
	e.replicaURL = func(ctx context.Context) string {
		if o.ReplicaURL != "" {
			return bracketed(o.ReplicaURL)
		}
		return replicaURL(ctx, o.scheme(), listen, local, client, log)
	}
	e.elector, err = consulelector.New(consulelector.Options{
		Client: client, Key: root + "leader", Identity: o.Identity, Epoch: e.epoch, Keys: e.keys,
		URL: e.replicaURL, Installation: o.Installation,
		SessionTTL: o.Consul.SessionTTL, RenewEvery: o.Consul.RenewInterval, TrustWindow: o.Consul.TrustWindow,
		LockDelay: o.Consul.LockDelay, CheckListen: o.Consul.CheckListen,
		CheckAddress: bracketed(o.Consul.CheckAddress), Logger: log,
	})
	if err != nil {
		return fmt.Errorf("build the elector: %w", err)
	}
	e.ledger = store
	e.storeKind = "consul"
	e.closeStore = func() error {
		transport.CloseIdleConnections()
		return nil
	}
	return nil
}
