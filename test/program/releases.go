package program

import (
	"path/filepath"
	"testing"

	"github.com/coordsvc/coordsvc/internal/state"
)

// Release is a released version, by the number of its store format. testdata/released has the data that it stored.
type Release int

// The formats that tests tell apart.
const (
	Format1 Release = iota + 1
	// Format2 added workloads, and PostgreSQL.
	Format2
	// Format3 added runs, members, the audit, encrypted secrets, backups, and Kubernetes.
	Format3
	// Format4 added checkpoints, rollouts, teams' webhooks, identities, and etcd, ZooKeeper and Redis.
	Format4
	// Format5 added step records, former values and exports.
	Format5
	// Format6 added watched runs and rollouts, crash loops, earlier values, templates and pings.
	Format6
	// Format7 added a team's own settings, lost groups, broken webhooks and rollouts on hold.
	Format7
	// Format8 added jobs, replacements, named webhooks, sources and min_workers.
	Format8
	// Format9 added incidents, daily totals, messages, max_behind, and the embedded store's log.
	Format9
)

// Baseline returns the newest release. Programs that were written for it must keep working, and users may roll back to
// it. testdata/released has the source of no other release.
func Baseline() Release { return Release(len(state.Releases())) }

// Commit returns the release's heading in the changelog.
func (r Release) Commit() string { return state.Releases()[r-Format1] }

// Previous returns the release before r.
func (r Release) Previous() Release { return r - 1 }

// AtLeast reports whether r is the other release, or a later one.
func (r Release) AtLeast(other Release) bool { return r >= other }

// BlockingFeatures returns the names of the features that block a rollback to the baseline.
func BlockingFeatures() (names []string) {
	for _, f := range new(state.New()).FeatureUses() {
		if f.Blocks() {
			names = append(names, f.Name)
		}
	}
	return names
}

// EachSince runs a parallel subtest for a release, and for each later one.
func EachSince(t *testing.T, first Release, test func(*testing.T, Release)) {
	t.Helper()
	for r := first; r <= Baseline(); r++ {
		t.Run(r.Commit(), func(t *testing.T) {
			t.Parallel()
			test(t, r)
		})
	}
}

// Recorded returns the absolute path of a file that the release wrote.
func (r Release) Recorded(tb testing.TB, name string) string {
	tb.Helper()
	return Path(tb, filepath.Join("testdata", "released", r.Commit(), name))
}

// BaselineCoordsvc returns the path of the baseline's program.
func BaselineCoordsvc(tb testing.TB) string {
	tb.Helper()
	return Built(tb, filepath.Join("baseline", "coordsvc"))
}

// BaselineSource returns the absolute path of a file in the baseline's source.
func BaselineSource(tb testing.TB, name string) string {
	tb.Helper()
	dir, err := filepath.EvalSymlinks(filepath.Dir(BaselineCoordsvc(tb))) // the go command resolves the link too
	if err != nil {
		tb.Fatal(err)
	}
	return filepath.Join(dir, name)
}
