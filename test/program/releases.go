package program

import (
	"path/filepath"
	"testing"
)

// Release is the commit of a released version. testdata/released has its source, and stores that it wrote.
type Release string

const (
	// Oldest is the oldest release that users may upgrade from and roll back to. It wrote store format 1.
	Oldest Release = "4dae72d"
	// Baseline is the newest release. Its interfaces must keep working. It wrote store format 2.
	Baseline Release = "e4b7771"
)

// Coordsvc returns the path of the release's program.
func (r Release) Coordsvc(tb testing.TB) string {
	tb.Helper()
	return Built(tb, filepath.Join("released", string(r), "coordsvc"))
}

// Source returns the absolute path of a file in the release's source.
func (r Release) Source(tb testing.TB, name string) string {
	tb.Helper()
	return filepath.Join(filepath.Dir(r.Coordsvc(tb)), name)
}

// Store returns the absolute path of a store that the release wrote.
func (r Release) Store(tb testing.TB, name string) string {
	tb.Helper()
	return Path(tb, filepath.Join("testdata", "released", string(r), name))
}
