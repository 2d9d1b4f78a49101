package cli

import (
	"strings"
	"testing"
	"unicode/utf16"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/client/rest"
)

func TestReadWorkloads_GivesTheSameHoweverTheFileWasSaved(t *testing.T) {
	t.Parallel()
	const clean = "group: orders\nsubscriptions:\n  - p-{0..3}\n  - 007\nalert_after: 1m\nplace: no\n"
	wide := []byte{0xff, 0xfe}
	for _, unit := range utf16.Encode([]rune(clean)) {
		wide = append(wide, byte(unit), byte(unit>>8))
	}
	for _, text := range []string{
		clean, "\ufeff" + clean, strings.ReplaceAll(clean, "\n", " \r\n"), string(wide), "---\n" + clean + "---\n",
		`{"group": "orders", "subscriptions": [" p-{0..3}", "007"], "alert_after": "60s", "place": false}`,
	} {
		got, err := readWorkloads("-", strings.NewReader(text))
		require.NoError(t, err, "%q", text)
		assert.Equal(t, []declaration{{"orders", rest.WorkloadRequest{
			Subscriptions: []string{"p-{0..3}", "007"}, AlertAfterSeconds: new(60.0), Place: new(false),
		}}}, got, "%q", text)
	}
}

func TestReadWorkloads_NamesTheMistake(t *testing.T) {
	t.Parallel()
	const group = "group: g\nsubscriptions: [s]\n"
	for text, want := range map[string]string{
		"":                                      "declares no workload",
		"group: g\n":                            "needs group and subscriptions",
		"group: g\nsubscriptions: [p-{0..3}]\n": "put a range in quotes",
		group + "alert_after: 30\n":             `line 3: "30" is not a duration`,
		group + "alertafter: 30s\n":             "line 3: field alertafter not found (did you mean alert_after?)",
		group + "alert_after_seconds: 30\n":     "did you mean alert_after?",
		"- group: g\n":                          "separate workloads with a line ---",
		group + "---\n" + group:                 "appears twice",
	} {
		_, err := readWorkloadFiles([]string{"-"}, strings.NewReader(text))
		assert.ErrorContains(t, err, want)
	}
}
