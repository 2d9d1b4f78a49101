package cli

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/client/rest"
)

// readDirectory saves files in a new directory, and reads it.
func readDirectory(t *testing.T, files map[string]string) (setup, error) {
	t.Helper()
	dir := t.TempDir()
	for name, text := range files {
		path := filepath.Join(dir, name)
		require.NoError(t, os.MkdirAll(filepath.Dir(path), 0o700))
		require.NoError(t, os.WriteFile(path, []byte(text), 0o600))
	}
	variables := map[string]string{"CHAT": "https://chat.example/s3cret\n", "TOKEN": "a$b", "BLANK": " "}
	r := setupReader{getenv: func(name string) string { return variables[name] }}
	err := r.readAll([]string{dir})
	return r.setup, err
}

func TestSetupReader_TakesSecretsFromVariablesAndFiles(t *testing.T) {
	t.Parallel()
	got, err := readDirectory(t, map[string]string{
		"team/chat.YML": "webhook: chat\nurl: ${CHAT}\nrouting_key: ${file:key}\ntemplate: ${file:body.json}\n" +
			"headers:\n  Authorization: Bearer ${TOKEN}$$\n---\ngroup: g\nsubscriptions: []\n",
		"team/key":           "\ufeffk3y\r\n",
		"team/body.json":     `{"text": "{{text}} $5"}`,
		"README.md":          "This is no YAML: [",
		".github/ci.yaml":    "on: push",
		"commented-out.yaml": "# group: old\n",
	})
	require.NoError(t, err)
	assert.Len(t, got.workloads, 1)
	require.Len(t, got.webhooks, 1)
	assert.Equal(t, rest.WebhookRequest{
		URL: "https://chat.example/s3cret", RoutingKey: new("k3y"), Template: new(`{"text": "{{text}} $5"}`),
		Headers: &map[string]string{"Authorization": "Bearer a$b$"},
	}, got.webhooks[0].request)
}

func TestSetupReader_NamesTheFileAndLineOfAMistake(t *testing.T) {
	t.Parallel()
	const chat = "webhook: chat\nurl: ${CHAT}\n"
	for text, want := range map[string]string{
		"webhook: chat\nurl: ${SLACK}\n":  "a.yaml: line 2: the variable SLACK is not set",
		chat + "secret: ${BLANK}\n":       "a.yaml: line 3: the variable BLANK is not set, or is empty",
		chat + "secret: ${TOKEN\n":        "a.yaml: line 3: write a variable as ${NAME}",
		chat + "secret: ${file:absent}\n": "a.yaml: line 3: ",
		chat + "group: [orders]\n":        "a.yaml: line 3: a webhook has no setting group (did you mean groups?)",
		chat + "groups:\n# - orders\n":    "a.yaml: line 3: groups is empty",
		chat + "groups: ['${TOKEN}']\n":   "a.yaml: line 3: groups cannot have a variable",
		chat + "groups: orders\n":         "a.yaml: line 3: cannot read !!str `orders` into a list",
		chat + "headers: {A: ${TOKEN}}\n": "put a range or a variable in quotes",
		chat + "---\n" + chat:             `a.yaml: line 4: the webhook "chat" appears twice`,
		"name: chat\nurl: ${CHAT}\n":      "a.yaml: line 2: a webhook needs its name",
		"# nothing\n":                     "declares no workload and no webhook",
	} {
		_, err := readDirectory(t, map[string]string{"a.yaml": text})
		require.ErrorContains(t, err, want, text)
		assert.NotContains(t, err.Error(), "s3cret")
	}
}

func TestSetupReader_ReportsTheMistakesOfAllFiles(t *testing.T) {
	t.Parallel()
	_, err := readDirectory(t, map[string]string{"a.yaml": "group: a", "b.yaml": "\ngroup: b"})
	assert.Regexp(t, `a.yaml: line 1: .*\n.*b.yaml: line 2: `, err)
}

func TestWorkloadFile_HasOnlyTheSettingsThatApplyOrAreSet(t *testing.T) {
	t.Parallel()
	watched, err := workloadFile(&rest.Workload{
		Watched: new(true), KeepRemovedSeconds: new(60.0), WhenCutOff: rest.CutOffContinue,
	})
	require.NoError(t, err)
	assert.Contains(t, watched, "shared_subscriptions: ")
	assert.Contains(t, watched, "keep_removed: 1m")
	assert.NotContains(t, watched, "when_cut_off")

	placed, err := workloadFile(&rest.Workload{Capacity: &rest.Capacity{Workers: 1}, WhenCutOff: rest.CutOffContinue})
	require.NoError(t, err)
	assert.Contains(t, placed, "when_cut_off: continue")
	assert.NotContains(t, placed, "shared_subscriptions")
}
