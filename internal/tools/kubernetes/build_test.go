package kubernetes

import (
	"bytes"
	"encoding/json"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	core "k8s.io/api/core/v1"

	"helm.sh/helm/v4/pkg/chart/common"
	"helm.sh/helm/v4/pkg/chart/common/util"
	"helm.sh/helm/v4/pkg/chart/v2/lint"
	"helm.sh/helm/v4/pkg/chart/v2/loader"
	"helm.sh/helm/v4/pkg/engine"
	"sigs.k8s.io/kustomize/api/krusty"
	"sigs.k8s.io/kustomize/kyaml/filesys"
)

// deploy is where the manifests are; namespace and release are what the guide calls them.
const (
	deploy    = "../../../deploy"
	namespace = "coordsvc"
	release   = "coordsvc"
)

// choice is one way to run the service: the components of Kustomize, and the values of the chart that say the same.
type choice struct {
	name       string
	components []string
	values     string
}

// With these values, the chart creates no token file. Kustomize cannot create one.
const (
	ownAuthFile = "auth: {existingSecret: own}"
	noAuth      = "auth: {insecureNoAuth: true}"
)

func choices() []choice {
	return []choice{
		{"as delivered", []string{"auth-file", "defaults"}, "{store: consul, " + ownAuthFile + "}"},
		{"on PostgreSQL", []string{"auth-file", "postgres", "defaults"}, "{store: postgres, " + ownAuthFile + "}"},
		{"without authentication", []string{"no-auth", "defaults"}, "{store: consul, " + noAuth + "}"},
		{
			"with everything",
			[]string{"auth-file", "consul-token", "service-monitor", "defaults"},
			"{store: consul, consul: {tokenSecret: coordsvc-consul}, serviceMonitor: {enabled: true}, " + ownAuthFile + "}",
		},
		{
			"without authentication, with a token for Consul",
			[]string{"no-auth", "consul-token", "defaults"},
			"{store: consul, consul: {tokenSecret: coordsvc-consul}, " + noAuth + "}",
		},
	}
}

// each runs a test over every choice in both forms.
func each(t *testing.T, test func(*testing.T, objects)) {
	t.Helper()
	for _, c := range choices() {
		t.Run(c.name+" by Kustomize", func(t *testing.T) { test(t, kustomized(t, c.components)) })
		t.Run(c.name+" by Helm", func(t *testing.T) { test(t, restricted(t, c.values)) })
	}
}

// onPostgres reports whether the replicas do without Consul, by the name of the test.
func onPostgres(t *testing.T) bool { t.Helper(); return strings.Contains(t.Name(), "PostgreSQL") }

// overlay is where the overlay is in the copy that the tests build from.
const overlay = "/overlays/consul"

// kustomized builds the overlay with these components.
func kustomized(t *testing.T, components []string) objects {
	t.Helper()
	files := inMemory(t)
	choose(t, files, overlay+"/kustomization.yaml", components)
	return build(t, files, overlay)
}

func build(t *testing.T, files filesys.FileSystem, at string) objects {
	t.Helper()
	built, err := krusty.MakeKustomizer(krusty.MakeDefaultOptions()).Run(files, at)
	if err != nil {
		t.Fatal(err)
	}
	text, err := built.AsYaml()
	if err != nil {
		t.Fatal(err)
	}
	return decode(t, text)
}

// inMemory is a copy of what there is for Kustomize.
func inMemory(t *testing.T) filesys.FileSystem {
	t.Helper()
	files := filesys.MakeFsInMemory()
	root := os.DirFS(filepath.Join(deploy, "kustomize"))
	err := fs.WalkDir(root, ".", func(name string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		content, err := fs.ReadFile(root, name)
		if err != nil {
			return err
		}
		return files.WriteFile("/"+name, content)
	})
	if err != nil {
		t.Fatal(err)
	}
	return files
}

// choose writes other components into the overlay; those that it has, it keeps as they are written.
func choose(t *testing.T, files filesys.FileSystem, name string, components []string) {
	t.Helper()
	text, err := files.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}
	before, rest, found := bytes.Cut(text, []byte("components:\n"))
	list, after, ended := bytes.Cut(rest, []byte("replicas:\n"))
	if !found || !ended {
		t.Fatalf("%s: no components, or no replicas after them", name)
	}
	chosen := []string{}
	for line := range strings.Lines(string(list)) {
		if at, ok := strings.CutPrefix(strings.TrimSpace(line), "- "); ok {
			at, _, _ = strings.Cut(at, " #")
			chosen = append(chosen, path.Base(strings.TrimSpace(at)))
		}
	}
	if slices.Equal(chosen, components) {
		return
	}
	var b bytes.Buffer
	b.Write(before)
	b.WriteString("components:\n")
	for _, c := range components {
		b.WriteString("  - ../../components/" + c + "\n")
	}
	b.WriteString("replicas:\n")
	b.Write(after)
	if err := files.WriteFile(name, b.Bytes()); err != nil {
		t.Fatal(err)
	}
}

// templated renders the chart with these values, which its schema judges first.
func templated(t *testing.T, values string) objects {
	t.Helper()
	files, err := rendered(t, namespace, values)
	if err != nil {
		t.Fatal(err)
	}
	var all bytes.Buffer
	for _, name := range slices.Sorted(maps.Keys(files)) {
		if path.Ext(name) == ".yaml" {
			all.WriteString("---\n" + files[name] + "\n")
		}
	}
	return decode(t, all.Bytes())
}

// restricted is templated with the egress rules, which the overlays have by default.
func restricted(t *testing.T, values string) objects {
	t.Helper()
	all := parsed(t, values)
	all["networkPolicy"] = map[string]any{"restrictEgress": true}
	text, err := json.Marshal(all)
	if err != nil {
		t.Fatal(err)
	}
	return templated(t, string(text))
}

func rendered(t *testing.T, in, values string) (map[string]string, error) {
	t.Helper()
	chart, err := loader.Load(filepath.Join(deploy, "helm", "coordsvc"))
	if err != nil {
		t.Fatal(err)
	}
	chart.Values["store"] = "consul" // for the tests that are about other values
	options := common.ReleaseOptions{Name: release, Namespace: in, Revision: 1, IsInstall: true}
	all, err := util.ToRenderValues(chart, parsed(t, values), options, common.DefaultCapabilities)
	if err != nil {
		return nil, err
	}
	return engine.Engine{Strict: true}.RenderWithContext(t.Context(), chart, all)
}

// parsed reads values as Helm reads a file of them.
func parsed(t *testing.T, values string) map[string]any {
	t.Helper()
	m, err := loader.LoadValues(strings.NewReader(values))
	if err != nil {
		t.Fatal(err)
	}
	return m
}

// The overlay as it lies there is the first of the choices.
func TestTheOverlayBuildsFromDisk(t *testing.T) {
	want := kustomized(t, choices()[0].components)
	got := build(t, filesys.MakeFsOnDisk(), filepath.Join(deploy, "kustomize", "overlays", "consul"))
	if !slices.Equal(got.names, want.names) || len(got.names) != 7 {
		t.Errorf("from disk %v, in memory %v", got.names, want.names)
	}
}

func TestHelmsLinterHasNothingToSay(t *testing.T) {
	for _, c := range choices() {
		for _, m := range lint.RunAll(filepath.Join(deploy, "helm", "coordsvc"), parsed(t, c.values),
			namespace).Messages {
			if !strings.Contains(m.Err.Error(), "icon is recommended") {
				t.Errorf("%s: %s: %v", c.name, m.Path, m.Err)
			}
		}
	}
}

// What cannot work is refused before anything is installed, with the value named.
func TestTheChartRefusesWhatCannotWork(t *testing.T) {
	for name, wrong := range map[string]struct{ values, want string }{
		"a value that does not exist": {"replica: 3", "replica"},
		"no replica":                  {"replicas: 0", "replicas"},
		"a number in words":           {"replicas: three", "replicas"},
		"no store":                    {`store: ""`, "store: set it to"},
		"two ways of authentication": {
			"auth: {insecureNoAuth: true, existingSecret: own}", "auth.insecureNoAuth",
		},
		"a setting that the chart makes":    {`settings: {COORDSVC_LISTEN: ":9"}`, "settings.COORDSVC_LISTEN"},
		"a secret among the settings":       {"settings: {COORDSVC_BUS_URL: x}", "settings.COORDSVC_BUS_URL"},
		"a setting by its flag":             {"settings: {log-level: debug}", "log-level"},
		"no time to stop":                   {"preStopSleepSeconds: 20", "terminationGracePeriodSeconds"},
		"everybody by an empty list":        {"networkPolicy: {checkFrom: []}", "checkFrom"},
		"a misspelt selector of a policy":   {"networkPolicy: {apiFrom: [{namespaces: all}]}", "apiFrom"},
		"two names":                         {"{clusterName: a, settings: {COORDSVC_CLUSTER: b}}", "contradicts"},
		"a name that no Secret can have":    {"{store: kubernetes, clusterName: Prod_EU}", "lower-case"},
		"an account twice":                  {"{store: embedded, auth: {serviceAccounts: [&a {namespace: a, name: b, scope: worker}, *a]}}", "a/b twice"},
		"a store that does not exist":       {"store: etcd", "store"},
		"two replicas on a volume":          {"{store: embedded, replicas: 2}", "one replica"},
		"two stores":                        {"{store: kubernetes, postgres: {existingSecret: db}}", "contradicts"},
		"Consul without an address":         {`consul: {addr: ""}`, "consul.addr"},
		"a tag that YAML has rounded":       {"image: {tag: 1.10}", "quotes"},
		"an ingress without a host":         {"ingress: {enabled: true}", "ingress.hosts"},
		"accounts for another's token file": {"auth: {existingSecret: own, serviceAccounts: [{namespace: a, name: b, scope: worker}]}", "service_accounts"},
	} {
		if _, err := rendered(t, namespace, wrong.values); err == nil || !strings.Contains(err.Error(), wrong.want) {
			t.Errorf("%s: %v, want an error that names %s", name, err, wrong.want)
		}
	}
}

// Every value has its say: what the defaults leave out is rendered when it is given.
func TestFurtherValuesArriveInThePods(t *testing.T) {
	all := templated(t, `
image: {repository: example.org/c, tag: v9, pullPolicy: Always}
imagePullSecrets: [{name: registry}]
podAnnotations: {a: b}
nodeSelector: {disk: fast}
tolerations: [{key: spot, operator: Exists}]
priorityClassName: high
settings: {COORDSVC_MAX_PEERS: 5000000, COORDSVC_READ_ONLY: true, OTEL_TRACES_SAMPLER_ARG: 0.01}
networkPolicy: {extraEgress: [{ports: [{port: 4318}]}]}
serviceMonitor: {enabled: true, labels: {release: monitoring}}
`)
	if labels := all.monitors[0].Labels; labels["release"] != "monitoring" {
		t.Errorf("the monitor has the labels %v", labels)
	}
	set := all.sets[0]
	pod := set.Spec.Template.Spec
	c := pod.Containers[0]
	if c.Image != "example.org/c:v9" || c.ImagePullPolicy != "Always" || pod.ImagePullSecrets[0].Name != "registry" ||
		set.Spec.Template.Annotations["a"] != "b" || pod.NodeSelector["disk"] != "fast" ||
		pod.Tolerations[0].Key != "spot" || pod.PriorityClassName != "high" {
		t.Errorf("%+v", set.Spec.Template)
	}
	if data := all.configs[0].Data; data["COORDSVC_MAX_PEERS"] != "5000000" || data["COORDSVC_READ_ONLY"] != "true" ||
		data["OTEL_TRACES_SAMPLER_ARG"] != "0.01" || data["COORDSVC_CLUSTER"] != "coordsvc.coordsvc" {
		t.Errorf("settings %v", data)
	}
	rules := all.policies[0].Spec.Egress
	if last := rules[len(rules)-1]; last.Ports[0].Port.IntValue() != 4318 {
		t.Errorf("the last rule is %+v", last)
	}
	if off := templated(t, "networkPolicy: {enabled: false}"); len(off.policies) != 0 {
		t.Errorf("%d policies", len(off.policies))
	}
}

func TestWithACertificateEverybodySpeaksTLS(t *testing.T) {
	all := templated(t,
		"tls: {existingSecret: coordsvc-tls, serverName: coordsvc.svc}\nserviceMonitor: {enabled: true}")
	c := all.sets[0].Spec.Template.Spec.Containers[0]
	env := map[string]string{}
	for _, v := range c.Env {
		env[v.Name] = v.Value
	}
	if env["COORDSVC_TLS_CERT_FILE"] != "/etc/coordsvc/tls/tls.crt" ||
		env["COORDSVC_REPLICA_URL"] != "https://$(POD_IP):8080" {
		t.Errorf("%v", env)
	}
	for _, probe := range []*core.Probe{c.StartupProbe, c.LivenessProbe, c.ReadinessProbe} {
		if probe.HTTPGet.Scheme != core.URISchemeHTTPS {
			t.Errorf("%s is probed by %q", probe.HTTPGet.Path, probe.HTTPGet.Scheme)
		}
	}
}

// The notes name what is waited for, and where to look.
func TestTheNotesNameTheSecretsAndTheService(t *testing.T) {
	files, err := rendered(t, "elsewhere", "{consul: {tokenSecret: coordsvc-consul}, "+ownAuthFile+"}")
	if err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{
		"own (tokens.yaml), coordsvc-consul (token)",
		"--set store=embedded", "kubectl -n elsewhere rollout status statefulset/coordsvc",
		"http://coordsvc.elsewhere.svc:8080",
	} {
		if notes := files["coordsvc/templates/NOTES.txt"]; !strings.Contains(notes, want) {
			t.Errorf("the notes do not say %q:\n%s", want, notes)
		}
	}
}
