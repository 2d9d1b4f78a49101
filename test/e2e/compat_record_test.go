//go:build e2e && engines && compat

package e2e

import (
	"flag"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/test/program"
)

// This file writes the baseline's stored data into testdata/released. scripts/record-release runs it.

var recordRelease = flag.Bool("record-release", false, "write the baseline's files in testdata/released")

// groupSettings let a worker of "mail" time out, and leave "full" room for one checkpoint.
const groupSettings = "groups: {mail: {heartbeat_timeout: 10s}, full: {max_checkpoints: 1}}"

// fillAll writes the records of every store format.
func fillAll(t *testing.T, store storeCopy, build string) {
	t.Helper()
	fillRewoundAlarm(t, store, build)
	fillTeam(t, store, build)
	settings := filepath.Join(t.TempDir(), "coordsvc.yaml")
	require.NoError(t, os.WriteFile(settings, []byte(groupSettings), 0o600))
	flags := []string{"--stuck-after", "2s", "--config", settings}
	s := store.serve(t, build, flags...)
	fillFailingRollout(s)
	fillWatchedGroup(s)
	fillLostGroup(s)
	fillWorkload(s)
	fillStore(s)
	fillHistory(s)
	fillSteps(s)
	fillStepRecord(s)
	fillFormerValues(s)
	fillEarlierValues(s)
	fillReceivers(s)
	fillWatchedRollouts(s)
	fillCanary(s)
	fillJobs(s)
	fillReplacement(s)
	fillPagedGroup(s)
	fillWorkerAlarms(s)
	fillUnsavedAlarm(s)
	fillBadResults(s)
	fillPastIncidents(s)
	fillReopenedRollout(s)
	fillRolloutOfFailingMessages(s)
	fillCrashLoop(s)
	s.terminate()
	fillServiceAlarms(t, store, build, flags)
}

// output returns what a build's command prints.
func output(t *testing.T, build string, args ...string) []byte {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), build, args...)
	cmd.Stderr = t.Output()
	out, err := cmd.Output()
	require.NoError(t, err)
	return out
}

func recordStoredData(t *testing.T) {
	t.Helper()
	release, build := program.Baseline(), program.BaselineCoordsvc(t)
	recordSchema(t, release, build)
	recordTokenFile(t, release, build)
	for _, kind := range storeKinds {
		t.Run(kind.name, func(t *testing.T) {
			t.Parallel()
			store := kind.empty(t, release)
			fillAll(t, store, build)
			store.save(release.Recorded(t, kind.file))
			recordContents(t, kind, release, build)
		})
	}
}

func recordSchema(t *testing.T, release program.Release, build string) {
	t.Helper()
	statements := output(t, build, "store", "schema", "--postgres-schema", recordedSchema, "--role", "admin")
	require.NoError(t, os.WriteFile(release.Recorded(t, schemaFile), statements, 0o600))
}

// recordContents writes what a release shows of its recorded store. Of the embedded store, it also writes a backup and
// the exports.
func recordContents(t *testing.T, kind storeKind, release program.Release, build string) {
	t.Helper()
	s := kind.recorded(t, release).serve(t, build)
	writeJSON(t, kind.contentsFile(t, release), storeContents{epochOf(s), contents(s, release)})
	if kind.name != embeddedKind.name {
		return
	}
	output(t, build, "store", "backup", release.Recorded(t, backupFile), "--server", s.url)
	for _, export := range exportKinds {
		text := output(t, build, append([]string{"workload", "export", "--server", s.url}, export.args...)...)
		require.NoError(t, os.WriteFile(release.Recorded(t, export.file), text, 0o600))
	}
}

// otherCallers are the entries that people add to a token file by hand.
const otherCallers = `service_accounts:
  - {namespace: orders, name: invoices, scope: worker, groups: [orders], bind_to_pod: true}
identities:
  - {claims: {groups: platform}, scope: admin}
  - {claims: {groups: shop-team}, scope: operator, groups: [shop]}
`

// recordTokenFile writes a token file, and its tokens by name. TestCompatReleasedTokenFile has the expected rights.
func recordTokenFile(t *testing.T, release program.Release, build string) {
	t.Helper()
	file, tokens := release.Recorded(t, "tokens.yaml"), map[string]string{}
	add := func(name string, args ...string) {
		words := strings.Fields(string(output(t, build,
			append([]string{"token", "new", "--auth-file", file, "--name", name}, args...)...)))
		tokens[name] = words[len(words)-1]
	}
	add("root", "--scope", "admin")
	add("shop-worker", "--scope", "worker", "--group", "shop", "--instance", "w-*")
	add("limited", "--scope", "viewer", "--expires", "2035-01-31", "--rate-limit", "5")
	add("signup", "--scope", "members", "--group-pattern", "feed*")
	written, err := os.ReadFile(file)
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(file, append(written, otherCallers...), 0o600))
	writeJSON(t, release.Recorded(t, "tokens.json"), tokens)
}
