package webhook

import (
	"fmt"
	"maps"
	"slices"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/model/spelling"
	"github.com/coordsvc/coordsvc/internal/state"
)

type label struct{ key, value string }

// describeSharedLabels names the labels with which most of the groups have lost a worker, such as a node, or returns
// "". It counts groups rather than workers, because one large group's version is no common cause.
func describeSharedLabels(v *state.State, groups []string) string {
	counts := map[label]int{}
	for _, group := range groups {
		for l := range labelsOfLostWorkers(v, group) {
			counts[l]++
		}
	}
	maps.DeleteFunc(counts, func(l label, n int) bool { return 2*n <= len(groups) || isHarmless(v, l, n) })
	if len(counts) == 0 {
		return ""
	}
	most := slices.Max(slices.Collect(maps.Values(counts)))
	var labels []string
	for l, n := range counts {
		if n == most {
			labels = append(labels, model.MaskedLabel(l.key, l.value))
		}
	}
	slices.Sort(labels)
	who := "All"
	if most < len(groups) {
		who = spelling.WithCommas(most)
	}
	return fmt.Sprintf("%s of them have lost a worker with %s.", who, joinSomeNames(labels, len(labels)))
}

// isHarmless reports whether healthy workers of any group have a label too, as they have their environment. A few
// don't count, because workers with a long heartbeat timeout outlive their node.
func isHarmless(v *state.State, l label, lost int) bool {
	const lostPerSurvivor = 10
	isHealthy := func(p *state.Peer) bool { return p.Status == model.StatusHealthy }
	return v.Peers.Select("", l.key, l.value, isHealthy).Len > lost/lostPerSurvivor
}

// labelsOfLostWorkers returns the labels of the departed workers in a sample of a group's open orphans.
func labelsOfLostWorkers(v *state.State, group string) map[label]bool {
	const sampled = 50
	labels := map[label]bool{}
	isOpen := func(o state.OrphanRef) bool { return o.State != model.OrphanResolved }
	for _, o := range v.OldestOrphans(group, isOpen).First(sampled) {
		if p := v.Peers.LookUp(group, o.InstanceID); p != nil && p.Gone() && !sharesSilence(v, p) {
			for key, value := range p.Labels {
				labels[label{key, value}] = true
			}
		}
	}
	return labels
}

// sharesSilence reports whether a peer has fallen silent together with all others, so that its labels explain nothing.
func sharesSilence(v *state.State, p *state.Peer) bool {
	return slices.ContainsFunc(v.Cuts.Of(p), func(c *state.Cut) bool { return c.Scope.Group == "" })
}
