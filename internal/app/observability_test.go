package app_test

import (
	"encoding/json"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"go.yaml.in/yaml/v4"
)

const observability = "../../deploy/observability/"

// Alerts and panels on names that nobody exports are silent for ever, and nobody notices.
func TestMetrics_EveryMetricOfTheAlertsAndTheDashboardIsExported(t *testing.T) {
	known := seriesOf(exported(t))
	for where, exprs := range map[string][]string{"the alerts": alertExprs(t), "the dashboard": dashboardExprs(t)} {
		require.Greater(t, len(exprs), 20, "expressions of %s", where)
		for _, expr := range exprs {
			q := readQuery(expr)
			require.NotEmpty(t, q.metrics, "%s: no metric in %s", where, expr)
			for metric, labels := range q.metrics {
				if metric == "up" { // Prometheus' own
					continue
				}
				if !assert.Contains(t, known, metric, "%s: %s", where, expr) {
					continue
				}
				for _, l := range labels {
					assert.Contains(t, append(known[metric], "job", "namespace", "instance"), l,
						"%s: %s has no such label: %s",
						where, metric, expr)
				}
			}
			for _, l := range q.grouped {
				assert.True(t, l == "job" || l == "namespace" || l == "instance" || q.anyHas(known, l),
					"%s: grouped by %s, which none of its metrics has: %s", where, l, expr)
			}
		}
	}
}

// What the service exports, somebody wanted to see.
func TestMetrics_TheDashboardShowsEveryMetricOfTheService(t *testing.T) {
	shown := map[string]bool{}
	for _, expr := range dashboardExprs(t) {
		for metric := range readQuery(expr).metrics {
			shown[regexp.MustCompile(`_(bucket|count|sum)$`).ReplaceAllString(metric, "")] = true
		}
	}
	for _, m := range typeLine.FindAllStringSubmatch(exported(t), -1) {
		if strings.HasPrefix(m[1], "coordsvc_") {
			assert.True(t, shown[m[1]], "no panel of the dashboard shows %s", m[1])
		}
	}
}

// The page can be loaded into any Grafana: nothing in it is one installation's own.
func TestGrafana_TheDashboardIsWellFormed(t *testing.T) {
	ids := map[int]string{}
	for _, p := range dashboardPanels(t) {
		assert.Empty(t, ids[p.ID], "%s has the id of another panel", p.Title)
		ids[p.ID] = p.Title
		assert.LessOrEqual(t, p.GridPos.X+p.GridPos.W, 24, p.Title)
		if p.Type == "row" {
			continue
		}
		assert.NotEmpty(t, p.Description, p.Title)
		assert.NotEmpty(t, p.Targets, p.Title)
		assert.Equal(t, "${datasource}", p.Datasource.UID, p.Title)
		for _, target := range p.Targets {
			assert.Equal(t, "${datasource}", target.Datasource.UID, p.Title)
		}
	}
}

type panel struct {
	ID                       int
	Type, Title, Description string
	Datasource               struct{ UID string }
	GridPos                  struct{ X, W int }
	Targets                  []struct {
		Expr       string
		Datasource struct{ UID string }
	}
	// Panels are those of a folded row.
	Panels []panel
}

func dashboardPanels(t *testing.T) []panel {
	t.Helper()
	raw, err := os.ReadFile(observability + "grafana/coordsvc.json")
	require.NoError(t, err)
	var board struct{ Panels []panel }
	require.NoError(t, json.Unmarshal(raw, &board))
	all := slices.Clone(board.Panels)
	for _, row := range board.Panels {
		all = append(all, row.Panels...)
	}
	return all
}

func dashboardExprs(t *testing.T) []string {
	t.Helper()
	var exprs []string
	for _, p := range dashboardPanels(t) {
		for _, target := range p.Targets {
			exprs = append(exprs, target.Expr)
		}
	}
	return exprs
}

func alertExprs(t *testing.T) []string {
	t.Helper()
	raw, err := os.ReadFile(observability + "prometheus/coordsvc.rules.yaml")
	require.NoError(t, err)
	var file struct {
		Groups []struct{ Rules []struct{ Expr string } }
	}
	require.NoError(t, yaml.Unmarshal(raw, &file))
	var exprs []string
	for _, g := range file.Groups {
		for _, r := range g.Rules {
			exprs = append(exprs, r.Expr)
		}
	}
	return exprs
}

var (
	seriesLine = regexp.MustCompile(`(?m)^([a-zA-Z_:][\w:]*)(?:\{(.*)\})? `)
	labelName  = regexp.MustCompile(`([a-zA-Z_]\w*)\s*(?:=~|!~|!=|=)`)
)

// seriesOf are the series of an exposition: the labels by name.
func seriesOf(text string) map[string][]string {
	known := map[string][]string{}
	for _, m := range seriesLine.FindAllStringSubmatch(text, -1) {
		labels := known[m[1]]
		for _, l := range labelName.FindAllStringSubmatch(quoted.ReplaceAllString(m[2], `""`), -1) {
			if !slices.Contains(labels, l[1]) {
				labels = append(labels, l[1])
			}
		}
		known[m[1]] = labels
	}
	return known
}

// query is what an expression of PromQL speaks of.
type query struct {
	// metrics are the labels that are asked for, by metric.
	metrics map[string][]string
	grouped []string
}

var (
	quoted   = regexp.MustCompile(`"(?:[^"\\]|\\.)*"`)
	window   = regexp.MustCompile(`\[[^\]]*\]`)
	grouping = regexp.MustCompile(`\b(?:by|without|on|ignoring|group_left|group_right)\s*\(([^)]*)\)`)
	word     = regexp.MustCompile(`\b([a-zA-Z_:][\w:]*)\s*(\(|\{[^}]*\})?`)
)

func readQuery(expr string) query {
	q := query{metrics: map[string][]string{}}
	expr = window.ReplaceAllString(quoted.ReplaceAllString(expr, `""`), "")
	for _, m := range grouping.FindAllStringSubmatch(expr, -1) {
		for l := range strings.SplitSeq(m[1], ",") {
			q.grouped = append(q.grouped, strings.TrimSpace(l))
		}
	}
	for _, m := range word.FindAllStringSubmatch(grouping.ReplaceAllString(expr, " "), -1) {
		name := m[1]
		if m[2] == "(" ||
			slices.Contains([]string{"and", "or", "unless", "offset", "bool", "sum", "min", "max", "count", "topk"},
				name) {
			continue
		}
		labels := q.metrics[name]
		for _, l := range labelName.FindAllStringSubmatch(m[2], -1) {
			labels = append(labels, l[1])
		}
		q.metrics[name] = labels
	}
	return q
}

// anyHas: a label is there to group by when one of the metrics has it.
func (q query) anyHas(known map[string][]string, label string) bool {
	for metric := range q.metrics {
		if slices.Contains(known[metric], label) {
			return true
		}
	}
	return false
}
