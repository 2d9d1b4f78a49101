//go:build e2e && engines

package e2e

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/test/program"
)

const observability = "../../deploy/observability/"

// ofTheMachine are alerts about how fast the machine is, which is busy with other tests: whether they fire
// here says nothing. The timed tier has the machine to itself, and checks them too.
var ofTheMachine = []string{"CoordsvcPauses", "CoordsvcSlowCommits", "CoordsvcSlowHeartbeats"}

// The rules are those that operators get, with a second in place of the minutes that they wait.
func TestAlertsFireAboutARealServiceInARealPrometheus(t *testing.T) {
	t.Parallel()
	s := serve(t, t.TempDir())
	s.call(http.StatusOK, http.MethodPut, "/v1/workloads/orders",
		object{"subscriptions": []string{}, "alert_after_seconds": 1})
	for i := range 4 {
		s.keepBeating(fmt.Sprintf("worker-%d", i),
			always(object{"group": "orders", "subscriptions": []string{fmt.Sprintf("orders-%d", i)}}))
	}
	p := scrapeWith(t, s)
	eventually(t, "Prometheus has looked five times", func() bool {
		return p.value(`sum(count_over_time(coordsvc_peers{status="healthy"}[1m]))`) >= 5 && p.evaluated()
	})
	healthy, err := p.firing()
	require.NoError(t, err)
	require.Empty(t, healthy, "nothing is wrong")

	// A peer leaves, and no other takes its subscription over.
	s.beat("worker-lost", object{"group": "orders", "subscriptions": []string{"invoices"}})
	s.call(http.StatusAccepted, http.MethodPost, "/v1/shutdowns", object{
		"group": "orders", "instance_id": "worker-lost", "intent": "graceful", "finished": true,
	})
	p.awaitOnly("CoordsvcAlarm")
	orphans := p.alert("CoordsvcAlarm")
	assert.Equal(t, "orders", orphans.Labels["group"])
	assert.Equal(t, "critical", orphans.Labels["severity"])
	assert.Equal(t, "Work of orders is not getting done.", orphans.Annotations["summary"])
	assert.Equal(t, s.url+"/docs/runbooks.md#coordsvcalarm", orphans.Annotations["runbook_url"])
	s.keepBeating("worker-survivor", always(object{"group": "orders", "subscriptions": []string{"invoices"}}))
	p.awaitOnly()

	// A peer goes on working after the time that it asked for.
	stop := s.keepBeating("worker-late", always(object{"group": "orders", "in_flight_count": 3}))
	s.call(http.StatusAccepted, http.MethodPost, "/v1/shutdowns", object{
		"group": "orders", "instance_id": "worker-late", "intent": "graceful", "drain_timeout_seconds": 1,
	})
	p.awaitOnly("CoordsvcPeersOverdue")
	stop()
	s.beat("worker-late", object{"group": "orders", "subscriptions": []string{}, "in_flight_count": 0})
	p.awaitOnly()
	p.drawsGrafana(s)
	p.awaitOnly("CoordsvcSubscriptionsUnserved")

	s.kill()
	p.awaitOnly("CoordsvcDown", "CoordsvcReplicaDown")
	assert.Equal(t, strings.TrimPrefix(s.url, "http://"), p.alert("CoordsvcReplicaDown").Labels["instance"])
	ever := p.names(`count by (alertname) (count_over_time(ALERTS{alertstate="firing"}[10m]))`)
	assert.Equal(t, []string{
		"CoordsvcAlarm", "CoordsvcDown", "CoordsvcPeersOverdue", "CoordsvcReplicaDown",
		"CoordsvcSubscriptionsUnserved",
	}, ever, "what fired at any time")
}

// prometheus is one run of it.
type prometheus struct {
	t      *testing.T
	url    string
	client *http.Client
}

// firingAlert is one alert as its API tells it.
type firingAlert struct {
	State               string
	Labels, Annotations map[string]string
}

// scrapeWith starts a Prometheus that looks at a service every second.
func scrapeWith(t *testing.T, s *service) *prometheus {
	t.Helper()
	dir := t.TempDir()
	rules, err := os.ReadFile(observability + "prometheus/coordsvc.rules.yaml")
	require.NoError(t, err)
	waits := regexp.MustCompile(`(?m)^( +for: ).+$`)
	require.Greater(t, len(waits.FindAll(rules, -1)), 10)
	require.NoError(t, os.WriteFile(filepath.Join(dir, "coordsvc.rules.yaml"),
		waits.ReplaceAll(rules, []byte("${1}1s")), 0o600))
	config := "global: { scrape_interval: 1s, scrape_timeout: 900ms, evaluation_interval: 1s,\n" +
		"  external_labels: { coordsvc_url: '" + s.url + "' } }\n" +
		"rule_files: [coordsvc.rules.yaml]\n" +
		"scrape_configs: [{ job_name: coordsvc, static_configs: [{ targets: ['" + strings.TrimPrefix(s.url, "http://") +
		"'] }] }]\n"
	require.NoError(t, os.WriteFile(filepath.Join(dir, "prometheus.yml"), []byte(config), 0o600))

	cmd := exec.CommandContext(context.WithoutCancel(t.Context()), program.Need(t, "prometheus"),
		"--config.file="+filepath.Join(dir, "prometheus.yml"), "--storage.tsdb.path="+filepath.Join(dir, "data"),
		"--web.listen-address=127.0.0.1:0")
	pipe, err := cmd.StderrPipe()
	require.NoError(t, err)
	require.NoError(t, cmd.Start())
	p := &prometheus{t: t, client: &http.Client{Timeout: 10 * time.Second, Transport: &http.Transport{}}}
	address, ended := make(chan string, 1), make(chan struct{})
	go func() {
		defer close(ended)
		listening := regexp.MustCompile(`msg="Listening on" address=(\S+)`)
		for lines := bufio.NewScanner(pipe); lines.Scan(); {
			if m := listening.FindStringSubmatch(lines.Text()); m != nil {
				address <- m[1]
			}
		}
		_, _ = io.Copy(io.Discard, pipe)
		_ = cmd.Wait()
	}()
	t.Cleanup(func() {
		_ = cmd.Process.Signal(syscall.SIGTERM)
		<-ended
		p.client.CloseIdleConnections()
	})
	select {
	case a := <-address:
		p.url = "http://" + a
	case <-ended:
		require.Fail(t, "Prometheus did not start")
	case <-time.After(patience):
		require.Fail(t, "Prometheus does not listen")
	}
	return p
}

// get asks the API.
func (p *prometheus) get(path string, data any) error {
	req, err := http.NewRequestWithContext(context.Background(), http.MethodGet, p.url+"/api/v1/"+path, http.NoBody)
	if err != nil {
		return err
	}
	resp, err := p.client.Do(req)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	var answer struct {
		Status, Error string
		Data          json.RawMessage
	}
	if err := json.NewDecoder(resp.Body).Decode(&answer); err != nil {
		return fmt.Errorf("%s: %s: %w", path, resp.Status, err)
	}
	if answer.Status != "success" {
		return fmt.Errorf("%s: %s", path, answer.Error)
	}
	return json.Unmarshal(answer.Data, data)
}

// sample is one element of an instant vector.
type sample struct {
	Metric map[string]string
	Value  [2]any
}

func (p *prometheus) query(expr string) ([]sample, error) {
	var data struct{ Result []sample }
	err := p.get("query?query="+url.QueryEscape(expr), &data)
	return data.Result, err
}

// value is that of the only sample, 0 for none.
func (p *prometheus) value(expr string) float64 {
	samples, err := p.query(expr)
	if err != nil || len(samples) != 1 {
		return 0
	}
	var v float64
	_, _ = fmt.Sscan(fmt.Sprint(samples[0].Value[1]), &v)
	return v
}

// names are the alerts of a vector, without those of the machine, in order.
func (p *prometheus) names(expr string) []string {
	p.t.Helper()
	samples, err := p.query(expr)
	require.NoError(p.t, err)
	all := map[string]bool{}
	for _, s := range samples {
		all[s.Metric["alertname"]] = true
	}
	return sortedNames(all)
}

// sortedNames leaves out those of the machine.
func sortedNames(alerts map[string]bool) []string {
	for _, name := range ofTheMachine {
		delete(alerts, name)
	}
	return slices.Sorted(maps.Keys(alerts))
}

// evaluated: every rule was, and without an error.
func (p *prometheus) evaluated() bool {
	var data struct {
		Groups []struct{ Rules []struct{ Health string } }
	}
	if err := p.get("rules", &data); err != nil || len(data.Groups) == 0 {
		return false
	}
	for _, g := range data.Groups {
		for _, r := range g.Rules {
			if r.Health != "ok" {
				return false
			}
		}
	}
	return true
}

func (p *prometheus) alerts() ([]firingAlert, error) {
	var data struct{ Alerts []firingAlert }
	err := p.get("alerts", &data)
	return slices.DeleteFunc(data.Alerts, func(a firingAlert) bool { return a.State != "firing" }), err
}

// firing are the names of the alerts that fire now, without those of the machine.
func (p *prometheus) firing() ([]string, error) {
	alerts, err := p.alerts()
	names := map[string]bool{}
	for _, a := range alerts {
		names[a.Labels["alertname"]] = true
	}
	return sortedNames(names), err
}

// awaitOnly waits until these alerts fire, and no other.
func (p *prometheus) awaitOnly(names ...string) {
	p.t.Helper()
	var last []string
	var err error
	deadline := time.Now().Add(patience / 2)
	eventually(p.t, "an answer about what fires", func() bool {
		last, err = p.firing()
		return err == nil && slices.Equal(last, names) || time.Now().After(deadline)
	})
	require.NoError(p.t, err)
	require.Equal(p.t, names, last, "the alerts that fire")
}

func (p *prometheus) alert(name string) firingAlert {
	p.t.Helper()
	alerts, err := p.alerts()
	require.NoError(p.t, err)
	for _, a := range alerts {
		if a.Labels["alertname"] == name {
			return a
		}
	}
	require.Fail(p.t, name+" does not fire")
	return firingAlert{}
}
