package state

import (
	"iter"
	"slices"
	"time"
)

// A version is failing while two bad runs of one subscription count against it (BadRun.Convicts). They stop counting
// when a run of that subscription proves healthy on the version, or an operator resumes the subscription. They also
// stop counting after an hour without a bad run.

// convictingRuns is how many bad runs of one subscription make a version failing.
const convictingRuns = 2

// Convicts reports whether one of the subscription's bad runs counts against a version.
func (x *Placement) Convicts(version string) bool {
	return slices.ContainsFunc(x.BadRuns, func(run BadRun) bool { return run.Convicts && run.Version == version })
}

// Fails reports whether enough of the subscription's bad runs count against a version to make it failing.
func (x *Placement) Fails(version string) bool {
	convicting := 0
	for _, run := range x.BadRuns {
		if run.Convicts && run.Version == version {
			convicting++
		}
	}
	return convicting >= convictingRuns
}

// FailedBefore reports whether the subscription's streak has already marked a different version as failing.
func (x *Placement) FailedBefore(version string) bool {
	return x.FirstFailing != nil && *x.FirstFailing != version
}

// failingVersionKeys lists the subscription under each version that it makes failing, with the time when that began.
func (x *Placement) failingVersionKeys(keys *keyList) {
	if x.Pause != nil || len(x.BadRuns) < convictingRuns {
		return
	}
	byVersion := map[string][]time.Time{}
	for _, run := range x.BadRuns {
		if !run.Convicts {
			continue
		}
		byVersion[run.Version] = append(byVersion[run.Version], run.At)
		if times := byVersion[run.Version]; len(times) == convictingRuns {
			keys.add(x.Group, run.Version, timeKey(times[0]))
		}
	}
}

// FailingOn yields the subscriptions that make a version failing, if they began to fail after the given time.
func (t *Placements) FailingOn(group, version string, after time.Time) iter.Seq[string] {
	return func(yield func(string) bool) {
		for key := range t.span(t.byFailingVersion, group, version).from(timeKey(after)) {
			if !yield(LastPart(key)) {
				return
			}
		}
	}
}

// AnyVersionFailing reports whether a subscription of the group makes any version failing.
func (t *Placements) AnyVersionFailing(group string) bool {
	_, found := t.span(t.byFailingVersion, group).first("")
	return found
}

// VersionFailing reports whether a worker's version is failing. If the worker has no version label, it ignores the
// subscriptions that were already failing when the worker's process started.
func (t *Placements) VersionFailing(p *Peer) bool {
	var after time.Time
	if p.Version() == "" {
		after = p.StartedAt.Add(1) // a restart is when the crash of the previous process becomes known
	}
	for range t.FailingOn(p.Group, p.Version(), after) {
		return true
	}
	return false
}
