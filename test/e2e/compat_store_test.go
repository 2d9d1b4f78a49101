//go:build e2e && engines && compat

package e2e

import (
	"encoding/json"
	"flag"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/hashicorp/consul/api"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/test/engine"
	"github.com/coordsvc/coordsvc/test/program"
)

var recordRelease = flag.Bool("record-release", false, "write the files in testdata/released with the released program")

// storeCopy is an empty store that belongs to one test.
type storeCopy struct {
	// flags make the service use the store.
	flags []string
	// save writes the store into a file, and load reads it from one. save may be nil.
	save, load func(file string)
}

func embeddedCopy(t *testing.T, _ program.Release) storeCopy {
	t.Helper()
	dir := t.TempDir()
	tar := func(mode, file string) {
		out, err := exec.CommandContext(t.Context(), "tar", mode, file, "-C", dir, ".").CombinedOutput()
		require.NoError(t, err, "%s", out)
	}
	return storeCopy{
		flags: []string{"--data-dir", dir},
		save:  func(file string) { tar("-czf", file) },
		load:  func(file string) { tar("-xzf", file) },
	}
}

func consulCopy(t *testing.T, _ program.Release) storeCopy {
	t.Helper()
	address, cluster := consulOf(t).Addr(1), fmt.Sprint("released-", clusters.Add(1))
	consul, err := api.NewClient(&api.Config{Address: address, HttpClient: http.DefaultClient})
	require.NoError(t, err)
	prefix := "coordsvc/" + cluster + "/store/"
	return storeCopy{
		flags: []string{"--consul-addr", address, "--cluster", cluster},
		save: func(file string) {
			pairs, _, err := consul.KV().List(prefix, nil)
			require.NoError(t, err)
			exported := map[string][]byte{}
			for _, p := range pairs {
				exported[strings.TrimPrefix(p.Key, prefix)] = p.Value
			}
			writeJSON(t, file, exported)
		},
		load: func(file string) {
			for key, value := range readJSON[map[string][]byte](t, file) {
				set := &api.KVTxnOp{Verb: api.KVSet, Key: prefix + key, Value: value}
				_, _, _, err := consul.Txn().Txn(api.TxnOps{{KV: set}}, nil)
				require.NoError(t, err)
			}
		},
	}
}

// postgresCopy has the tables as the release creates them.
func postgresCopy(t *testing.T, release program.Release) storeCopy {
	t.Helper()
	db, schema := postgresOf(t), fmt.Sprint("released_", clusters.Add(1))
	statements, err := exec.CommandContext(t.Context(), release.Coordsvc(t),
		"store", "schema", "--postgres-schema", schema, "--role", "admin").Output()
	require.NoError(t, err)
	db.SQL(1, string(statements))
	return storeCopy{
		flags: []string{"--postgres-url", postgresURL(t), "--postgres-schema", schema, "--cluster", "released"},
		save: func(file string) {
			exported := map[string]json.RawMessage{}
			for _, table := range []string{"coordsvc_leases", "coordsvc_heads", "coordsvc_records"} {
				exported[table] = []byte(db.SQL(1, "SELECT json_agg(t) FROM "+schema+"."+table+" t"))
			}
			writeJSON(t, file, exported)
		},
		load: func(file string) {
			for table, rows := range readJSON[map[string]json.RawMessage](t, file) {
				db.SQL(1, fmt.Sprintf("INSERT INTO %[1]s SELECT * FROM json_populate_recordset(NULL::%[1]s, $$%s$$)",
					schema+"."+table, rows))
			}
		},
	}
}

// kubernetesCopy is the Secrets of a namespace. The next leader creates a Lease of its own.
func kubernetesCopy(t *testing.T, _ program.Release) storeCopy {
	t.Helper()
	k := engine.SharedKubernetes(t)
	namespace, flags := onKubernetes(t, k)
	secrets := "/api/v1/namespaces/" + namespace + "/secrets"
	return storeCopy{
		flags: append(flags, "--kubernetes-url", k.URL(), "--cluster", "released"),
		save: func(file string) {
			all := items(t, k.Call(t, http.MethodGet, secrets, nil))
			for _, secret := range all {
				for _, assigned := range strings.Fields("creationTimestamp managedFields namespace resourceVersion uid") {
					delete(secret["metadata"].(object), assigned)
				}
			}
			writeJSON(t, file, all)
		},
		load: func(file string) {
			for _, secret := range readJSON[[]object](t, file) {
				k.Call(t, http.MethodPost, secrets, secret)
			}
		},
	}
}

func writeJSON(t *testing.T, file string, value any) {
	t.Helper()
	text, err := json.MarshalIndent(value, "", " ")
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(file, append(text, '\n'), 0o600))
}

func readJSON[T any](t *testing.T, file string) (value T) {
	t.Helper()
	text, err := os.ReadFile(file)
	require.NoError(t, err)
	require.NoError(t, json.Unmarshal(text, &value))
	return value
}

func (c storeCopy) serve(t *testing.T, build string, flags ...string) *service {
	t.Helper()
	flags = slices.Concat(c.flags, timeless, []string{"--identity", "a", "--leader-wait", "1m"}, flags)
	s, err := tryServeWith(t, build, nil, t.TempDir(), flags...)
	require.NoError(t, err)
	return s
}

// engineCopy has no recording of its own. The release copies its recorded embedded store into the engine.
func engineCopy(name string) func(*testing.T, program.Release) storeCopy {
	return func(t *testing.T, release program.Release) storeCopy {
		t.Helper()
		flags := []string{"--store-url", engine.StartStore(t, name, 1).URL()}
		return storeCopy{flags: flags, load: func(file string) {
			from := embeddedCopy(t, release)
			from.load(file)
			args := slices.Concat([]string{"store", "copy", "--from", "embedded", "--to", name}, from.flags, flags)
			out, err := exec.CommandContext(t.Context(), release.Coordsvc(t), args...).CombinedOutput()
			require.NoError(t, err, "%s", out)
		}}
	}
}

// storeKinds has the first release of each store, and its file in testdata/released.
var storeKinds = map[string]struct {
	since  program.Release
	file   string
	create func(*testing.T, program.Release) storeCopy
}{
	"embedded":   {program.Oldest, "file-store.tar.gz", embeddedCopy},
	"consul":     {program.Oldest, "consul-store.json", consulCopy},
	"postgres":   {program.Second, "postgres-store.json", postgresCopy},
	"kubernetes": {program.Third, "kubernetes-store.json", kubernetesCopy},
	"etcd":       {program.Fourth, "file-store.tar.gz", engineCopy("etcd")},
	"zookeeper":  {program.Fourth, "file-store.tar.gz", engineCopy("zookeeper")},
	"redis":      {program.Fourth, "file-store.tar.gz", engineCopy("redis")},
}

func TestCompatReleasedStore(t *testing.T) {
	t.Parallel()
	program.EachSince(t, program.Oldest, func(t *testing.T, release program.Release) {
		for name, kind := range storeKinds {
			if !release.AtLeast(kind.since) {
				continue
			}
			t.Run(name, func(t *testing.T) {
				t.Parallel()
				store, file := kind.create(t, release), release.Recorded(t, kind.file)
				if release.AtLeast(program.Third) {
					store.flags = append(store.flags, "--secret-key-file", release.Recorded(t, "secret-key"))
				}
				switch {
				case !*recordRelease:
					store.load(file)
					checkReleasedStore(t, release, store)
				case store.save != nil:
					fillAll(t, store, release.Coordsvc(t))
					store.save(file)
				}
			})
		}
	})
}

func fillAll(t *testing.T, store storeCopy, build string) {
	t.Helper()
	fillTeam(t, store, build)
	settings := filepath.Join(t.TempDir(), "coordsvc.yaml")
	require.NoError(t, os.WriteFile(settings, []byte(mailSettings), 0o600))
	s := store.serve(t, build, "--stuck-after", "2s", "--config", settings)
	fillWatchedGroup(s)
	fillWorkload(s)
	fillStore(s)
	fillHistory(s)
	fillSteps(s)
	fillStepRecord(s)
	fillFormerValues(s)
	fillEarlierValues(s)
	fillReceivers(s)
	fillWatchedRollouts(s)
	fillCrashLoop(s)
	s.terminate()
}

// checkReleasedStore opens a store with this build, changes it, and opens it with the release again.
func checkReleasedStore(t *testing.T, release program.Release, store storeCopy) {
	t.Helper()
	reopen := func(s *service, build string) *service {
		before, epoch := contents(s, release), epochOf(s)
		s.terminate()
		s = store.serve(t, build)
		require.Equal(t, before, contents(s, release))
		assert.Greater(t, epochOf(s), epoch)
		return s
	}
	s := reopen(store.serve(t, release.Coordsvc(t)), binary)
	stored := contents(s, release)
	claim, term := stored["claims"][0], stored["elections"][0]
	s.call(200, http.MethodDelete, fmt.Sprint("/v1/claims/", claim["id"]), nil)
	next := s.post(201, "/v1/claims", object{"instance_id": "back", "subscription": claim["subscription"]})
	assert.Greater(t, next["fencing_token"], claim["fencing_token"])
	s.post(200, "/v1/elections/report/release", object{"identity": "survivor", "epoch": term["epoch"]})
	next = s.post(200, "/v1/elections/report/acquire", object{"identity": "back", "ttl_seconds": 3600})
	assert.Greater(t, next["epoch"], term["epoch"])
	s.beat("gone", object{"incarnation": "2"}) // restarted without its subscriptions
	if release != program.Oldest {
		continueWorkload(s)
	}
	if release.AtLeast(program.Third) {
		continueHistory(s, release)
	}
	if release.AtLeast(program.Fourth) {
		continueSteps(s, release)
	}
	if release.AtLeast(program.Fifth) {
		continueWatchedGroup(s)
	}
	if release.AtLeast(program.Sixth) {
		continueWatchedHistory(s)
	}
	reopen(s, release.Coordsvc(t))
}

func TestCompatElectionStaysInTheDefaultGroupUntilItIsFree(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	s, err := tryServeWith(t, program.Oldest.Coordsvc(t), nil, dir)
	require.NoError(t, err)
	acquire := func(identity string, ttl int) object {
		return s.post(200, "/v1/elections/e/acquire", object{"group": "g", "identity": identity, "ttl_seconds": ttl})
	}
	term := object{"group": "g", "identity": "holder", "epoch": acquire("holder", 600)["epoch"]}
	s.terminate()
	s = serve(t, dir)
	assert.Equal(t, term["epoch"], acquire("holder", 900)["epoch"])
	assert.Equal(t, "holder", acquire("rival", 600)["current_leader"])
	for _, call := range []string{"renew", "release", "release"} {
		assert.Equal(t, "default", s.post(200, "/v1/elections/e/"+call, term)["group"])
	}
	next := acquire("rival", 600)
	assert.Equal(t, []any{"g", true}, []any{next["group"], next["is_leader"]})
	assert.Greater(t, next["epoch"], term["epoch"])
}

func TestCompatTheOldestReleaseLeadsOnAStoreWithPlacementsAndKeepsThem(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	beat := func(s *service) object {
		return s.beat("w", object{"incarnation": "1", "can_serve": []string{"s"}, "subscriptions": []string{"s"}})
	}
	s := serve(t, dir, timeless...)
	s.call(http.StatusOK, http.MethodPut, "/v1/workloads/default", object{"subscriptions": []string{"s", "u"}})
	list := beat(s)["serve"]
	require.Len(t, list, 1)
	s.terminate()

	s, err := tryServeWith(t, program.Oldest.Coordsvc(t), nil, dir, timeless...)
	require.NoError(t, err)
	assert.Equal(t, "healthy", beat(s)["status"])
	s.terminate()

	s = serve(t, dir, timeless...)
	assert.Equal(t, list, beat(s)["serve"])
	assert.Equal(t, []any{"s", "u"}, s.get("/v1/workloads/default")["subscriptions"])
}

func TestCompatTheReleaseTakesAnOpenRangeForNoNameAndKeepsMembers(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	beat := func(s *service) object {
		return s.beat("w", object{"incarnation": "1", "can_serve": []string{"s", "t-{..}"}})
	}
	s := serve(t, dir, timeless...)
	s.call(http.StatusOK, http.MethodPatch, "/v1/workloads/default/subscriptions",
		object{"put": []object{{"subscription": "t-1", "config": "kept"}}})
	eventually(t, "it gets both", func() bool { return len(asList(beat(s)["serve"])) == 2 })
	s.terminate()

	s, err := tryServeWith(t, program.Second.Coordsvc(t), nil, dir, timeless...)
	require.NoError(t, err)
	s.beat("other", object{"incarnation": "1", "can_serve": []string{"s"}})
	for _, x := range items(t, s.get("/v1/workloads/default/subscriptions")) {
		assert.Contains(t, []any{"s", "t-1"}, x["subscription"])
	}
	s.terminate()

	s = serve(t, dir, timeless...)
	assert.Equal(t, "kept", s.get("/v1/workloads/default/subscriptions/t-1")["config"])
}
