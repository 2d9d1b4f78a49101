package state

import (
	_ "embed"
	"strings"
)

// releasesText has one commit on each line. scripts/record-release adds to it.
//
//go:embed releases.txt
var releasesText string

// Releases returns the commits of all releases, the oldest first. The release at index 0 wrote store format 1.
func Releases() []string { return strings.Fields(releasesText) }

// Baseline returns the commit of the newest release, which is the only one that a store can be rolled back to.
func Baseline() string {
	all := Releases()
	return all[len(all)-1]
}
