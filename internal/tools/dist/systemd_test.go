package dist

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/coreos/go-systemd/v22/unit"
)

const installed = "/usr/local/bin/coordsvc"

// service is the unit as it is published.
func service(t *testing.T) map[string][]string {
	t.Helper()
	sections, err := unit.DeserializeSections(strings.NewReader(string(file(t, "linux/amd64",
		"systemd/coordsvc.service"))))
	if err != nil {
		t.Fatal(err)
	}
	values := map[string][]string{}
	var names []string
	for _, s := range sections {
		names = append(names, s.Section)
		for _, e := range s.Entries {
			values[e.Name] = append(values[e.Name], e.Value)
		}
	}
	if !slices.Equal(names, []string{"Unit", "Service", "Install"}) {
		t.Fatalf("the unit has the sections %q", names)
	}
	return values
}

func TestTheServiceMayWriteToItsDirectoryAndNothingElse(t *testing.T) {
	got := service(t)
	for name, want := range map[string]string{
		"ExecStart": installed + " serve", "LimitCORE": "0",
		"EnvironmentFile": "-/etc/coordsvc/coordsvc.env", "StateDirectory": "coordsvc", "StateDirectoryMode": "0700",
		"UMask": "0077", "WantedBy": "multi-user.target", "DynamicUser": "yes", "NoNewPrivileges": "yes",
		"ProtectSystem": "strict", "ProtectHome": "yes", "ProtectProc": "invisible", "ProtectClock": "yes",
		"ProtectControlGroups": "yes", "ProtectHostname": "yes", "ProtectKernelLogs": "yes",
		"ProtectKernelModules": "yes", "ProtectKernelTunables": "yes", "PrivateDevices": "yes", "PrivateTmp": "yes",
		"PrivateUsers": "yes", "PrivateMounts": "yes", "RemoveIPC": "yes", "RestrictNamespaces": "yes",
		"RestrictRealtime": "yes", "RestrictSUIDSGID": "yes", "LockPersonality": "yes", "MemoryDenyWriteExecute": "yes",
		"SystemCallArchitectures": "native", "CapabilityBoundingSet": "", "AmbientCapabilities": "",
		"RestrictAddressFamilies": "AF_INET AF_INET6 AF_UNIX",
	} {
		if !slices.Equal(got[name], []string{want}) {
			t.Errorf("%s=%q, not %q", name, got[name], want)
		}
	}
	if want := []string{"@system-service", "~@privileged @resources"}; !slices.Equal(got["SystemCallFilter"], want) {
		t.Errorf("SystemCallFilter=%q, not %q", got["SystemCallFilter"], want)
	}
	for _, opens := range []string{"ReadWritePaths", "User", "BindPaths"} {
		if len(got[opens]) > 0 {
			t.Errorf("%s=%q undoes it", opens, got[opens])
		}
	}
}

// The service promises to stop within 10 s. systemd must not be quicker, nor start again what was misconfigured.
func TestTheServiceIsGivenTheTimeToStop(t *testing.T) {
	got := service(t)
	seconds, err := strconv.Atoi(strings.Join(got["TimeoutStopSec"], ""))
	if err != nil || seconds <= 10 {
		t.Errorf("TimeoutStopSec=%q: %v", got["TimeoutStopSec"], err)
	}
	if !slices.Equal(got["Restart"], []string{"on-failure"}) ||
		!slices.Equal(got["RestartPreventExitStatus"], []string{"2"}) {
		t.Errorf("Restart=%q, RestartPreventExitStatus=%q", got["Restart"], got["RestartPreventExitStatus"])
	}
	wrong := exec.CommandContext(t.Context(), program(t), "serve", "--heartbeat-timeout", "soon")
	if out, err := wrong.CombinedOutput(); err == nil || wrong.ProcessState.ExitCode() != 2 {
		t.Errorf("a wrong setting ends with %v, not with 2: %s", err, out)
	}
}

// Every variable that the unit or its file of settings names is a setting, also those that are commented out.
func TestTheServiceTakesTheSettingsOfItsFiles(t *testing.T) {
	variable := regexp.MustCompile(`(?m)^(?:# )?(COORDSVC_[A-Z_]+=.*)$`)
	environ := []string{"PATH=" + os.Getenv("PATH")}
	for _, m := range variable.FindAllSubmatch(file(t, "linux/amd64", "systemd/coordsvc.env"), -1) {
		environ = append(environ, string(m[1]))
	}
	if len(environ) < 5 {
		t.Fatalf("the file names only %q", environ)
	}
	environ = append(environ, strings.ReplaceAll(service(t)["Environment"][0], "%S", "/var/lib"))
	check := exec.CommandContext(t.Context(), program(t), "config", "check")
	check.Env = environ
	out, err := check.CombinedOutput()
	if err != nil {
		t.Fatalf("config check: %v\n%s", err, out)
	}
	if !regexp.MustCompile(`(?m)^data_dir: /var/lib/coordsvc +# environment COORDSVC_DATA_DIR$`).Match(out) {
		t.Errorf("the store is not in the state directory:\n%s", out)
	}
}

// The tests above read the unit by a parser; where systemd is, it has the last word.
func TestSystemdHasNothingToSay(t *testing.T) {
	text := string(file(t, "linux/amd64", "systemd/coordsvc.service"))
	if strings.Count(text, installed) != 1 {
		t.Fatalf("the unit names %s not once", installed)
	}
	analyze, err := exec.LookPath("systemd-analyze")
	if err != nil {
		return
	}
	// It wants the program to be there.
	name := filepath.Join(t.TempDir(), "coordsvc.service")
	if err := os.WriteFile(name, []byte(strings.ReplaceAll(text, installed, program(t))), 0o644); err != nil {
		t.Fatal(err)
	}
	if out, err := exec.CommandContext(t.Context(), analyze, "verify", "--man=no", name).CombinedOutput(); err != nil ||
		len(out) > 0 {
		t.Errorf("systemd-analyze verify: %v\n%s", err, out)
	}
	// In tenths: 0 is a service that can do nothing, 9.6 one without any of this.
	if out, err := exec.CommandContext(t.Context(), analyze, "security", "--offline=true", "--threshold=15",
		"--no-pager", name).CombinedOutput(); err != nil {
		t.Errorf("systemd-analyze security: %v\n%s", err, out)
	}
}
