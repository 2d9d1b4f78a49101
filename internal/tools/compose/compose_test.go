package compose

import (
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/compose-spec/compose-go/v2/cli"
	"github.com/compose-spec/compose-go/v2/types"
)

// root is the repository, ours the image that is built from it.
const (
	root = "../../.."
	ours = "coordsvc:local"
)

// pinned is the name of an image that stays what it is, as far as tags go.
var pinned = regexp.MustCompile(`:\d+\.\d+\.\d+(-[a-z]+)?$`)

// onPostgres replaces Consul.
var onPostgres = filepath.Join(root, "deploy", "compose", "postgres.yml")

func project(t *testing.T, overrides ...string) *types.Project {
	t.Helper()
	return load(t, append([]string{filepath.Join(root, "docker-compose.yml")}, overrides...)...)
}

func load(t *testing.T, files ...string) *types.Project {
	t.Helper()
	options, err := cli.NewProjectOptions(files, cli.WithProfiles([]string{"*"}),
		cli.WithEnv([]string{"RABBITMQ_PASSWORD=a/@% #", "POSTGRES_PASSWORD=a/@% #", "SECRETS_GROUP=1000"}))
	if err != nil {
		t.Fatal(err)
	}
	p, err := options.LoadProject(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	return p
}

func TestTheExampleIsTaken(t *testing.T) {
	p := load(t, filepath.Join(root, "deploy", "examples", "compose", "compose.yaml"))
	for name, s := range p.Services {
		if s.Image == ours {
			checkConfig(t, &s, "auth_file: ")
			continue
		}
		args := slices.Insert(slices.Clone(s.Command[1:]), slices.Index(s.Command, "--")-1, "--help")
		if out, err := exec.CommandContext(t.Context(), binary(t), args...).CombinedOutput(); err != nil {
			t.Errorf("%s: coordsvc %q: %v\n%s", name, args, err, out)
		}
	}
}

func TestEveryServiceIsHardenedAndWatched(t *testing.T) {
	checkHardened(t, project(t))
	checkHardened(t, project(t, onPostgres))
}

func checkHardened(t *testing.T, p *types.Project) {
	t.Helper()
	if len(p.Services) < 6 {
		t.Fatalf("only %d services", len(p.Services))
	}
	numeric := regexp.MustCompile(`^[1-9]\d*:[1-9]\d*$`)
	for name, s := range p.Services {
		if !numeric.MatchString(s.User) {
			t.Errorf("%s runs as %q, want a number other than root's", name, s.User)
		}
		if !s.ReadOnly || !slices.Equal(s.CapDrop, []string{"ALL"}) ||
			!slices.Contains(s.SecurityOpt, "no-new-privileges:true") || s.Privileged {
			t.Errorf("%s: read-only %t, dropped capabilities %v, security options %v", name, s.ReadOnly, s.CapDrop,
				s.SecurityOpt)
		}
		if s.HealthCheck == nil {
			t.Errorf("%s has no health check, nor says that it has none", name)
		}
		for other, d := range s.DependsOn {
			check := p.Services[other].HealthCheck
			if d.Condition != types.ServiceConditionHealthy || check == nil || check.Disable || len(check.Test) == 0 {
				t.Errorf("%s waits for %s to be %q, which has the health check %v", name, other, d.Condition, check)
			}
		}
		for _, port := range s.Ports {
			if port.HostIP != "127.0.0.1" {
				t.Errorf("%s is published on %q, want loopback: nobody is asked for credentials", name, port.HostIP)
			}
		}
	}
}

func TestEveryImageIsPinned(t *testing.T) {
	for name, s := range project(t).Services {
		if s.Image != ours && !pinned.MatchString(s.Image) {
			t.Errorf("%s runs %s, want a full version", name, s.Image)
		}
	}
}

// What is set must be a setting that the binary knows, with a value that it takes: it refuses to start otherwise.
func TestTheSettingsAreTaken(t *testing.T) {
	checkSettings(t, project(t), "consul_addr: consul:8500")
	p := project(t, onPostgres)
	checkSettings(t, p, "postgres_url: postgres://coordsvc@postgres:5432/coordsvc")
	if _, left := p.Services["consul"]; left {
		t.Error("Consul runs beside PostgreSQL")
	}
}

func checkSettings(t *testing.T, p *types.Project, store string) {
	t.Helper()
	checked := 0
	for _, s := range p.Services {
		if s.Image != ours || !slices.Equal(command(&s), []string{"serve"}) {
			continue
		}
		checkConfig(t, &s, store)
		checked++
	}
	if checked != 3 {
		t.Errorf("%d replicas", checked)
	}
}

func checkConfig(t *testing.T, s *types.ServiceConfig, want string) {
	t.Helper()
	check := exec.CommandContext(t.Context(), binary(t), "config", "check")
	for key, value := range s.Environment {
		if key == "COORDSVC_AUTH_FILE" {
			value = new(filepath.Join(t.TempDir(), "tokens.yaml"))
			add := exec.CommandContext(t.Context(), binary(t), "token", "new", "--auth-file", *value, "--name", "a",
				"--scope", "admin")
			if out, err := add.CombinedOutput(); err != nil {
				t.Fatalf("%v\n%s", err, out)
			}
		}
		check.Env = append(check.Env, key+"="+*value)
	}
	if out, err := check.CombinedOutput(); err != nil || !strings.Contains(string(out), want) {
		t.Errorf("%s: %v\n%s", s.Name, err, out)
	}
}

// Asked for its help in addition, the binary first looks at the flags that it is given.
func TestTheCommandsAndHealthChecksAreTaken(t *testing.T) {
	for name, s := range project(t).Services {
		if s.Image != ours {
			continue
		}
		calls := [][]string{command(&s)}
		if test := s.HealthCheck.Test; len(test) > 0 {
			if test[0] != "CMD" || test[1] != "/coordsvc" {
				t.Errorf("%s: the health check %q needs more than the image has", name, test)
				continue
			}
			calls = append(calls, test[2:])
		}
		for _, args := range calls {
			out, err := exec.CommandContext(t.Context(), binary(t),
				append(slices.Clone(args), "--help")...).CombinedOutput()
			if err != nil || !strings.Contains(string(out), "coordsvc "+args[0]) {
				t.Errorf("%s: coordsvc %q: %v\n%s", name, args, err, out)
			}
		}
	}
}

// command is what a service of our image runs: the image's own command unless it says otherwise.
func command(s *types.ServiceConfig) []string {
	if len(s.Command) > 0 {
		return s.Command
	}
	return []string{"serve"}
}

// HAProxy itself reads the balancer's configuration. That it does not find the replicas here is no fault.
func TestTheBalancersConfigurationIsValid(t *testing.T) {
	path, err := exec.LookPath("haproxy")
	if err != nil {
		path = "/usr/sbin/haproxy"
	}
	out, err := exec.CommandContext(t.Context(), path, "-c", "-f",
		filepath.Join(root, "deploy", "haproxy.cfg")).CombinedOutput()
	if err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	for line := range strings.Lines(string(out)) {
		if strings.Contains(line, "[WARNING]") && !strings.Contains(line, "could not resolve address") {
			t.Error(line)
		}
	}
}
