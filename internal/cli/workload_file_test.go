package cli

import (
	"encoding/json"
	"strings"
	"testing"
	"unicode/utf16"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/client/rest"
)

// readWorkloads returns the workloads of a file, without their origins.
func readWorkloads(text string) ([]declaration, error) {
	r := setupReader{stdin: strings.NewReader(text), getenv: func(string) string { return "" }}
	err := r.readAll([]string{"-"})
	for i := range r.workloads {
		r.workloads[i].origin = origin{}
	}
	return r.workloads, err
}

func TestReadWorkloads_GivesTheSameHoweverTheFileWasSaved(t *testing.T) {
	t.Parallel()
	const clean = "group: orders\nsubscriptions:\n  - p-{0..3}\n  - 007\nalert_after: 1m\nplace: no\n"
	wide := []byte{0xff, 0xfe}
	for _, unit := range utf16.Encode([]rune(clean)) {
		wide = append(wide, byte(unit), byte(unit>>8))
	}
	for _, text := range []string{
		clean, "\ufeff" + clean, strings.ReplaceAll(clean, "\n", " \r\n"), string(wide), "---\n" + clean + "---\n",
		strings.Replace(clean, "1m", "!!int 1m", 1),
		clean + "start_within:\nlogs_url: null\n",
		"<<: {alert_after: 1m, place: yes}\ngroup: orders\nsubscriptions: ['p-{0..3}', 007]\nplace: no\n",
		`{"group": "orders", "subscriptions": [" p-{0..3}", "007"], "alert_after": "60s", "place": false}`,
		`{"group": "orders", "subscriptions": ["p-{0..3}", "007"], "alert_after": "1m", "place": false,
			"min_workers": null, "start_within": null, "logs_url": null}`,
	} {
		got, err := readWorkloads(text)
		require.NoError(t, err, "%q", text)
		assert.Equal(t, []declaration{{group: "orders", request: rest.WorkloadRequest{
			Subscriptions: []string{"p-{0..3}", "007"}, AlertAfterSeconds: new(60.0), Place: new(false),
			Jobs: &map[string]float64{},
		}}}, got, "%q", text)
	}
}

func TestReadWorkloads_FollowsAnAlias(t *testing.T) {
	t.Parallel()
	const text = "group: g\nsubscriptions: []\nalert_after: &wait 1m\nstart_within: *wait\n"
	got, err := readWorkloads(text)
	require.NoError(t, err)
	assert.Equal(t, new(60.0), got[0].request.StartWithinSeconds)
}

func TestReadWorkloads_NamesTheMistake(t *testing.T) {
	t.Parallel()
	const group = "group: g\nsubscriptions: [s]\n"
	for text, want := range map[string]string{
		"":                                      "declares no workload",
		"group: g\n":                            "needs group and subscriptions",
		"group: g\nsubscriptions: [p-{0..3}]\n": "put a range or a variable in quotes",
		"group: g\nsubscriptions: stock\n":      "into a list: [a, b]",
		group + "alert_after: 30\n":             `-: line 3: "30" is not a duration`,
		"group: g\njobs: {backup: 25}\n":        `"25" is not a duration`,
		"group: g\njobs: [backup]\n":            "jobs: {backup: 25h}",
		"group: g\njobs: {backup}\n":            "jobs: {backup: 25h}",
		group + "alertafter: 30s\n":             "line 3: there is no setting alertafter (did you mean alert_after?)",
		group + "z: 1\na: 2\n":                  "line 3: there is no setting z\nline 4: there is no setting a",
		group + "alert_after: [1s]\n":           "is not a duration such as 30s",
		group + "place: maybe\n":                "line 3: cannot read !!str `maybe` into bool",
		group + "place: no\nplace: no\n":        "line 4: place appears twice",
		group + "alert_after_seconds: 30\n":     "did you mean alert_after?",
		`{"group":"g","counts":{},"alert":1}`:   `unknown field "alert"`,
		"- group: g\n":                          "separate the objects with a line ---",
		group + "---\n" + group:                 "appears twice",
	} {
		_, err := readWorkloads(text)
		assert.ErrorContains(t, err, want)
	}
}

func TestWorkloadFile_IsReadBackAsItWas(t *testing.T) {
	t.Parallel()
	w := rest.Workload{
		Group: "no", Subscriptions: []string{"a,b", "007", "p-{0..3}", `q: "x" # y`}, AlertAfterSeconds: 1.5,
		StartWithinSeconds: 86400, ReturnWithinSeconds: 90, ReportWithinSeconds: new(0.0), WhenCutOff: rest.CutOffStop,
		LogsURL:            new(`https://logs.example/?q={pod="{instance_id}"}#x`),
		KeepRemovedSeconds: new(60.0), DismissAfterSeconds: new(0.0), SharedSubscriptions: new(true),
		MaxBehindSeconds: new(300.0), StableForSeconds: new(5.0), Jobs: &map[string]float64{"007": 90000, "a: b": 1.5},
	}
	asYAML, err := workloadFile(&w)
	require.NoError(t, err)
	asJSON, err := json.Marshal(w)
	require.NoError(t, err)
	for _, text := range []string{asYAML, string(asJSON)} {
		got, err := readWorkloads(text)
		require.NoError(t, err, text)
		assert.Equal(t, []declaration{{group: "no", request: rest.WorkloadRequest{
			LogsURL: w.LogsURL, Jobs: w.Jobs,
			Subscriptions: w.Subscriptions, AlertAfterSeconds: new(1.5), StartWithinSeconds: new(86400.0),
			ReturnWithinSeconds: new(90.0), ReportWithinSeconds: new(0.0), Place: new(false), WhenCutOff: &w.WhenCutOff,
			KeepRemovedSeconds: new(60.0), DismissAfterSeconds: new(0.0), SharedSubscriptions: new(true),
			StableForSeconds: new(5.0), MaxBehindSeconds: new(300.0),
		}}}, got, text)
	}
}
