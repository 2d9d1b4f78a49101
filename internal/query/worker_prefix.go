package query

import (
	"strings"

	"github.com/coordsvc/coordsvc/internal/state"
)

// keptParts is how many hyphen-separated parts at the end of a worker's id are never treated as a prefix, such as a
// ReplicaSet's hash and a pod's suffix. Otherwise the prefix would change with each rollout.
const keptParts = 2

// workerPrefix returns the hyphen-separated prefix that the ids of all of a group's workers share.
func workerPrefix(v *state.State, group string) string {
	all := v.Peers.Select(group, "", "", func(p *state.Peer) bool { return !p.IsJobRun() })
	for _, first := range all.First(1) {
		parts := strings.SplitAfter(first.ID, "-")
		for n := len(parts) - keptParts; n > 0; n-- {
			if prefix := strings.Join(parts[:n], ""); !hasIDAfter(all, state.Name(group, prefix+"\xff")) {
				return prefix
			}
		}
	}
	return ""
}

func hasIDAfter(sorted state.List[*state.Peer], name string) bool {
	for range sorted.From(name) {
		return true
	}
	return false
}
