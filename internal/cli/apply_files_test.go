package cli

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/client/rest"
)

// readDirectory saves files in a new directory, and reads it.
func readDirectory(t *testing.T, files map[string]string) (setup, error) {
	t.Helper()
	return readSetup(saveFiles(t, files))
}

// saveFiles makes a link for a text that begins with an arrow.
func saveFiles(t *testing.T, files map[string]string) (dir string) {
	t.Helper()
	dir = t.TempDir()
	for name, text := range files {
		path := filepath.Join(dir, name)
		require.NoError(t, os.MkdirAll(filepath.Dir(path), 0o700))
		if target, isLink := strings.CutPrefix(text, "-> "); isLink {
			require.NoError(t, os.Symlink(target, path))
		} else {
			require.NoError(t, os.WriteFile(path, []byte(text), 0o600))
		}
	}
	return dir
}

func readSetup(paths ...string) (setup, error) {
	variables := map[string]string{"CHAT": "https://chat.example/s3cret\n", "TOKEN": "a$b", "BLANK": " "}
	r := setupReader{getenv: func(name string) string { return variables[name] }}
	err := r.readAll(paths)
	return r.setup, err
}

func TestSetupReader_TakesSecretsFromVariablesAndFiles(t *testing.T) {
	t.Parallel()
	got, err := readDirectory(t, map[string]string{
		"team/chat.YML": "webhook: chat\nurl: ${CHAT}\nrouting_key: ${file:key}\ntemplate: ${file:body.json}\n" +
			"headers:\n  Authorization: Bearer ${TOKEN}$$\n---\ngroup: g\nsubscriptions: []\n",
		"team/key":           "\ufeffk3y\r\n",
		"team/body.json":     `{"$schema": "{{text}} $5"}`,
		"README.md":          "This is no YAML: [",
		".github/ci.yaml":    "on: push",
		"commented-out.yaml": "# group: old\n",
	})
	require.NoError(t, err)
	assert.Len(t, got.workloads, 1)
	require.Len(t, got.webhooks, 1)
	assert.Equal(t, rest.WebhookRequest{
		URL: "https://chat.example/s3cret", RoutingKey: new("k3y"), Template: new(`{"$schema": "{{text}} $5"}`),
		Headers: &map[string]string{"Authorization": "Bearer a$b$"},
	}, got.webhooks[0].request)
}

func TestSetupReader_NamesTheFileAndLineOfAMistake(t *testing.T) {
	t.Parallel()
	const chat = "webhook: chat\nurl: ${CHAT}\n"
	for _, c := range [][2]string{
		{"webhook: chat\nurl: ${SLACK}\n", "a.yaml: line 2: the variable SLACK is not set"},
		{chat + "secret: ${BLANK}\n", "a.yaml: line 3: the variable BLANK is not set, or is empty"},
		{chat + "secret: ${TOKEN\n", "a.yaml: line 3: in secret, write a variable as ${NAME}"},
		{chat + "secret: ${file:absent}\n", "a.yaml: line 3: "},
		{chat + "group: [orders]\n", "a.yaml: line 3: a webhook has no setting group (did you mean groups?)"},
		{chat + "groups:\n# - orders\n", "a.yaml: line 3: groups is empty"},
		{chat + "groups: ['${TOKEN}']\n", "a.yaml: line 3: groups cannot have a variable"},
		{chat + "groups: orders\n", "a.yaml: line 3: cannot read !!str `orders` into a list"},
		{chat + "headers: {A: ${TOKEN}}\n", "put a range or a variable in quotes"},
		{chat + "---\n" + chat, `a.yaml: line 4: the webhook "chat" appears twice`},
		{"name: chat\nurl: ${CHAT}\n", "a.yaml: line 2: a webhook needs its name"},
		{chat + "routing_key: k9$s3cret\n", "a.yaml: line 3: in routing_key, write a variable as ${NAME}"},
		{"webhook: chat\nurl: $CHAT\n", "a.yaml: line 2: in url, write a variable as ${NAME}"},
		{chat + "template: '{\"a\": \"$TOKEN\"}'\n", "a.yaml: line 3: in template, write a variable as ${NAME}"},
		{"group: shop-$TOKEN\nsubscriptions: []\n", "a.yaml: line 1: group cannot have a variable such as $TOKEN"},
		{"group: g\nsubscriptions: ['a-${UNSET}']\n", "a.yaml: line 2: subscriptions cannot have a variable"},
		{"group: g\nsubscriptions:\n\t- a\n", "Line 3 has a tab"},
		{"group:\u00a0g\nsubscriptions: []\n", "Line 1 has a no-break space"},
		{"apiVersion: v1\nkind: List\ngroup: g\nsubscriptions: []\n", "there is no setting apiVersion"},
		{"apiVersion: v1\nkind: List\n", "declares no workload and no webhook"},
		{chat + "group: g\nsubscriptions: []\n", "line 1: put a line --- between a webhook and a workload"},
		{"# nothing\n", "declares no workload and no webhook"},
	} {
		text, want := c[0], c[1]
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

func TestFilesIn_FollowsLinksAndStopsAtWhatItCannotRead(t *testing.T) {
	t.Parallel()
	mounted := map[string]string{ // as Kubernetes mounts a ConfigMap, with a loop and a second way to one file
		"..2027/alarms/chat.yaml": "webhook: chat\nurl: ${CHAT}\n", "..2027/shop.yaml": "group: g\nsubscriptions: []\n",
		"..data": "-> ..2027", "alarms": "-> ..data/alarms", "shop.yaml": "-> ..data/shop.yaml",
		"loop": "-> .", "same": "-> alarms",
	}
	got, err := readDirectory(t, mounted)
	require.NoError(t, err)
	assert.Equal(t, []int{1, 1}, []int{len(got.workloads), len(got.webhooks)})

	mounted["shared"] = "-> ../not-checked-out"
	_, err = readDirectory(t, mounted)
	assert.ErrorContains(t, err, "shared: no such file or directory")
}

func TestSetupReader_ReadsOrdinaryFilesAsTheyAreMeant(t *testing.T) {
	t.Parallel()
	dir := saveFiles(t, map[string]string{
		"kustomization.yaml": "resources: [a]\n",
		"service.yaml":       "apiVersion: v1\nkind: Service\n",
		"python.json":        "{\n\t" + `"group": "g", "subscriptions": ["\ud83d\ude80\/", "$all", "price-${1..2}"]}`,
	})
	for _, paths := range [][]string{{dir}, {dir + "/kustomization.yaml", dir + "/python.json"}} {
		got, err := readSetup(paths...)
		require.NoError(t, err)
		require.Len(t, got.workloads, 1)
		assert.Equal(t, []string{"🚀/", "$all", "price-${1..2}"}, got.workloads[0].request.Subscriptions)
	}
}

func TestSetupReader_KeepsItsErrorsShort(t *testing.T) {
	t.Parallel()
	const workload = "group: g\nsubscriptions: []\n"
	long := strings.Repeat("x", 100_000)
	for _, c := range [][2]string{
		{strings.Repeat(workload, 20_000), "line 3: group appears twice; remove one, or put a line ---"},
		{strings.Repeat(workload+"---\n", 20_000), "and 19,989 more"},
		{workload + "alert_after: " + long, "is not a duration"},
		{"group: &a " + long + "\nsubscriptions:\n" + strings.Repeat("- *a\n", 20_000), "1000 aliases"},
		{"{\n\"group\": \"g\"\n\"subscriptions\": []}", "line 3: this is not JSON"},
	} {
		text, want := c[0], c[1]
		_, err := readDirectory(t, map[string]string{"a.json": text})
		require.ErrorContains(t, err, want)
		assert.Less(t, len(err.Error()), 5000)
	}
}

func FuzzParseDocuments(f *testing.F) {
	f.Add(`{"group": "g", "subscriptions": ["a", 1, null]}` + "\n---\n{}")
	f.Add("webhook: a\nurl: ${CHAT}\nheaders: {a: $$}")
	f.Fuzz(func(t *testing.T, text string) {
		documents, _ := parseDocuments("a.json", text)
		for _, document := range documents {
			assert.Positive(t, document.Line)
			_ = checkShape(origin{"a.json", document})
		}
	})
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
