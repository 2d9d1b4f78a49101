package app

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"strings"
	"time"

	"github.com/coordsvc/coordsvc/internal/ledger/kubernetes"
	"github.com/coordsvc/coordsvc/internal/transport/kube"
)

func (e *engines) openKubernetes(_ context.Context, o *Options, listen net.Addr, log *slog.Logger) error {
	api, err := o.Kubernetes.open()
	if err != nil {
		return fmt.Errorf("open the store: %w", err)
	}
	store := kubernetes.New(kubernetes.Options{
		API: api, Namespace: o.Kubernetes.Namespace, Cluster: o.Cluster, Lease: o.Kubernetes.Lease,
		Logger: log.With("component", "store"),
	})
	e.ledger = store
	e.storeKind = StoreKubernetes
	e.closeStore = store.Close
	e.replicaURL = o.replicaURLFunc(listen, api.LocalIP)
	e.elector = store.Elector(e.electorOptions(o, log))
	return nil
}

func (o *KubernetesOptions) open() (*kube.Client, error) {
	return kube.Open(bracketed(o.URL), o.AccountDir, kube.SilenceLimit)
}

// get makes one GET request to the API server with a temporary client.
func (o *KubernetesOptions) get(ctx context.Context, path string, into any) error {
	api, err := o.open()
	if err != nil {
		return err
	}
	return errors.Join(api.Do(ctx, http.MethodGet, path, nil, into), api.Close())
}

func (v *validator) kubernetes(all *Options) {
	o := &all.Kubernetes
	v.link("kubernetes-url", bracketed(o.URL), "https://kubernetes.default.svc")
	v.between("kubernetes-lease", o.Lease, time.Second, time.Minute)
	if o.Lease%time.Second != 0 {
		v.addError("kubernetes-lease", "%s is not a whole number of seconds", o.Lease)
	}
	if o.URL == "" {
		v.addError("kubernetes-url", "must name the API server")
	}
	if o.Audience == "" {
		v.addError("kubernetes-audience", "must name the audience of the workers' tokens")
	}
	namespace, name, _ := strings.Cut(o.AdminSecret, "/")
	isName := kubernetes.ValidNamespace(namespace) && kubernetes.ValidCluster(name)
	if o.AdminSecret != "" && (!isName || all.AuthFile == "") {
		v.addError("kubernetes-admin-secret", "must be NAMESPACE/NAME of a Secret, and needs auth-file")
	}
	switch {
	case o.Namespace == "":
	case all.store() != StoreKubernetes:
		v.addError("kubernetes-namespace",
			"contradicts the settings of %s: a cluster has one store. `coordsvc store copy` moves it", all.store())
	case !kubernetes.ValidNamespace(o.Namespace):
		v.addError("kubernetes-namespace", "%q is not a namespace; use lower-case letters, digits and -", o.Namespace)
	case !kubernetes.ValidCluster(all.Cluster):
		v.addError("cluster", "%q cannot be a part of a Secret's name; use up to 200 lower-case letters, digits, - and .",
			all.Cluster)
	}
}
