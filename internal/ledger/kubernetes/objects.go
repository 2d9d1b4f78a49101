package kubernetes

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"net/http"
	"regexp"

	"github.com/coordsvc/coordsvc/internal/ledger"
	"github.com/coordsvc/coordsvc/internal/transport/kube"
)

// maxClusterNameLength leaves room for the prefix and the suffixes in a name of 253 characters.
const maxClusterNameLength = 200

var (
	namespaceForm = regexp.MustCompile(`^[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?$`)
	clusterForm   = regexp.MustCompile(`^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$`)
)

// ValidNamespace reports whether Kubernetes accepts the name.
func ValidNamespace(name string) bool { return namespaceForm.MatchString(name) }

// ValidCluster reports whether the name can be a part of an object's name.
func ValidCluster(name string) bool {
	return len(name) <= maxClusterNameLength && clusterForm.MatchString(name)
}

const (
	// labelCluster is a hash of the cluster's name, which may be too long for a label.
	labelCluster = "coordsvc-cluster"
	// labelNumber is the entry for which a part was written.
	labelNumber = "coordsvc-number"
)

// object is a Secret or a Lease.
type object struct {
	Metadata metadata `json:"metadata"`

	Data      map[string][]byte `json:"data,omitempty"`
	Immutable bool              `json:"immutable,omitempty"`

	Spec leaseSpec `json:"spec,omitzero"`
}

type metadata struct {
	Name        string            `json:"name"`
	Labels      map[string]string `json:"labels,omitempty"`
	Annotations map[string]string `json:"annotations,omitempty"`

	version
}

// version is the state of an object that a write replaces. It is zero for an absent object.
type version struct {
	// Without the UID, the server would recreate a deleted Lease.
	UID             string `json:"uid,omitempty"`
	ResourceVersion string `json:"resourceVersion,omitempty"`
}

// collection reads and writes one cluster's Secrets or Leases. All of its errors except errOutdated wrap
// ledger.ErrUnavailable.
type collection struct {
	api     *kube.Client
	path    string
	cluster string
}

// errOutdated says that the object is not in the expected version. Nothing was written.
var errOutdated = errors.New("the object has changed")

func (c collection) name(suffix string) string { return "coordsvc-" + c.cluster + "-" + suffix }

func (c collection) clusterLabel() string {
	return fmt.Sprintf("%.8x", sha256.Sum256([]byte(c.cluster)))
}

// object returns a new empty object that, when written, replaces the given version.
func (c collection) object(suffix string, replaces version) *object {
	labels := map[string]string{"app.kubernetes.io/managed-by": "coordsvc", labelCluster: c.clusterLabel()}
	return &object{Metadata: metadata{Name: c.name(suffix), Labels: labels, version: replaces}}
}

// get reads an object. It returns the zero value if the object does not exist.
func (c collection) get(ctx context.Context, suffix string) (object, error) {
	var o object
	err := c.api.Do(ctx, http.MethodGet, c.path+"/"+c.name(suffix), nil, &o)
	if err != nil && !errors.Is(err, kube.ErrNotFound) {
		return object{}, unavailable(err)
	}
	return o, nil
}

func (o *object) absent() bool { return o.Metadata.version == version{} }

// put creates or updates an object, always conditionally. An object without a version is created, because a PUT would
// overwrite any version.
func (c collection) put(ctx context.Context, o *object) (version, error) {
	method, path := http.MethodPut, c.path+"/"+o.Metadata.Name
	if o.absent() {
		method, path = http.MethodPost, c.path
	}
	var stored struct{ Metadata version }
	err := c.api.Do(ctx, method, path, o, &stored)
	switch {
	case errors.Is(err, kube.ErrExists),
		!o.absent() && (errors.Is(err, kube.ErrConflict) || errors.Is(err, kube.ErrNotFound)):
		return version{}, errOutdated
	case err != nil:
		return version{}, unavailable(err)
	}
	return stored.Metadata, nil
}

func unavailable(err error) error { return fmt.Errorf("%w: %w", ledger.ErrUnavailable, err) }
