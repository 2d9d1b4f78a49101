//go:build compat

package compat

import (
	"encoding/json"
	"iter"
	"maps"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/klauspost/compress/zstd"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
	"github.com/coordsvc/coordsvc/internal/state/seal"
	"github.com/coordsvc/coordsvc/test/breaks"
	"github.com/coordsvc/coordsvc/test/program"
)

// encode adds the records of one family to all, under their stored keys.
func encode[R any](t *testing.T, all map[string]any, family string, records iter.Seq2[string, *R]) {
	t.Helper()
	for name, record := range records {
		key := []string{family}
		for _, part := range state.Parts(name) {
			key = append(key, url.PathEscape(part))
		}
		text, err := json.Marshal(record)
		require.NoError(t, err)
		all[strings.Join(key, "/")] = parse(t, string(text))
	}
}

func TestCompatRecordsLoadWithEveryField(t *testing.T) {
	t.Parallel()
	program.EachSince(t, program.Format1, checkRecords)
}

func checkRecords(t *testing.T, release program.Release) {
	t.Helper()
	var exported map[string][]byte
	require.NoError(t, json.Unmarshal([]byte(read(t, release.Recorded(t, "consul-store.json"))), &exported))
	unpacker, err := zstd.NewReader(nil)
	require.NoError(t, err)
	defer unpacker.Close()
	var keys seal.Keys
	if release.AtLeast(program.Format3) {
		keys, err = seal.Parse([]byte(read(t, release.Recorded(t, "secret-key"))))
		require.NoError(t, err)
	}
	records, released := map[string][]byte{}, map[string]any{}
	for key, value := range exported {
		if key, is := strings.CutPrefix(key, "record/"); is {
			records[key] = value
			if seal.IDOf(value) != seal.None {
				value, err = keys.Open(key, value)
				require.NoError(t, err)
			}
			if value[0] != '{' {
				value, err = unpacker.DecodeAll(value, nil)
				require.NoError(t, err)
			}
			released[key] = withoutRetired(key, parse(t, string(value)))
		}
	}
	s, current := state.New(), map[string]any{}
	s.Keys = keys
	require.NoError(t, s.Load(records))
	encode(t, current, "peer", s.Peers.All())
	encode(t, current, "past", s.Past.All())
	encode(t, current, "claim", s.Claims.All())
	encode(t, current, "assignment", s.Assignments.All())
	encode(t, current, "plan", s.Plans.All())
	encode(t, current, "conflict", s.Conflicts.All())
	encode(t, current, "election", s.Elections.All())
	encode(t, current, "directive", s.Directives.All())
	encode(t, current, "event", s.Events.All())
	encode(t, current, "webhook", s.Webhooks.All())
	encode(t, current, "due", s.Unsent.All())
	encode(t, current, "delivery", s.Deliveries.All())
	encode(t, current, "silence", s.Silences.All())
	encode(t, current, "withheld", s.Withheld.All())
	encode(t, current, "secret", s.Secrets.All())
	encode(t, current, "secret/workload", s.Workloads.All())
	encode(t, current, "secret/offer", s.Offers.All())
	encode(t, current, "secret/placement", s.Placements.All())
	encode(t, current, "secret/fleet", s.Fleets.All())
	encode(t, current, "secret/stall", s.Stalls.All())
	encode(t, current, "secret/terms", s.Terms.All())
	encode(t, current, "secret/member", s.Members.All())
	encode(t, current, "secret/runs", s.Runs.All())
	encode(t, current, "secret/audit", s.Audit.All())
	encode(t, current, "secret/credential", s.Credentials.All())
	encode(t, current, "secret/features", s.Features.All())
	encode(t, current, "secret/peer-alarm", s.PeerAlarms.All())
	encode(t, current, "secret/checkpoint", s.Checkpoints.All())
	encode(t, current, "secret/rollout", s.Rollouts.All())
	encode(t, current, "secret/former", s.FormerValues.All())
	encode(t, current, "secret/earlier", s.EarlierFormerValues.All())
	encode(t, current, "secret/outage", s.Outages.All())
	encode(t, current, "secret/crashes", s.Crashes.All())
	encode(t, current, "secret/watched-runs", s.WatchedRuns.All())
	encode(t, current, "secret/watched-rollout", s.WatchedRollouts.All())
	encode(t, current, "secret/watched-versions", s.WatchedVersions.All())
	encode(t, current, "secret/rollout-log", s.RolloutLogs.All())
	encode(t, current, "secret/suspension", s.Suspensions.All())
	encode(t, current, "secret/store-alarm", s.StoreAlarms.All())
	encode(t, current, "secret/bus-outage", s.BusOutages.All())
	encode(t, current, "secret/bus-trouble", s.BusAlarms.All())
	encode(t, current, "secret/checkpoint-alarm", s.CheckpointAlarms.All())
	encode(t, current, "secret/job", s.Jobs.All())
	encode(t, current, "secret/staffing", s.Staffings.All())
	encode(t, current, "secret/incident", s.Incidents.All())
	encode(t, current, "secret/reliability", s.Reliabilities.All())
	encode(t, current, "secret/cut", s.Cuts.All())
	require.Greater(t, len(released), 20)
	expectOutages(released)
	assert.Empty(t, missing("", released, current))
}

// expectOutages replaces the marks of open alarms by what a load makes of them.
func expectOutages(records map[string]any) {
	for key, record := range maps.Clone(records) {
		fields, _ := record.(map[string]any)
		if name, is := strings.CutPrefix(key, "secret/placement/"); is && fields["unserved"] != nil {
			records["secret/outage/"+name] = map[string]any{"event": "subscription.unserved"}
			delete(fields, "unserved")
		}
		if name, is := strings.CutPrefix(key, "secret/stall/"); is && fields["incident"] != nil {
			group, rest, _ := strings.Cut(name, "/")
			_, sub, _ := strings.Cut(rest, "/")
			records["secret/outage/"+group+"/"+sub] = map[string]any{
				"cause": string(state.Stalled), "incident": fields["incident"], "raised_in": fields["raised_in"],
			}
			delete(fields, "incident")
			delete(fields, "raised_in")
		}
		if strings.HasPrefix(key, "secret/outage/") {
			delete(fields, "counted_ns") // it is added to counted_to
		}
		if strings.HasPrefix(key, "secret/crashes/") && fields["alarm_id"] != nil {
			fields["loop"] = true
			delete(fields, "alarm_id")
		}
		if name, is := strings.CutPrefix(key, "peer/"); is && fields["last_of_group"] != nil {
			group, _, _ := strings.Cut(name, "/")
			records["secret/outage/"+group+"/"+url.PathEscape(state.AnyWork)] = map[string]any{
				"cause": string(state.LastWorkerLost),
			}
			delete(fields, "last_of_group")
		}
	}
}

// withoutRetired removes the fields that a loaded record does not have any more.
func withoutRetired(key string, record any) any {
	inheritAlarmKeys(record)
	parts := strings.Split(key, "/")
	for _, path := range slices.Concat(state.RetiredFields(parts[0]), state.RetiredFields(parts[0]+"/"+parts[1])) {
		remove(record, strings.Split(path, "."))
	}
	if fields, is := record.(map[string]any); is && parts[1] == "job" && fields["last"] != nil { // it moves to runs
		fields["runs"] = []any{fields["last"]}
		delete(fields, "last")
	}
	if fields, is := record.(map[string]any); is && fields["losses"] != nil { // they move to bad_runs
		if fields["bad_runs"] == nil {
			fields["bad_runs"] = fields["losses"]
		}
		delete(fields, "losses")
	}
	return record
}

// inheritAlarmKeys replaces the key of each message by that of its inherited incident.
func inheritAlarmKeys(value any) {
	fields, _ := value.(map[string]any)
	if later, wraps := fields["later"].(map[string]any); wraps {
		delete(fields, "later")
		maps.Copy(fields, later)
	}
	if kind, isKey := fields["alarm"].(string); isKey {
		group, _ := fields["group"].(string)
		clear(fields)
		fields["incident"], fields["incident_group"] = state.InheritedIncident(model.EventType(kind), group), group
	}
	for _, inner := range fields {
		inheritAlarmKeys(inner)
	}
}

func remove(value any, path []string) {
	switch value := value.(type) {
	case []any:
		for _, element := range value {
			remove(element, path)
		}
	case map[string]any:
		if len(path) == 1 {
			delete(value, path[0])
		} else {
			remove(value[path[0]], path[1:])
		}
	}
}

// The recorded stores do not have every field.
func TestCompatRecordsKeepEveryFieldAndItsType(t *testing.T) {
	t.Parallel()
	source, err := filepath.Abs("testdata/fields/main.go")
	require.NoError(t, err)
	fields := func(module string) []string {
		// The overlay puts the program into the module, where it may import internal packages.
		overlay := filepath.Join(t.TempDir(), "overlay.json")
		text, err := json.Marshal(map[string]any{"Replace": map[string]string{module + "/fields/main.go": source}})
		require.NoError(t, err)
		require.NoError(t, os.WriteFile(overlay, text, 0o600))
		return strings.Split(run(t, module, "go", "run", "-overlay", overlay, "fields/main.go"), "\n")
	}
	released, current := fields(program.BaselineSource(t, ".")), fields(program.Path(t, "."))
	require.Subset(t, released, []string{"webhook.headers{} string", "secret/placement.not_before string"})
	assert.Empty(t, slices.DeleteFunc(breaks.Lost(released, current), isRetired))
}

// isRetired takes a line such as "secret/placement.bad_runs[].position int".
func isRetired(field string) bool {
	field, _, _ = strings.Cut(strings.NewReplacer("[]", "", "{}", "").Replace(field), " ")
	family, path, _ := strings.Cut(field, ".")
	return slices.Contains(state.RetiredFields(family), strings.Replace(path, "losses.", "bad_runs.", 1))
}

func TestCompatReleaseKnowsEveryRecordFamily(t *testing.T) {
	t.Parallel()
	table := regexp.MustCompile(`newTable\[\w+\]\("([a-z-]+)"`)
	families := func(dir string) (all []string) {
		files, err := filepath.Glob(dir + "/*.go")
		require.NoError(t, err)
		for _, file := range slices.DeleteFunc(files, func(f string) bool { return strings.HasSuffix(f, "_test.go") }) {
			for _, m := range table.FindAllStringSubmatch(read(t, file), -1) {
				all = append(all, m[1])
			}
		}
		require.Contains(t, all, "peer")
		return all
	}
	const dir = "internal/state"
	assert.ElementsMatch(t, families(program.BaselineSource(t, dir)), families(program.Path(t, dir)),
		"a released replica cannot lead with a record of a new family; see CONTRIBUTING.md")
}
