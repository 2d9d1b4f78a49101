package kubernetes

import (
	"maps"
	"net"
	"slices"
	"strconv"
	"strings"
	"testing"

	apps "k8s.io/api/apps/v1"
	core "k8s.io/api/core/v1"
	networking "k8s.io/api/networking/v1"
	meta "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/util/intstr"
	"k8s.io/apimachinery/pkg/util/validation"
)

// stopping is what the service may take to stop, in seconds, as docs/details/stores.md promises.
const stopping = 10

// workload is what the manifests run, with the name of the object that does.
type workload struct {
	name     string
	selector *meta.LabelSelector
	template core.PodTemplateSpec
}

func (o *objects) workloads() []workload {
	var all []workload
	for _, s := range o.sets {
		all = append(all, workload{s.Name, s.Spec.Selector, s.Spec.Template})
	}
	for _, d := range o.deployments {
		all = append(all, workload{d.Name, d.Spec.Selector, d.Spec.Template})
	}
	for _, j := range o.jobs {
		all = append(all, workload{j.Name, nil, j.Spec.Template})
	}
	return all
}

func (w *workload) containers() []core.Container {
	return slices.Concat(w.template.Spec.InitContainers, w.template.Spec.Containers)
}

// one is the service: there is exactly one StatefulSet of one container.
func one(t *testing.T, o *objects) (*apps.StatefulSet, core.Container) {
	t.Helper()
	if len(o.sets) != 1 || len(o.sets[0].Spec.Template.Spec.Containers) != 1 {
		t.Fatalf("not one StatefulSet of one container: %v", o.names)
	}
	return o.sets[0], o.sets[0].Spec.Template.Spec.Containers[0]
}

func selects(t *testing.T, selector *meta.LabelSelector, of map[string]string) bool {
	t.Helper()
	s, err := meta.LabelSelectorAsSelector(selector)
	if err != nil {
		t.Fatal(err)
	}
	return !s.Empty() && s.Matches(labels.Set(of))
}

func TestSelectorsSelectTheReplicas(t *testing.T) {
	each(t, func(t *testing.T, o objects) {
		set, _ := one(t, &o)
		pods := set.Spec.Template.Labels
		if !selects(t, set.Spec.Selector, pods) {
			t.Errorf("the StatefulSet selects %v, its pods bear %v", set.Spec.Selector, pods)
		}
		for _, s := range o.services {
			if !selects(t, &meta.LabelSelector{MatchLabels: s.Spec.Selector}, pods) {
				t.Errorf("Service %s selects %v, the pods bear %v", s.Name, s.Spec.Selector, pods)
			}
		}
		if len(o.budgets) != 1 || !selects(t, o.budgets[0].Spec.Selector, pods) ||
			o.budgets[0].Spec.MaxUnavailable.IntValue() != 1 {
			t.Errorf("the budgets are %+v, the pods bear %v", o.budgets, pods)
		}
		if len(o.policies) != 1 || !selects(t, &o.policies[0].Spec.PodSelector, pods) {
			t.Errorf("the policies are %+v, the pods bear %v", o.policies, pods)
		}
		for _, c := range set.Spec.Template.Spec.TopologySpreadConstraints {
			if !selects(t, c.LabelSelector, pods) {
				t.Errorf("pods are spread over %s by %v, they bear %v", c.TopologyKey, c.LabelSelector, pods)
			}
		}
		if n := len(set.Spec.Template.Spec.TopologySpreadConstraints); n != 2 {
			t.Errorf("%d rules spread the pods", n)
		}
	})
}

func TestThreeReplicasUnderStableNames(t *testing.T) {
	each(t, func(t *testing.T, o objects) {
		set, _ := one(t, &o)
		if set.Spec.Replicas == nil || *set.Spec.Replicas != 3 {
			t.Errorf("replicas: %v", set.Spec.Replicas)
		}
		i := slices.IndexFunc(o.services, func(s *core.Service) bool { return s.Name == set.Spec.ServiceName })
		if i < 0 || o.services[i].Spec.ClusterIP != core.ClusterIPNone {
			t.Errorf("%q names the pods, which is no headless Service", set.Spec.ServiceName)
		}
		if set.Spec.Template.Spec.ServiceAccountName != o.accounts[0].Name ||
			*o.accounts[0].AutomountServiceAccountToken {
			t.Errorf("the pods run as %q, the account is %+v", set.Spec.Template.Spec.ServiceAccountName, o.accounts[0])
		}
		if set.Namespace != namespace {
			t.Errorf("it is in the namespace %q", set.Namespace)
		}
	})
}

// port finds a container's port by name or number.
func port(c *core.Container, at intstr.IntOrString) int32 {
	for _, p := range c.Ports {
		if at.Type == intstr.String && p.Name == at.StrVal || at.Type == intstr.Int && p.ContainerPort == at.IntVal {
			return p.ContainerPort
		}
	}
	return 0
}

// What the service listens on, what the container shows, what is probed and what is let through is the same.
func TestPortsAreThoseThatTheServiceListensOn(t *testing.T) {
	each(t, func(t *testing.T, o objects) {
		set, c := one(t, &o)
		env := environment(t, &o, set.Spec.Template, &c, nil)
		listening := map[string]string{"http": env["COORDSVC_LISTEN"], "check": env["COORDSVC_CONSUL_CHECK_LISTEN"]}
		told := map[string]string{
			"http":  strings.TrimPrefix(env["COORDSVC_ADVERTISE_URL"], "http://"),
			"check": env["COORDSVC_CONSUL_CHECK_ADDRESS"],
		}
		if onPostgres(t) {
			delete(listening, "check")
			delete(told, "check")
		}
		if len(c.Ports) != len(listening) {
			t.Errorf("ports %+v", c.Ports)
		}
		for _, p := range c.Ports {
			if listening[p.Name] != "0.0.0.0:"+strconv.Itoa(int(p.ContainerPort)) ||
				len(validation.IsValidPortName(p.Name)) > 0 {
				t.Errorf("the port %s is %d, the service listens on %q", p.Name, p.ContainerPort, listening[p.Name])
			}
		}
		for name, probe := range map[string]*core.Probe{
			"startup": c.StartupProbe, "liveness": c.LivenessProbe, "readiness": c.ReadinessProbe,
		} {
			want := map[bool]string{true: "/readyz", false: "/livez"}[name == "readiness"]
			if probe == nil || probe.HTTPGet == nil ||
				port(&c, probe.HTTPGet.Port) != port(&c, intstr.FromString("http")) || probe.HTTPGet.Path != want {
				t.Errorf("the %s probe is %+v", name, probe)
			}
		}
		for _, s := range o.services {
			for _, p := range s.Spec.Ports {
				if port(&c, p.TargetPort) != p.Port || p.Name != "http" {
					t.Errorf("Service %s leads from %s %d to %v", s.Name, p.Name, p.Port, p.TargetPort)
				}
			}
		}
		for name, address := range told {
			if _, p, err := net.SplitHostPort(address); err != nil ||
				p != strconv.Itoa(int(port(&c, intstr.FromString(name)))) {
				t.Errorf("others are told of the port %s at %q", name, address)
			}
		}
		if want := "coordsvc-0." + set.Spec.ServiceName +
			".coordsvc.svc:"; !strings.Contains(env["COORDSVC_ADVERTISE_URL"], want) {
			t.Errorf("people are told of %s, want a name of the headless Service", env["COORDSVC_ADVERTISE_URL"])
		}
	})
}

// In comes the API from everywhere and the check from Consul only; out go requests to the replica that leads, names,
// Consul, RabbitMQ and webhooks.
func TestThePolicyLetsThroughWhatIsNeededAndNoMore(t *testing.T) {
	each(t, func(t *testing.T, o objects) {
		_, c := one(t, &o)
		spec := o.policies[0].Spec
		if !slices.Equal(spec.PolicyTypes, []networking.PolicyType{
			networking.PolicyTypeIngress, networking.PolicyTypeEgress,
		}) {
			t.Errorf("it rules %v", spec.PolicyTypes)
		}
		in := map[int32][]networking.NetworkPolicyPeer{}
		for _, rule := range spec.Ingress {
			for _, p := range rule.Ports {
				in[port(&c, *p.Port)] = rule.From
			}
		}
		if len(in) != len(c.Ports) {
			t.Errorf("it lets in on %v, the container has %+v", slices.Collect(maps.Keys(in)), c.Ports)
		}
		replicas := func(p networking.NetworkPolicyPeer) bool {
			return p.NamespaceSelector == nil && p.PodSelector != nil &&
				maps.Equal(p.PodSelector.MatchLabels, spec.PodSelector.MatchLabels)
		}
		if from := in[8080]; len(from) != 2 || from[0].NamespaceSelector == nil ||
			len(from[0].NamespaceSelector.MatchLabels) != 0 || !replicas(from[1]) {
			t.Errorf("the API is for %+v", from)
		}
		store := []int{8500, 8501}
		if from := in[8089]; onPostgres(t) {
			store = []int{5432, 6432}
		} else if len(from) != 1 ||
			from[0].NamespaceSelector.MatchLabels["kubernetes.io/metadata.name"] != "consul" ||
			!maps.Equal(from[0].PodSelector.MatchLabels, map[string]string{"app": "consul"}) {
			t.Errorf("the check is for %+v, want Consul's pods alone", from)
		}
		var out []int
		for _, rule := range spec.Egress {
			if len(rule.To) == 0 || len(rule.Ports) == 0 {
				t.Errorf("%+v lets everything out", rule)
			}
			for _, p := range rule.Ports {
				to := p.Port.IntValue()
				if all := rule.To[0].NamespaceSelector; to == 8080 && (all == nil || len(all.MatchLabels) > 0) {
					t.Errorf("webhooks do not reach the pods of all namespaces, only %+v", rule.To)
				}
				if p.Port.StrVal == "http" {
					to = 8080
					if len(rule.To) != 1 || !replicas(rule.To[0]) {
						t.Errorf("it lets out to the API of %+v, want the other replicas alone", rule.To)
					}
				}
				out = append(out, to)
			}
		}
		want := slices.Sorted(slices.Values(append(store, 53, 53, 80, 443, 443, 5671, 5672, 6443, 8080, 8080, 8443)))
		slices.Sort(out)
		if !slices.Equal(out, want) {
			t.Errorf("it lets out to %v", out)
		}
	})
}

// Prometheus scrapes every replica once.
func TestTheMonitorFindsEachReplicaOnce(t *testing.T) {
	monitored := 0
	each(t, func(t *testing.T, o objects) {
		for _, m := range o.monitors {
			monitored++
			found := []string{}
			for _, s := range o.services {
				if selects(t, &m.Spec.Selector, s.Labels) {
					found = append(found, s.Name)
				}
			}
			if !slices.Equal(found, []string{"coordsvc-replicas"}) {
				t.Errorf("it selects the Services %v", found)
			}
			if len(m.Spec.Endpoints) != 1 || m.Spec.Endpoints[0].Port != "http" ||
				m.Spec.Endpoints[0].Path != "/metrics" {
				t.Errorf("it scrapes %+v", m.Spec.Endpoints)
			}
			if secret := m.Spec.Endpoints[0].Authorization.Credentials; secret.Name != "coordsvc-metrics" ||
				secret.Key != "token" {
				t.Errorf("it scrapes with the token in %+v", secret)
			}
		}
	})
	if monitored != 2 {
		t.Errorf("%d monitors, want one by Kustomize and one by Helm", monitored)
	}
}

// Whoever follows the guide makes every Secret that is asked for, with the keys that are read.
func TestEverySecretIsInTheGuide(t *testing.T) {
	guide := guidePages(t)
	check := func(t *testing.T, o *objects) map[string]string {
		t.Helper()
		keys := map[string]string{}
		for _, w := range o.workloads() {
			for _, v := range w.template.Spec.Volumes {
				if v.Secret == nil {
					continue
				}
				for _, item := range v.Secret.Items {
					keys[v.Secret.SecretName] = item.Key
				}
			}
			for _, c := range w.containers() {
				for _, e := range c.Env {
					if e.ValueFrom != nil && e.ValueFrom.SecretKeyRef != nil {
						keys[e.ValueFrom.SecretKeyRef.Name] = e.ValueFrom.SecretKeyRef.Key
					}
				}
			}
		}
		if len(o.monitors) > 0 {
			keys["coordsvc-metrics"] = "token"
		}
		if key, chosen := keys["own"]; chosen { // see ownAuthFile
			keys["coordsvc-auth"] = key
			delete(keys, "own")
		}
		for name, key := range keys {
			found := false
			for line := range strings.Lines(guide) {
				found = found ||
					strings.Contains(line, "create secret generic "+name+" ") && strings.Contains(line, "="+key+"=") ||
					strings.Contains(line, "create secret generic "+name+" ") && strings.Contains(line, "="+key+" ")
			}
			if !found {
				t.Errorf("the guide does not make the Secret %s with the key %s", name, key)
			}
		}
		return keys
	}
	each(t, func(t *testing.T, o objects) {
		keys := check(t, &o)
		set, c := one(t, &o)
		env := environment(t, &o, set.Spec.Template, &c, nil)
		want := map[string]string{"coordsvc-engines": "amqp-url"}
		if env["COORDSVC_AUTH_FILE"] != "" {
			want["coordsvc-auth"] = "tokens.yaml"
		}
		if env["COORDSVC_CONSUL_TOKEN_FILE"] != "" {
			want["coordsvc-consul"] = "token"
		}
		if env["COORDSVC_POSTGRES_URL_FILE"]+env["COORDSVC_POSTGRES_URL"] != "" {
			want["coordsvc-postgres"] = "url"
		}
		if len(o.monitors) > 0 {
			want["coordsvc-metrics"] = "token"
		}
		if !maps.Equal(keys, want) {
			t.Errorf("it asks for the Secrets %v, want %v", keys, want)
		}
	})
	for name := range examples(t) {
		o := examples(t)[name]
		check(t, &o)
	}
}
