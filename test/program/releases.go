package program

import (
	"path/filepath"
	"slices"
	"testing"
)

// Release is the commit of a released version. testdata/released has its source, and stores that it wrote.
type Release string

const (
	// Oldest is the oldest release that users may upgrade from and roll back to. It wrote store format 1.
	Oldest Release = "4dae72d"
	// Second wrote store format 2: workloads, and PostgreSQL.
	Second Release = "e4b7771"
	// Third wrote store format 3: runs, members, the audit, encrypted secrets, and Kubernetes.
	Third Release = "3a8643e"
	// Fourth wrote store format 4: checkpoints, rollouts, teams' webhooks, and etcd, ZooKeeper and Redis.
	Fourth Release = "c0572bf"
	// Fifth wrote store format 5: step records and former values.
	Fifth Release = "523d3a9"
	// Sixth wrote store format 6: watched runs and rollouts, crash loops, earlier values, templates and pings.
	Sixth Release = "219b78f"
)

// Releases returns all releases, the oldest first.
func Releases() []Release { return []Release{Oldest, Second, Third, Fourth, Fifth, Sixth} }

// AtLeast reports whether r is the other release, or a later one.
func (r Release) AtLeast(other Release) bool {
	return slices.Index(Releases(), r) >= slices.Index(Releases(), other)
}

// EachBaseline runs a parallel subtest for each release whose interfaces must keep working.
func EachBaseline(t *testing.T, test func(*testing.T, Release)) {
	t.Helper()
	EachSince(t, Second, test)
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

// Coordsvc returns the path of the release's program.
func (r Release) Coordsvc(tb testing.TB) string {
	tb.Helper()
	return Built(tb, filepath.Join("released", string(r), "coordsvc"))
}

// Source returns the absolute path of a file in the release's source.
func (r Release) Source(tb testing.TB, name string) string {
	tb.Helper()
	dir, err := filepath.EvalSymlinks(filepath.Dir(r.Coordsvc(tb))) // the go command resolves the link too
	if err != nil {
		tb.Fatal(err)
	}
	return filepath.Join(dir, name)
}

// Recorded returns the absolute path of a store that the release wrote, or of its rendered chart.
func (r Release) Recorded(tb testing.TB, name string) string {
	tb.Helper()
	return Path(tb, filepath.Join("testdata", "released", string(r), name))
}
