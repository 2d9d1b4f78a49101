package kubernetes

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"slices"
	"testing"

	monitoring "github.com/prometheus-operator/prometheus-operator/pkg/apis/monitoring/v1"
	apps "k8s.io/api/apps/v1"
	batch "k8s.io/api/batch/v1"
	core "k8s.io/api/core/v1"
	networking "k8s.io/api/networking/v1"
	policy "k8s.io/api/policy/v1"
	rbac "k8s.io/api/rbac/v1"
	meta "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/serializer"
	"k8s.io/apimachinery/pkg/util/yaml"
)

// objects are what one set of manifests makes, by kind.
type objects struct {
	configs     []*core.ConfigMap
	services    []*core.Service
	accounts    []*core.ServiceAccount
	sets        []*apps.StatefulSet
	deployments []*apps.Deployment
	budgets     []*policy.PodDisruptionBudget
	policies    []*networking.NetworkPolicy
	monitors    []*monitoring.ServiceMonitor
	secrets     []*core.Secret
	jobs        []*batch.Job
	roles       []*rbac.Role
	bindings    []*rbac.RoleBinding
	ingresses   []*networking.Ingress
	names       []string // kind and name, sorted
}

// decode reads manifests as the API server does: unknown fields, fields in the wrong case and keys that are there
// twice are errors.
func decode(t *testing.T, text []byte) objects {
	t.Helper()
	scheme := runtime.NewScheme()
	for _, add := range []func(*runtime.Scheme) error{
		apps.AddToScheme, core.AddToScheme, networking.AddToScheme, policy.AddToScheme, monitoring.AddToScheme,
		batch.AddToScheme, rbac.AddToScheme,
	} {
		if err := add(scheme); err != nil {
			t.Fatal(err)
		}
	}
	decoder := serializer.NewCodecFactory(scheme, serializer.EnableStrict).UniversalDeserializer()
	var all objects
	for reader := yaml.NewYAMLReader(bufio.NewReader(bytes.NewReader(text))); ; {
		document, err := reader.Read()
		if errors.Is(err, io.EOF) {
			break
		} else if err != nil {
			t.Fatal(err)
		}
		if len(bytes.TrimSpace(document)) == 0 {
			continue
		}
		object, kind, err := decoder.Decode(document, nil, nil)
		if err != nil {
			t.Fatalf("%v in\n%s", err, document)
		}
		if err := all.add(object); err != nil {
			t.Fatal(err)
		}
		all.names = append(all.names, kind.Kind+" "+object.(meta.Object).GetName())
	}
	slices.Sort(all.names)
	if len(all.names) != len(slices.Compact(slices.Clone(all.names))) {
		t.Fatalf("something appears twice: %v", all.names)
	}
	return all
}

func (o *objects) add(object runtime.Object) error {
	switch x := object.(type) {
	case *core.ConfigMap:
		o.configs = append(o.configs, x)
	case *core.Service:
		o.services = append(o.services, x)
	case *core.ServiceAccount:
		o.accounts = append(o.accounts, x)
	case *apps.StatefulSet:
		o.sets = append(o.sets, x)
	case *apps.Deployment:
		o.deployments = append(o.deployments, x)
	case *policy.PodDisruptionBudget:
		o.budgets = append(o.budgets, x)
	case *networking.NetworkPolicy:
		o.policies = append(o.policies, x)
	case *monitoring.ServiceMonitor:
		o.monitors = append(o.monitors, x)
	case *core.Secret:
		o.secrets = append(o.secrets, x)
	case *batch.Job:
		o.jobs = append(o.jobs, x)
	case *rbac.Role:
		o.roles = append(o.roles, x)
	case *rbac.RoleBinding:
		o.bindings = append(o.bindings, x)
	case *networking.Ingress:
		o.ingresses = append(o.ingresses, x)
	default:
		return fmt.Errorf("no test looks at a %T", object)
	}
	return nil
}

// A misspelt field must not slip through, or nothing here proves anything.
func TestDecodingIsStrict(t *testing.T) {
	scheme := runtime.NewScheme()
	if err := core.AddToScheme(scheme); err != nil {
		t.Fatal(err)
	}
	decoder := serializer.NewCodecFactory(scheme, serializer.EnableStrict).UniversalDeserializer()
	head := "apiVersion: v1\nkind: ServiceAccount\nmetadata: {name: a}\n"
	for _, line := range []string{
		"automountserviceaccounttoken: false", "automount: false", "imagePullSecrets: []\nimagePullSecrets: []",
		"secrets: 1",
	} {
		if _, _, err := decoder.Decode([]byte(head+line), nil, nil); err == nil {
			t.Errorf("%q is taken", line)
		}
	}
	if _, _, err := decoder.Decode([]byte(head+"automountServiceAccountToken: false"), nil, nil); err != nil {
		t.Error(err)
	}
}
