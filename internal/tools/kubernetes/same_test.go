package kubernetes

import (
	"slices"
	"strings"
	"testing"

	core "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	meta "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// Kustomize and Helm differ in nothing but the labels and names that are their own.
func TestBothFormsMakeTheSame(t *testing.T) {
	for _, c := range choices() {
		same(t, c.name, kustomized(t, c.components), restricted(t, c.values))
	}
	for _, store := range []string{"embedded", "kubernetes"} {
		same(t, store, build(t, inMemory(t), "/overlays/"+store), restricted(t, ownAuthFile+"\nstore: "+store))
	}
	same(t, "on OpenShift", kustomized(t, []string{"auth-file", "defaults", "openshift", "open-egress"}),
		templated(t, ownAuthFile+"\npodSecurityContext: {runAsUser: null, runAsGroup: null, fsGroup: null}"))
	same(t, "no-auth on top of auth-file", kustomized(t, []string{"auth-file", "no-auth", "defaults"}),
		restricted(t, noAuth))
}

func same(t *testing.T, name string, a, b objects) {
	t.Helper()
	for _, v := range b.sets[0].Spec.Template.Spec.Volumes {
		if v.Name == "auth" {
			v.Secret.SecretName = "coordsvc-auth"
		}
	}
	// Kustomize knows the namespace only in the pod.
	set, c := one(t, &a)
	a.configs[0].Data["COORDSVC_CLUSTER"] = environment(t, &a, set.Spec.Template, &c, nil)["COORDSVC_CLUSTER"]
	set.Spec.Template.Spec.Containers[0].Env = slices.DeleteFunc(c.Env, func(e core.EnvVar) bool {
		return e.Name == "COORDSVC_CLUSTER"
	})
	b.sets[0].Spec.Template.Spec.Containers[0].Image = "coordsvc" // the user's overlay names it
	a.normalise()
	b.normalise()
	if !slices.Equal(a.names, b.names) {
		t.Errorf("%s: by Kustomize %v, by Helm %v", name, a.names, b.names)
	}
	for kind, pair := range map[string][2]any{
		"settings": {a.configs, b.configs}, "accounts": {a.accounts, b.accounts},
		"services": {a.services, b.services}, "replicas": {a.sets, b.sets}, "budget": {a.budgets, b.budgets},
		"policy": {a.policies, b.policies}, "monitor": {a.monitors, b.monitors}, "roles": {a.roles, b.roles},
		"bindings": {a.bindings, b.bindings},
	} {
		if !equality.Semantic.DeepEqual(pair[0], pair[1]) {
			t.Errorf("%s: the %s differ: by Kustomize\n%s\nby Helm\n%s", name, kind, dump(t, pair[0]),
				dump(t, pair[1]))
		}
	}
}

// normalise takes away what each tool adds by itself, and brings lists without an order into one.
func (o *objects) normalise() {
	plain := func(m *meta.ObjectMeta) {
		for _, own := range []string{"app.kubernetes.io/version", "app.kubernetes.io/managed-by", "helm.sh/chart"} {
			delete(m.Labels, own)
		}
	}
	for _, s := range o.sets {
		plain(&s.ObjectMeta)
		s.Spec.Template.Annotations = nil
		pod := &s.Spec.Template.Spec
		slices.SortFunc(pod.Volumes, func(a, b core.Volume) int { return strings.Compare(a.Name, b.Name) })
		for i := range pod.Containers {
			c := &pod.Containers[i]
			c.ImagePullPolicy = ""
			slices.SortFunc(c.Env, func(a, b core.EnvVar) int { return strings.Compare(a.Name, b.Name) })
			slices.SortFunc(c.VolumeMounts, func(a, b core.VolumeMount) int { return strings.Compare(a.Name, b.Name) })
			for _, from := range c.EnvFrom {
				from.ConfigMapRef.Name = withoutHash(from.ConfigMapRef.Name)
			}
		}
	}
	for _, c := range o.configs {
		plain(&c.ObjectMeta)
		c.Name = withoutHash(c.Name)
		c.Annotations = nil
	}
	for i, name := range o.names {
		if strings.HasPrefix(name, "ConfigMap ") {
			o.names[i] = withoutHash(name)
		}
	}
	slices.Sort(o.names)
	for _, s := range o.services {
		plain(&s.ObjectMeta)
	}
	for _, a := range o.accounts {
		plain(&a.ObjectMeta)
	}
	for _, b := range o.budgets {
		plain(&b.ObjectMeta)
	}
	for _, p := range o.policies {
		plain(&p.ObjectMeta)
	}
	for _, m := range o.monitors {
		plain(&m.ObjectMeta)
	}
	for _, r := range o.roles {
		plain(&r.ObjectMeta)
	}
	for _, b := range o.bindings {
		plain(&b.ObjectMeta)
	}
	slices.SortFunc(o.services, func(a, b *core.Service) int { return strings.Compare(a.Name, b.Name) })
}

// withoutHash takes the hash of its content off a name that Kustomize generated.
func withoutHash(name string) string {
	i := strings.LastIndexByte(name, '-')
	if i < 0 || len(name)-i != 11 {
		return name
	}
	return name[:i]
}
