package kubernetes

import (
	"bytes"
	"encoding/json"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	core "k8s.io/api/core/v1"
)

const testTimeout = 20 * time.Second

// examples are the files for workers, by name.
func examples(t *testing.T) map[string]objects {
	t.Helper()
	names, err := filepath.Glob(filepath.Join(deploy, "examples", "kubernetes", "*.yaml"))
	if err != nil || len(names) == 0 {
		t.Fatalf("no examples: %v", err)
	}
	all := map[string]objects{}
	for _, name := range names {
		text, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		all[filepath.Base(name)] = decode(t, text)
	}
	return all
}

// worker is the one Deployment of an example, with its one container that is no init container.
func worker(t *testing.T, name string) (objects, workload, core.Container) {
	t.Helper()
	o, found := examples(t)[name]
	if all := o.workloads(); found && len(o.deployments) == 1 && len(all[0].template.Spec.Containers) == 1 {
		return o, all[0], all[0].template.Spec.Containers[0]
	}
	t.Fatalf("%s is not one Deployment of one container: %v", name, o.names)
	return objects{}, workload{}, core.Container{}
}

func number(t *testing.T, pattern, text string) int {
	t.Helper()
	m := regexp.MustCompile(pattern).FindStringSubmatch(text)
	if m == nil {
		t.Fatalf("%q is not in %q", pattern, text)
	}
	n, err := strconv.Atoi(m[1])
	if err != nil {
		t.Fatal(err)
	}
	return n
}

func TestWorkersSelectThemselves(t *testing.T) {
	for name, o := range examples(t) {
		for _, w := range o.workloads() {
			if w.selector != nil && !selects(t, w.selector, w.template.Labels) {
				t.Errorf("%s selects %v, its pods bear %v", name, w.selector, w.template.Labels)
			}
		}
	}
}

// Kubernetes kills what is there at the end of the grace period: it must not be before the end of the drain window.
func TestWorkersHaveTheTimeToDrain(t *testing.T) {
	_, w, c := worker(t, "worker-prestop.yaml")
	script := c.Lifecycle.PreStop.Exec.Command[2]
	if !strings.Contains(script, `\"drain_timeout_seconds\": $DRAIN_SECONDS`) {
		t.Errorf("preStop announces another window than the program is told:\n%s", script)
	}
	i := slices.IndexFunc(c.Env, func(e core.EnvVar) bool { return e.Name == "DRAIN_SECONDS" })
	window := number(t, `^(\d+)$`, c.Env[i].Value)
	// The last attempt begins before --retry-max-time is over, and takes --max-time.
	announcing := number(t, `--retry-max-time (\d+)`, script) + number(t, `--max-time (\d+)`, script)
	if grace := int(*w.template.Spec.TerminationGracePeriodSeconds); grace < announcing+window+5 {
		t.Errorf("preStop: %d s of grace for %d s of announcing, a window of %d s and 5 s of margin", grace, announcing,
			window)
	}
	_, w, c = worker(t, "worker-agent.yaml")
	window = number(t, `--drain-timeout=(\d+)s`, strings.Join(c.Command, " "))
	if grace := int(*w.template.Spec.TerminationGracePeriodSeconds); grace < window+5 {
		t.Errorf("agent: %d s of grace for a window of %d s and 5 s of margin", grace, window)
	}
}

func TestEveryVariableIsKnownToTheAgent(t *testing.T) {
	help := output(t, "agent", "--help")
	for name, o := range examples(t) {
		for _, w := range o.workloads() {
			for _, c := range w.containers() {
				for _, e := range c.Env {
					if strings.HasPrefix(e.Name, "COORDSVC_") && !strings.Contains(help, "["+e.Name+"]") {
						t.Errorf("%s: coordsvc agent knows nothing of %s", name, e.Name)
					}
				}
			}
		}
	}
}

// Workers call the Service by the name that it has where the guide puts it.
func TestWorkersCallTheService(t *testing.T) {
	o := templated(t, "")
	i := slices.IndexFunc(o.services, func(s *core.Service) bool { return s.Spec.ClusterIP != core.ClusterIPNone })
	s := o.services[i]
	want := "http://" + s.Name + "." + s.Namespace + ".svc:" + strconv.Itoa(int(s.Spec.Ports[0].Port))
	for name := range examples(t) {
		o, w, c := worker(t, name)
		if got := environment(t, &o, w.template, &c, nil)["COORDSVC_SERVER"]; got != want {
			t.Errorf("%s calls %s, want %s", name, got, want)
		}
	}
}

// peer is what the tests look at of a peer.
type peer struct {
	Status      string            `json:"status"`
	Incarnation string            `json:"incarnation"`
	Labels      map[string]string `json:"labels"`
	Remaining   *float64          `json:"time_remaining_seconds"`
	Shutdown    *struct {
		Intent string `json:"intent"`
	} `json:"shutdown"`
}

// serve runs the service on a port of its own, and answers its URL.
func serve(t *testing.T) string {
	t.Helper()
	var listening net.ListenConfig
	l, err := listening.Listen(t.Context(), "tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	address := l.Addr().String()
	if err := l.Close(); err != nil {
		t.Fatal(err)
	}
	service := exec.CommandContext(t.Context(), program(t), "serve", "--listen", address, "--data-dir",
		filepath.Join(t.TempDir(), "data"))
	var log bytes.Buffer
	service.Stderr = &log
	service.Cancel = func() error { return service.Process.Signal(syscall.SIGTERM) }
	if err := service.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = service.Wait() // the test's context has ended, and with it the service
		if t.Failed() {
			t.Logf("the service's log:\n%s", &log)
		}
	})
	url := "http://" + address
	eventually(t, "the service is ready", func() bool { return get(t, url+"/readyz", nil) == http.StatusOK })
	return url
}

// get asks for JSON; 0 is a service that does not answer.
func get(t *testing.T, url string, into any) int {
	t.Helper()
	request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, url, http.NoBody)
	if err != nil {
		t.Fatal(err)
	}
	answer, err := http.DefaultClient.Do(request)
	if err != nil {
		return 0
	}
	defer answer.Body.Close()
	body, err := io.ReadAll(answer.Body)
	if err != nil {
		return 0
	}
	if into != nil && answer.StatusCode == http.StatusOK {
		if err := json.Unmarshal(body, into); err != nil {
			t.Fatalf("%v in %s", err, body)
		}
	}
	return answer.StatusCode
}

func eventually(t *testing.T, what string, holds func() bool) {
	t.Helper()
	ticker := time.NewTicker(50 * time.Millisecond)
	defer ticker.Stop()
	for end := time.Now().Add(testTimeout); time.Now().Before(end); <-ticker.C {
		if holds() {
			return
		}
	}
	t.Fatalf("after %s: not so: %s", testTimeout, what)
}

// inPlace is the text with the container's mounts replaced by directories of the test, in which there is the token.
func inPlace(t *testing.T, dir string, c *core.Container, text string) string {
	t.Helper()
	for _, m := range c.VolumeMounts {
		at := filepath.Join(dir, m.Name)
		if err := os.MkdirAll(at, 0o750); err != nil {
			t.Fatal(err)
		}
		if m.Name == "token" {
			if err := os.WriteFile(filepath.Join(at, "token"), []byte("a token\n"), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		text = regexp.MustCompile(regexp.QuoteMeta(m.MountPath)+`\b`).ReplaceAllLiteralString(text, at)
	}
	return text
}

func environ(of map[string]string) []string {
	env := []string{"PATH=" + os.Getenv("PATH")}
	for name, value := range of {
		env = append(env, name+"="+value)
	}
	return env
}

// The hook as it stands in the example, with the curl of this machine, against the service.
func TestThePreStopHookAnnouncesTheWorker(t *testing.T) {
	server := serve(t)
	o, w, c := worker(t, "worker-prestop.yaml")
	env := environment(t, &o, w.template, &c, map[string]string{"COORDSVC_SERVER": server})
	beat := func(incarnation string) {
		output(t, "heartbeat", "--server", server, "--group", env["GROUP"], "--instance-id", env["INSTANCE_ID"],
			"--incarnation", incarnation, "--subscription", "invoices")
	}
	beat("first")
	command := c.Lifecycle.PreStop.Exec.Command
	hook := exec.CommandContext(t.Context(), command[0], command[1], inPlace(t, t.TempDir(), &c, command[2]))
	hook.Env = environ(env)
	if out, err := hook.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	var p peer
	url := server + "/v1/peers/" + env["INSTANCE_ID"] + "?group=" + env["GROUP"]
	if status := get(t, url, &p); status != http.StatusOK || p.Status != "draining" ||
		p.Incarnation != "first" || p.Shutdown == nil || p.Shutdown.Intent != "graceful" {
		t.Fatalf("%d: %+v", status, p)
	}
	if window := float64(number(t, `^(\d+)$`, env["DRAIN_SECONDS"])); p.Remaining == nil || *p.Remaining > window ||
		*p.Remaining < window-testTimeout.Seconds() {
		t.Errorf("it has %v s left, want about %v", p.Remaining, window)
	}
	beat("restarted in its pod")
	get(t, url, &p)
	if p.Status != "healthy" {
		t.Errorf("after a restart it is %s", p.Status)
	}
}
