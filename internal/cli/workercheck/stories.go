package workercheck

import (
	"context"
	"time"
)

// The heartbeat timeouts of the scenes. Timeout leaves room for a request that times out after 2 s.
const (
	Timeout = 6 * time.Second
	// defaultTimeout is the service's default, for stories about the times that the manual promises.
	defaultTimeout = 15 * time.Second
	// shortestTimeout is the shortest with which one hanging replica must do no harm.
	shortestTimeout = 5 * time.Second
)

type story struct {
	name string
	// basic is true if a failure of this story fails the check. Other stories only warn, unless the check is strict.
	basic   bool
	timeout time.Duration
	needs   []precondition
	run     func(*scene, context.Context) error
}

// precondition returns why a story does not apply to a program, or "" if it does.
type precondition func(*profile) string

func unless(reason string, has func(*profile) bool) precondition {
	return func(p *profile) string {
		if has(p) {
			return ""
		}
		return reason
	}
}

// stories returns all stories, in the order of the report. The first one finds out what the program uses.
func stories() []story {
	beats := unless("it sends no heartbeats", func(p *profile) bool { return p.beats != nil })
	holds := unless("it sends no held heartbeats", func(p *profile) bool { return p.beats != nil && p.beats.held })
	placed := unless("it sends no can_serve", (*profile).placed)
	open := unless("it offers no open range", func(p *profile) bool { _, is := p.openRange(); return is })
	prepares := unless("it sends no prepared", func(p *profile) bool { return p.placed() && p.beats.Prepared != nil })
	elects := unless("it stands in no election", func(p *profile) bool { return p.candidacy != nil })
	stops := unless("it has no placed work and no election",
		func(p *profile) bool { return p.placed() || p.candidacy != nil })
	brief := unless("its lease is over 30 s", func(p *profile) bool { return p.lease() <= 30*time.Second })
	prints := unless("it does not print when its work starts", func(p *profile) bool { return p.prints })
	return []story{
		{"start", true, Timeout, nil, (*scene).start},
		{"lost answer", true, Timeout, []precondition{beats}, (*scene).lostResponse},
		{"outage", true, Timeout, []precondition{beats}, (*scene).outage},
		{"drain", true, Timeout, []precondition{beats}, (*scene).drain},
		{"restart", true, Timeout, []precondition{beats}, (*scene).restart},
		{"loss", true, Timeout, []precondition{beats}, (*scene).loss},
		{"directive", false, Timeout, []precondition{beats}, (*scene).directive},
		{"late answers", false, Timeout, []precondition{brief}, (*scene).lateResponses},
		{"foreign answers", false, Timeout, []precondition{brief}, (*scene).foreignResponses},
		{"hanging replica", false, shortestTimeout, []precondition{brief}, (*scene).hangingReplica},
		{"hanging replica and stop", false, shortestTimeout, []precondition{placed}, (*scene).hangingReplicaAndStop},
		{"short cut", false, defaultTimeout, []precondition{holds}, (*scene).shortCut},
		{"long outage", false, defaultTimeout, []precondition{stops, brief}, (*scene).longOutage},
		{"cut off and continue", false, Timeout, []precondition{placed}, (*scene).cutOffAndContinue},
		{"cut off and stop", false, Timeout, []precondition{placed}, (*scene).cutOffAndStop},
		{"slow stop", false, Timeout, []precondition{placed, prints}, (*scene).slowStop},
		{"last worker", false, defaultTimeout, []precondition{placed}, (*scene).lastWorker},
		{"stop in outage", false, defaultTimeout, []precondition{placed}, (*scene).stopInOutage},
		{"same id", false, Timeout, []precondition{placed, holds}, (*scene).sameID},
		{"members", false, Timeout, []precondition{open}, (*scene).members},
		{"cordon", false, Timeout, []precondition{placed}, (*scene).cordon},
		{"prepare", false, Timeout, []precondition{prepares}, (*scene).prepare},
		{"asked to stop", false, Timeout, []precondition{placed}, (*scene).askedToStop},
		{"checkpoint", false, Timeout, []precondition{placed}, (*scene).checkpoint},
		{"period", false, Timeout, []precondition{placed}, (*scene).period},
		{"run now", false, Timeout, []precondition{placed}, (*scene).runNow},
		{"waiting step", false, Timeout, []precondition{placed}, (*scene).waitingStep},
		{"finishing step", false, Timeout, []precondition{placed}, (*scene).finishingStep},
		{"standby", false, Timeout, []precondition{elects}, (*scene).standby},
		{"hanging standby", false, Timeout, []precondition{elects}, (*scene).hangingStandby},
		{"lost win", false, Timeout, []precondition{elects, brief}, (*scene).lostWin},
		{"lost lease", false, Timeout, []precondition{elects, brief, prints}, (*scene).lostLease},
		{"deaf leader", false, Timeout, []precondition{elects, brief}, (*scene).deafLeader},
		{"slow leader", false, Timeout, []precondition{elects, brief, prints}, (*scene).slowLeader},
	}
}

// Names returns the names of all stories.
func Names() (names []string) {
	for _, s := range stories() {
		names = append(names, s.name)
	}
	return names
}

// profile has the features that a program was seen to use after its start.
type profile struct {
	// beats is its first heartbeat, and candidacy its first attempt to lead. Either may be nil.
	beats, candidacy *message
	// prints is true if it prints when its work starts.
	prints bool
	// startup is the time from its launch to its first message.
	startup time.Duration
}

func (p *profile) placed() bool { return p.beats != nil && p.beats.CanServe != nil }

func (p *profile) lease() time.Duration {
	if p.candidacy == nil {
		return 0
	}
	return time.Duration(p.candidacy.TTLSeconds * float64(time.Second))
}
