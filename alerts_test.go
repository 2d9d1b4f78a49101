package coordsvc_test

import (
	"os"
	"slices"
	"strings"
	"testing"

	"go.yaml.in/yaml/v4"
)

// alert is one rule of deploy/observability.
type alert struct {
	Alert, Expr string
	For         string
	Labels      map[string]string
	Annotations map[string]string
}

const rulesDir = "deploy/observability/prometheus/"

func alerts(t *testing.T) []alert {
	t.Helper()
	raw, err := os.ReadFile(rulesDir + "coordsvc.rules.yaml")
	if err != nil {
		t.Fatal(err)
	}
	var file struct {
		Groups []struct {
			Name  string
			Rules []alert
		}
	}
	if err := yaml.Unmarshal(raw, &file); err != nil {
		t.Fatal(err)
	}
	var all []alert
	for _, g := range file.Groups {
		all = append(all, g.Rules...)
	}
	if len(all) == 0 {
		t.Fatal("no alert found")
	}
	return all
}

// Somebody is woken by an alert: it says how bad it is, what it is, and where the way out is written.
func TestEveryAlertSaysWhatToDo(t *testing.T) {
	t.Parallel()
	raw, err := os.ReadFile("docs/runbooks.md")
	if err != nil {
		t.Fatal(err)
	}
	runbooks := string(raw)
	const page = "{{ with $externalLabels.coordsvc_url }}{{ . }}/{{ end }}docs/runbooks.md"
	for _, a := range alerts(t) {
		if !slices.Contains([]string{"critical", "warning"}, a.Labels["severity"]) {
			t.Errorf("%s has the severity %q, not critical or warning", a.Alert, a.Labels["severity"])
		}
		for _, name := range []string{"summary", "description"} {
			if a.Annotations[name] == "" {
				t.Errorf("%s has no %s", a.Alert, name)
			}
		}
		doc, anchor, _ := strings.Cut(a.Annotations["runbook_url"], "#")
		if doc != page || !slices.Contains(anchors(runbooks), anchor) {
			t.Errorf("%s: its runbook_url %q is no section of docs/runbooks.md", a.Alert, a.Annotations["runbook_url"])
		}
	}
}

// promtool runs the tests; that there is one for each alert, and that it expects it to fire, is seen here.
func TestEveryAlertIsTested(t *testing.T) {
	t.Parallel()
	raw, err := os.ReadFile(rulesDir + "coordsvc_test.yaml")
	if err != nil {
		t.Fatal(err)
	}
	for _, a := range alerts(t) {
		if !strings.Contains(string(raw), `{ labels: '{alertname="`+a.Alert+`"}'`) {
			t.Errorf("%scoordsvc_test.yaml does not expect %s to fire", rulesDir, a.Alert)
		}
	}
}
