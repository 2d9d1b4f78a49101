//go:build e2e && engines && compat

package e2e

import (
	"fmt"
	"maps"
	"net/http"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/test/program"
)

// This file opens what each release has stored. It runs no released program, because testdata/released also has what
// that program showed of each store.

// storeKind is a kind of store, with its first release and its file in testdata/released.
type storeKind struct {
	name   string
	since  program.Release
	file   string
	create func(*testing.T, program.Release) storeCopy
}

var embeddedKind = storeKind{"embedded", program.Format1, "file-store.tar.gz", embeddedCopy}

var storeKinds = []storeKind{
	embeddedKind,
	{"consul", program.Format1, "consul-store.json", consulCopy},
	{"postgres", program.Format2, "postgres-store.json", postgresCopy},
	{"kubernetes", program.Format3, "kubernetes-store.json", kubernetesCopy},
	{"etcd", program.Format4, "etcd-store.json", etcdCopy},
	{"zookeeper", program.Format4, "zookeeper-store.json", zookeeperCopy},
	{"redis", program.Format4, "redis-store.json", redisCopy},
}

// empty returns a new store, with the key that a release's records need.
func (k storeKind) empty(t *testing.T, release program.Release) storeCopy {
	t.Helper()
	store := k.create(t, release)
	if release.AtLeast(program.Format3) {
		store.flags = append(store.flags, "--secret-key-file", release.Recorded(t, "secret-key"))
	}
	return store
}

// recorded returns a copy of the store that a release wrote.
func (k storeKind) recorded(t *testing.T, release program.Release) storeCopy {
	t.Helper()
	store := k.empty(t, release)
	store.load(release.Recorded(t, k.file))
	return store
}

// contentsFile has what a release showed of its recorded store.
func (k storeKind) contentsFile(t *testing.T, release program.Release) string {
	t.Helper()
	return release.Recorded(t, k.name+"-contents.json")
}

// storeContents is what a service shows of its store.
type storeContents struct {
	Epoch float64             `json:"epoch"`
	Lists map[string][]object `json:"lists"`
}

func TestCompatReleasedStore(t *testing.T) {
	t.Parallel()
	if *recordRelease {
		recordStoredData(t)
		return
	}
	for _, kind := range storeKinds {
		t.Run(kind.name, func(t *testing.T) {
			t.Parallel()
			program.EachSince(t, kind.since, func(t *testing.T, release program.Release) {
				store, want := kind.recorded(t, release), readJSON[storeContents](t, kind.contentsFile(t, release))
				s := store.serve(t, binary)
				require.Equal(t, withoutJobRuns(want.Lists), contents(s, release))
				assert.Greater(t, epochOf(s), want.Epoch)
				continueAll(s, release)
				reopen(s, store, binary, release)
			})
		})
	}
}

// reopen stops a service, and checks that a build finds the same contents in its store.
func reopen(s *service, store storeCopy, build string, writer program.Release) *service {
	before, epoch := contents(s, writer), epochOf(s)
	s.terminate()
	s = store.serve(s.t, build)
	require.Equal(s.t, before, contents(s, writer))
	assert.Greater(s.t, epochOf(s), epoch)
	return s
}

// continueAll goes on with the work that a release has left in its store.
func continueAll(s *service, writer program.Release) {
	stored := contents(s, writer)
	claim, term := stored["claims"][0], stored["elections"][0]
	s.call(200, http.MethodDelete, fmt.Sprint("/v1/claims/", claim["id"]), nil)
	next := s.post(201, "/v1/claims", object{"instance_id": "back", "subscription": claim["subscription"]})
	assert.Greater(s.t, next["fencing_token"], claim["fencing_token"])
	s.post(200, "/v1/elections/report/release", object{"identity": "survivor", "epoch": term["epoch"]})
	next = s.post(200, "/v1/elections/report/acquire", object{"identity": "back", "ttl_seconds": 3600})
	assert.Greater(s.t, next["epoch"], term["epoch"])
	s.beat("gone", object{"incarnation": "2"}) // restarted without its subscriptions
	if writer.AtLeast(program.Format2) {
		continueWorkload(s)
	}
	if writer.AtLeast(program.Format3) {
		continueHistory(s, writer)
	}
	if writer.AtLeast(program.Format4) {
		continueSteps(s)
	}
	if writer.AtLeast(program.Format5) {
		continueWatchedGroup(s, writer)
	}
	if writer.AtLeast(program.Format6) {
		continueWatchedHistory(s)
	}
	if writer.AtLeast(program.Format7) {
		continueTeams(s)
	}
	if writer.AtLeast(program.Format8) {
		continueAlarmedWork(s)
	}
	if writer.AtLeast(program.Format9) {
		continueIncidents(s)
	}
}

func TestCompatReleasedBackup(t *testing.T) {
	t.Parallel()
	program.EachSince(t, program.Format3, func(t *testing.T, release program.Release) {
		store := embeddedKind.empty(t, release)
		got := operate(t, "", append([]string{"store", "restore", release.Recorded(t, backupFile)}, store.flags...)...)
		require.Zero(t, got.code, got.err)

		want := readJSON[storeContents](t, embeddedKind.contentsFile(t, release))
		s := store.serve(t, binary)
		// A restore drops the workers of its time, with their runs, claims and orphans.
		for _, list := range []string{
			"audit", "workloads/tenants/members", "workloads/feeds/checkpoints", "webhooks",
			"events?type=peer.draining",
		} {
			for _, recorded := range want.Lists[list] {
				fields := strings.Join(slices.Collect(maps.Keys(recorded)), " ")
				assert.True(t, slices.ContainsFunc(items(t, s.get("/v1/"+list)), func(item object) bool {
					return reflect.DeepEqual(only(s, item, fields), recorded)
				}), "%s lacks %v", list, recorded)
			}
		}
		assert.Subset(t, s.get("/v1/workloads/shop"), want.Lists["workload"][0])
		assert.Subset(t, s.get(tenants+"/subscriptions/t-1"), only(s, want.Lists["member"][0], "config pause"))
		assert.Greater(t, epochOf(s), want.Epoch)
	})
}

const backupFile = "store.backup"

// exportKinds are the recorded exports, each with its first release and its arguments for `workload export`.
var exportKinds = []struct {
	file  string
	since program.Release
	args  []string
}{
	{"export.json", program.Format5, []string{"tenants"}},
	{"export-with-former.json", program.Format6, []string{"accounts", "--with-former"}},
}

func TestCompatReleasedExport(t *testing.T) {
	t.Parallel()
	for _, kind := range exportKinds {
		t.Run(kind.file, func(t *testing.T) {
			t.Parallel()
			program.EachSince(t, kind.since, func(t *testing.T, release program.Release) {
				file, group := release.Recorded(t, kind.file), kind.args[0]
				s := serve(t, t.TempDir())
				s.prints("workload", "import", group, "-f", file)
				epochOf(s) // the import has handed leadership over

				want, got := readJSON[object](t, file), s.get("/v1/workloads/"+group+"/export")
				require.NotEmpty(t, want["subscriptions"])
				assert.Equal(t, want["subscriptions"], got["subscriptions"])
				if want["workload"] != nil {
					assert.Subset(t, got["workload"], want["workload"])
				}
			})
		})
	}
}
