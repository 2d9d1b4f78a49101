package settings

import (
	"time"

	"github.com/coordsvc/coordsvc/internal/app"
)

func storeSettings() []*setting {
	return []*setting{
		serverURL("store-url", "postgres://, etcd://, zk:// or redis://. Unset: the embedded store.",
			func(o *app.Options) *string { return &o.Store.URL }),
		text("store-url-file", "<file>", "File with that URL. Each new connection rereads its credentials.",
			func(o *app.Options) *string { return &o.Store.URLFile }),
		text("store-ca-file", "<file>", "PEM CAs that verify the store.",
			func(o *app.Options) *string { return &o.Store.TLS.CAFile }),
		text("store-cert-file", "<file>", "PEM client certificate.",
			func(o *app.Options) *string { return &o.Store.TLS.CertFile }),
		text("store-key-file", "<file>", "PEM key of that certificate.",
			func(o *app.Options) *string { return &o.Store.TLS.KeyFile }),
		duration("store-lease", "Leader's lease on etcd, ZooKeeper or Redis. Use the same value on all replicas.",
			func(o *app.Options) *time.Duration { return &o.Store.Lease }),
	}
}
