package choice

import (
	"cmp"
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// WorkerRanking explains how one worker ranks in a choice.
type WorkerRanking struct {
	Worker *state.Peer
	// Objection is a phrase such as "is full", which follows the worker's name in a sentence. It is "" for the best
	// worker. In a choice for the whole group, it is "" for each worker that can get work.
	Objection string
	// Forbids is false if the worker would get the work in the absence of a better one.
	Forbids bool
	// Until is when the objection expires, or zero if it lasts until something changes.
	Until time.Time
}

// decisiveObjection returns the objection that puts a worker behind the best one.
func (j *evaluation) decisiveObjection(best *evaluation) *objection {
	if j.veto != nil {
		return j.veto
	}
	for i := range objections {
		if j.costs[i] > best.costs[i] {
			return &objections[i]
		}
	}
	return &objection{words: "is as good, but its id sorts later"}
}

// Explain evaluates every worker of the group that has not left, and returns them from best to worst.
func (c *Choice) Explain() []WorkerRanking {
	var all []evaluation
	for _, p := range c.Peers.All(c.group) {
		if p.Placed() || p.Placement != nil && p.Status == model.StatusStale {
			all = append(all, c.evaluate(p))
		}
	}
	slices.SortFunc(all, func(a, b evaluation) int { return cmp.Or(a.sortClass()-b.sortClass(), a.compare(&b)) })
	standings := make([]WorkerRanking, len(all))
	for i := range all {
		j := &all[i]
		standings[i] = WorkerRanking{Worker: j.worker, Forbids: j.veto != nil}
		if j.veto != nil || i > 0 && c.x != nil {
			o := j.decisiveObjection(&all[0])
			standings[i].Objection = o.describe(c, j.worker)
			standings[i].Until = o.expiresAt(c, j.worker)
		}
	}
	return standings
}

// sortClass sorts the allowed workers first, and those that are gone last.
func (j *evaluation) sortClass() int {
	switch {
	case j.veto == nil:
		return 0
	case !j.worker.Gone():
		return 1
	}
	return 2
}
