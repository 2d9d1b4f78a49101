package program

import (
	"path/filepath"
	"slices"
	"testing"
)

// Release is the commit of a released version. testdata/released has the data that it stored.
type Release string

// Each release is named after its store format.
const (
	Format1 Release = "4dae72d"
	// Format2 added workloads, and PostgreSQL.
	Format2 Release = "e4b7771"
	// Format3 added runs, members, the audit, encrypted secrets, backups, and Kubernetes.
	Format3 Release = "3a8643e"
	// Format4 added checkpoints, rollouts, teams' webhooks, identities, and etcd, ZooKeeper and Redis.
	Format4 Release = "c0572bf"
	// Format5 added step records, former values and exports.
	Format5 Release = "523d3a9"
	// Format6 added watched runs and rollouts, crash loops, earlier values, templates and pings.
	Format6 Release = "219b78f"
	// Format7 added a team's own settings, lost groups, broken webhooks and rollouts on hold.
	Format7 Release = "19255823"
)

// Baseline is the newest release. Programs that were written for it must keep working, and users may roll back to it.
// testdata/released has the source of no other release.
const Baseline = Format7

// Releases returns all releases, the oldest first.
func Releases() []Release {
	return []Release{Format1, Format2, Format3, Format4, Format5, Format6, Format7}
}

// AtLeast reports whether r is the other release, or a later one.
func (r Release) AtLeast(other Release) bool {
	return slices.Index(Releases(), r) >= slices.Index(Releases(), other)
}

// EachSince runs a parallel subtest for a release, and for each later one.
func EachSince(t *testing.T, first Release, test func(*testing.T, Release)) {
	t.Helper()
	for _, r := range Releases()[slices.Index(Releases(), first):] {
		t.Run(string(r), func(t *testing.T) {
			t.Parallel()
			test(t, r)
		})
	}
}

// Recorded returns the absolute path of a file that the release wrote.
func (r Release) Recorded(tb testing.TB, name string) string {
	tb.Helper()
	return Path(tb, filepath.Join("testdata", "released", string(r), name))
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
