package choice

import (
	"time"

	"github.com/coordsvc/coordsvc/internal/state"
)

// objection is one reason against giving a subscription to a worker.
type objection struct {
	// words is a phrase that follows the worker's name in a sentence. detail, if set, returns text to append to it.
	words  string
	detail func(*Choice, *state.Peer) string
	// For the purposes in forbids, the objection rules the worker out. For those in ranks, it only lowers the worker's
	// rank.
	forbids, ranks Purpose
	// cost returns the penalty for a worker, which is 0 if the objection does not apply.
	cost func(*Choice, *state.Peer) int
	// ends, if set, returns when the objection expires. It returns zero if the objection lasts until something changes.
	ends func(*Choice, *state.Peer) time.Time
	// ofWorker is true if the objection is the same for every subscription.
	ofWorker bool
	// ofStreak is true if the objection applies only to workers of a version on which the subscription has recently
	// failed.
	ofStreak bool
	// shared is set if the objection also applies to the more loaded workers of the same pool and version.
	shared objectionScope
}

type objectionScope int

const (
	byVersion objectionScope = iota + 1
	byLoad
)

// objections is the complete policy for choosing a worker. If several objections lower a rank, the earlier one weighs
// more.
//
//nolint:gochecknoglobals // it never changes
var objections = []objection{
	// These rule out a worker that cannot run the subscription at all.
	{words: "is ", detail: statusDetail, ofWorker: true, forbids: always, cost: costIf(isGone)},
	{words: "is cordoned", ofWorker: true, forbids: always, cost: costIf(isCordoned)},
	{words: "is stuck", ofWorker: true, forbids: always, cost: costIf(isStuck)},
	{words: "does not offer it", forbids: always, cost: costIf(lacksOffer)},
	{words: "refuses it", detail: refusalDetail, forbids: always, cost: costIf(refuses)},
	{words: "is its owner", forbids: ToMove, cost: costIf(isOwner)},
	// The worker's earlier run still hangs, so a second run there would not help.
	{
		words:   "still runs it after a forced handover",
		forbids: ToMove | ToObey | ToTry | ToRetry | elective, ranks: ToRun, cost: costIf(stillRunsAfterForce),
	},
	{words: "is full", forbids: always, cost: costIf(isFull)},

	// These separate the subscriptions that are suspected of crashing workers: see trial.go.
	{
		words: "first tries the subscriptions that are less suspected of a crash", ofStreak: true,
		forbids: ToRun, cost: costIf(waitsForLessSuspected), ends: trialEnds,
	},
	// Suspects that share a worker cannot be told apart if it crashes again.
	{
		words: "runs enough suspects of a crash", ofStreak: true,
		forbids: placing, cost: costIf(hasEnoughSuspects), ends: trialEnds,
	},

	// These are about versions. An objection that weighs more than "has just failed on this version" must also forbid
	// ToRetry. Otherwise the backoff would end early for one worker, and the retry would go to another.
	{words: "runs an old version", shared: byVersion, forbids: ToTry, cost: costIf(runsOldVersion)},
	{
		words: "runs a version whose failures have paused its rollout", shared: byVersion,
		forbids: ToRetry, ranks: placing, cost: costIf(runsPausedVersion),
	},
	// Balancing is optional, so it must not expose more work to a doubtful version.
	{
		words: "runs a new version on which runs have failed", shared: byVersion, ofWorker: true,
		forbids: ToBalance, cost: costIf(runsVersionWithFailures),
	},
	{
		words: "runs a version on which several have failed", shared: byVersion,
		forbids: ToMakeRoom, cost: costIf(failsOthersToo),
	},
	// Otherwise the first new worker would get all the work of the first workers that leave.
	{
		words: "has twice its share during a rollout", shared: byLoad,
		forbids: ToRetry, ranks: placing, cost: costIf(hasTwiceItsShare),
	},
	// Trying both versions is what tells a bad version from an outage.
	{
		words: "runs a version on which it has just failed", shared: byVersion,
		forbids: ToRetry, ranks: placing, cost: costIf(hasTriedVersion),
	},
	{words: "runs the version on which it has marks", forbids: ToSwap, cost: costIf(keepsItFromOldVersion)},

	// These are about recent failures on the worker.
	{
		words: "has just started, or has had recent bad runs", ofStreak: true,
		ranks: placing | ToTry, cost: retryPenalty,
	},
	// This comes before "has just started", which tests the same time, so that Explain names the real cause.
	{
		words: "waits after a move to it ended badly", ofWorker: true,
		forbids: elective, cost: costIf(waitsAfterSetback), ends: (*Choice).SettledAt,
	},
	{
		words: "has just started", ofWorker: true,
		forbids: ToBalance, cost: costIf(isNotSettled), ends: (*Choice).SettledAt,
	},
	{
		words: "tries one subscription first, after a move to it ended badly", ofWorker: true,
		forbids: elective, cost: costIf(isTestingFirstSubscription), ends: firstRunProvenAt,
	},

	// These decide when nothing has failed. Work that goes straight to the new version has to move only once.
	{
		words:  "runs the version that is being replaced",
		shared: byVersion,
		ranks:  placing,
		cost:   costIf(isBeingReplaced),
	},
	{words: "has more load", shared: byLoad, ofWorker: true, ranks: always, cost: load},
}

func (o *objection) describe(c *Choice, p *state.Peer) string {
	if o.detail != nil {
		return o.words + o.detail(c, p)
	}
	return o.words
}

func (o *objection) expiresAt(c *Choice, p *state.Peer) time.Time {
	if o.ends != nil {
		return o.ends(c, p)
	}
	return time.Time{}
}

func costIf(holds func(*Choice, *state.Peer) bool) func(*Choice, *state.Peer) int {
	return func(c *Choice, p *state.Peer) int {
		if holds(c, p) {
			return 1
		}
		return 0
	}
}

func statusDetail(_ *Choice, p *state.Peer) string      { return string(p.Status) }
func isGone(_ *Choice, p *state.Peer) bool              { return p.Gone() }
func isCordoned(_ *Choice, p *state.Peer) bool          { return p.Cordoned() }
func isStuck(_ *Choice, p *state.Peer) bool             { return p.Stuck != nil }
func isOwner(c *Choice, p *state.Peer) bool             { return p.ID == c.x.Owner.ID }
func stillRunsAfterForce(c *Choice, p *state.Peer) bool { return c.x.HangsOn(p) }
func load(c *Choice, p *state.Peer) int                 { return c.Placements.Load(p.Group, p.ID) }
