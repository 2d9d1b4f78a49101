package kubernetes

import (
	"encoding/json"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"

	core "k8s.io/api/core/v1"
)

// built is the program, built once for all tests.
var built struct {
	once sync.Once
	dir  string
	err  error
}

func TestMain(m *testing.M) {
	code := m.Run()
	_ = os.RemoveAll(built.dir) // a temporary directory that stays harms nobody
	os.Exit(code)
}

// program is the path of coordsvc.
func program(t *testing.T) string {
	t.Helper()
	built.once.Do(func() {
		built.dir, built.err = os.MkdirTemp("", "coordsvc-kubernetes-") //nolint:usetesting // it outlives the test
		if built.err != nil {
			return
		}
		build := exec.CommandContext(t.Context(), "go", "build", "-o", filepath.Join(built.dir, "coordsvc"),
			"./cmd/coordsvc")
		build.Dir = filepath.Join(deploy, "..")
		if out, err := build.CombinedOutput(); err != nil {
			t.Logf("%s", out)
			built.err = err
		}
	})
	if built.err != nil {
		t.Fatal(built.err)
	}
	return filepath.Join(built.dir, "coordsvc")
}

func output(t *testing.T, args ...string) string {
	t.Helper()
	out, err := exec.CommandContext(t.Context(), program(t), args...).CombinedOutput()
	if err != nil {
		t.Fatalf("coordsvc %v: %v\n%s", args, err, out)
	}
	return string(out)
}

// settings are the variables that `coordsvc serve` knows.
func settings(t *testing.T) map[string]bool {
	t.Helper()
	known := map[string]bool{"COORDSVC_CONFIG": true}
	for _, m := range regexp.MustCompile(`(?m)^ +--([a-z][a-z0-9-]+)`).FindAllStringSubmatch(output(t, "serve",
		"--help"), -1) {
		known["COORDSVC_"+strings.ToUpper(strings.ReplaceAll(m[1], "-", "_"))] = true
	}
	if len(known) < 40 || !known["COORDSVC_LISTEN"] {
		t.Fatalf("found only %v", known)
	}
	return known
}

func ours(names []string) []string {
	return slices.DeleteFunc(names, func(name string) bool { return !strings.HasPrefix(name, "COORDSVC_") })
}

func TestEveryVariableIsASettingOfTheService(t *testing.T) {
	known := settings(t)
	each(t, func(t *testing.T, o objects) {
		set, c := one(t, &o)
		names := ours(slices.Collect(maps.Keys(environment(t, &o, set.Spec.Template, &c, nil))))
		if len(names) < 10 {
			t.Errorf("only %v are set", names)
		}
		for _, name := range names {
			if !known[name] {
				t.Errorf("%s: coordsvc serve has no such setting", name)
			}
		}
	})
}

// The service takes the values: it refuses to start otherwise.
func TestTheServiceTakesItsSettings(t *testing.T) {
	each(t, func(t *testing.T, o objects) {
		set, c := one(t, &o)
		if !slices.Equal(c.Args, []string{"serve"}) || len(c.Command) != 0 {
			t.Errorf("it runs %v %v", c.Command, c.Args)
		}
		env := environment(t, &o, set.Spec.Template, &c, nil)
		if (env["COORDSVC_AUTH_FILE"] == "") == (env["COORDSVC_INSECURE_NO_AUTH"] == "") {
			t.Errorf("token file %q, no authentication %q: want one of them", env["COORDSVC_AUTH_FILE"],
				env["COORDSVC_INSECURE_NO_AUTH"])
		}
		// Whether the token file can be used is no matter of the manifests.
		delete(env, "COORDSVC_AUTH_FILE")
		env["COORDSVC_INSECURE_NO_AUTH"] = "true"
		store := []string{"consul_addr: http://10.0.0.7:8500 ", "consul_check_address: 10.1.2.3:8089 "}
		if env["COORDSVC_POSTGRES_URL_FILE"] != "" {
			file := filepath.Join(t.TempDir(), "url")
			if err := os.WriteFile(file, []byte("postgres://user:password@db.db.svc/events"), 0o600); err != nil {
				t.Fatal(err)
			}
			env["COORDSVC_POSTGRES_URL_FILE"], store = file, []string{"postgres_url_file: /", `consul_addr: ""`}
		}
		check := exec.CommandContext(t.Context(), program(t), "config", "check")
		for name, value := range env {
			check.Env = append(check.Env, name+"="+value)
		}
		out, err := check.CombinedOutput()
		if err != nil {
			t.Fatalf("%v\n%s", err, out)
		}
		for _, want := range append(store,
			"identity: coordsvc-0 ", "advertise_url: http://coordsvc-0.coordsvc-replicas.coordsvc.svc:8080 ") {
			if !strings.Contains(string(out), want) {
				t.Errorf("%q is not in force:\n%s", want, out)
			}
		}
	})
}

// environment is what a container finds in its environment; a variable in a value must be defined before it, as
// for the kubelet.
func environment(
	t *testing.T, o *objects, pod core.PodTemplateSpec, c *core.Container, override map[string]string,
) map[string]string {
	t.Helper()
	env := map[string]string{"KUBERNETES_SERVICE_HOST": "10.96.0.1", "KUBERNETES_SERVICE_PORT": "443"}
	for _, from := range c.EnvFrom {
		i := slices.IndexFunc(o.configs, func(m *core.ConfigMap) bool {
			return from.ConfigMapRef != nil && m.Name == from.ConfigMapRef.Name
		})
		if i < 0 {
			t.Fatalf("%s takes its settings from %+v, which is not there", c.Name, from)
		}
		maps.Copy(env, o.configs[i].Data)
	}
	for _, e := range c.Env {
		if value, found := override[e.Name]; found {
			env[e.Name] = value
			continue
		}
		env[e.Name] = expand(t, e.Value, env)
		switch {
		case e.ValueFrom == nil:
		case e.ValueFrom.FieldRef != nil:
			env[e.Name] = field(t, e.ValueFrom.FieldRef.FieldPath, pod)
		case e.ValueFrom.SecretKeyRef != nil && e.ValueFrom.SecretKeyRef.Key == "amqp-url":
			env[e.Name] = "amqp://user:password@rabbitmq.rabbitmq.svc:5672/"
		default:
			t.Fatalf("where does %s come from?", e.Name)
		}
	}
	return env
}

// expand replaces $(NAME).
func expand(t *testing.T, text string, env map[string]string) string {
	t.Helper()
	return regexp.MustCompile(`\$\(([A-Z_]+)\)`).ReplaceAllStringFunc(text, func(name string) string {
		value, found := env[strings.Trim(name, "$()")]
		if !found {
			t.Errorf("%s in %q is not defined before", name, text)
		}
		return value
	})
}

// field is what the downward API says about the pod that the tests imagine.
func field(t *testing.T, path string, pod core.PodTemplateSpec) string {
	t.Helper()
	if key, ok := strings.CutPrefix(path, "metadata.labels['"); ok {
		key = strings.TrimSuffix(key, "']")
		if key == core.LabelTopologyZone {
			return "zone-a" // not the template's: the API server copies it from the node
		}
		if key == "pod-template-hash" {
			return "5d9c7b6f4" // the Deployment's controller adds it
		}
		if pod.Labels[key] == "" {
			t.Errorf("the pod has no label %s", key)
		}
		return pod.Labels[key]
	}
	value, found := map[string]string{
		"status.podIP": "10.1.2.3", "status.hostIP": "10.0.0.7", "metadata.namespace": "coordsvc",
		"metadata.name": "coordsvc-0", "metadata.uid": "5f0f3e1c-6f7c-4c43-9d0a-1d9d3d8a3b52",
	}[path]
	if !found {
		t.Errorf("the downward API knows nothing of %s", path)
	}
	return value
}

func dump(t *testing.T, v any) string {
	t.Helper()
	text, err := json.MarshalIndent(v, "", " ")
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}
