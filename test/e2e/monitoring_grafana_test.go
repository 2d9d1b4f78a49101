//go:build e2e && engines

package e2e

import (
	"cmp"
	"encoding/json"
	"net/http"
	"os"
	"regexp"
	"slices"
	"strings"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

type grafanaPanel struct {
	Title   string
	Targets []struct{ Expr string }
	Panels  []grafanaPanel // of a folded row
}

type grafanaDashboard struct {
	Annotations struct{ List []struct{ Expr string } }
	Templating  struct {
		List []struct{ Name, Type, Definition, AllValue string }
	}
	Panels []grafanaPanel
}

var labelValuesQuery = regexp.MustCompile(`^label_values\((.*), (\w+)\)$`)

// variablesOf expands "All" as Grafana does: to the variable's allValue, or else to the values that its query finds.
func (p *prometheus) variablesOf(board *grafanaDashboard) (_ *strings.Replacer, choices map[string][]string) {
	p.t.Helper()
	pairs := []string{"$__rate_interval", "15s"}
	choices = map[string][]string{}
	for _, v := range board.Templating.List {
		if v.Type != "query" {
			continue
		}
		query := labelValuesQuery.FindStringSubmatch(v.Definition)
		require.NotNil(p.t, query, v.Definition)
		samples, err := p.query(strings.NewReplacer(pairs...).Replace(query[1]))
		require.NoError(p.t, err)
		for _, s := range samples {
			choices[v.Name] = append(choices[v.Name], s.Metric[query[2]])
		}
		all := regexp.QuoteMeta(strings.Join(choices[v.Name], "\n"))
		all = "(" + strings.NewReplacer("\n", "|", `\`, `\\`).Replace(all) + ")"
		pairs = append(pairs, "$"+v.Name, cmp.Or(v.AllValue, all))
	}
	return strings.NewReplacer(pairs...), choices
}

// drawsGrafana runs the dashboard's queries, while a group is down whose workers have never started.
func (p *prometheus) drawsGrafana(s *service) {
	p.t.Helper()
	raw, err := os.ReadFile(observability + "grafana/coordsvc.json")
	require.NoError(p.t, err)
	var board grafanaDashboard
	require.NoError(p.t, json.Unmarshal(raw, &board))
	s.call(http.StatusOK, http.MethodPut, "/v1/workloads/unstarted",
		object{"subscriptions": []string{"ledger"}, "alert_after_seconds": 1})
	eventually(p.t, "Prometheus knows that the group is down", func() bool {
		return p.value(`coordsvc_group_health{group="unstarted",health="down"}`) == 1
	})
	variables, choices := p.variablesOf(&board)
	assert.Contains(p.t, choices["group"], "unstarted")

	results := map[string][]sample{}
	var asked, filled int
	ask := func(title, expr string) {
		samples, err := p.query(variables.Replace(expr))
		require.NoError(p.t, err, expr)
		results[title] = samples
		asked++
		filled += min(len(samples), 1)
	}
	for _, a := range board.Annotations.List {
		ask("", a.Expr)
	}
	for _, top := range board.Panels {
		for _, panel := range slices.Concat(top.Panels, []grafanaPanel{top}) {
			for _, target := range panel.Targets {
				ask(panel.Title, target.Expr)
			}
		}
	}
	assert.Greater(p.t, filled, asked*3/4, "panels with something in them, of %d", asked)
	require.Len(p.t, results["Groups in trouble"], 1)
	assert.Equal(p.t, "1", results["Groups in trouble"][0].Value[1])
	require.Len(p.t, results["Which groups are in trouble"], 1)
	assert.Equal(p.t, "unstarted", results["Which groups are in trouble"][0].Metric["group"])
}
