package sim

const (
	ownership  = "rules/placement/ownership.go"
	objections = "rules/choice/objections.go"
	fleetRules = "rules/placement/fleet.go"
)

const marks = "rules/placement/new_version.go"

const members, prepare, weights = "rules/placement/member.go", "rules/placement/prepare.go", "monitor/weights.go"

// placementMistakes must be caught by the simulation of placement, its scenarios, or the tables of its rules.
var placementMistakes = []mistake{
	{
		"a replaced owner saves a checkpoint", "rules/placement/checkpoint.go",
		"h == state.RunHolder{ID: x.Last, Token: x.Token}", "true",
	},
	{"a late heartbeat brings back an older checkpoint", "rules/placement/checkpoint.go", "<= c.Sequence:", "< 0:"},
	{"a late report of a removed member leaves an orphan", "rules/peers/resolve.go", "sub)) > 0", "sub)) < 0"},
	{"who lacks it has stopped, whatever list it follows", ownership, "informed && !p.Runs(", "!p.Runs("},
	{
		"a heartbeat after the revocation proves the stop", ownership, "informed && !p.Runs(",
		"p.LastSeen.After(o.Since) && !p.Runs(",
	},
	{
		"what is starting or stopping is not reported", "../test/sim/placed_test.go",
		"hb.Pending = append(hb.Pending, sub)", "_ = sub",
	},
	{"an older list is followed", "../test/sim/placed_test.go", " || l.list.Revision < p.follows", ""},
	{
		"the position is read before the token is stored", "../test/sim/placed_test.go",
		"f.fence[sub] = max(f.fence[sub], token)", "",
	},
	{"what is revoked is free at once", ownership, "if informed && !p.Runs(o.Subscription) {", "{"},
	{"a placement's tokens repeat", ownership, "o.Token = max(o.d.Number, ", "o.Token = max(o.Token, "},
	{"a replaced process is not told to stop", "rules/placement/serve.go", " || p.Incarnation != incarnation", ""},
	{
		"a replaced process that answers counts as cut off", "rules/peers/replaced.go",
		"awaitReplaced(d, &p, hb.Incarnation)", "",
	},
	{"another process under the id is the owner", ownership, " || p.Process() != o.Owner", ""},
	{
		"a new leader takes everything for free", "state/placement_changes.go",
		"for name := range d.Placements.All() {\n", "for name, x := range d.Placements.All() {\n" +
			"x.Phase = model.PhaseFree\n",
	},
	{
		"no one waits for a worker that is cut off", "rules/placement/lost_owner.go",
		"p == nil || o.workload.StopWhenCutOff;", "p == nil;",
	},
	{"what runs without an owner is placed", free, "case len(runners) > 0:", "case false:"},
	{
		"balance and preference undo one another", free,
		"case choice.Fits(s, o.peer(o.Next), o.Placement) &&", "case false &&",
	},
	{
		"balance while versions are mixed",
		"rules/choice/calm.go",
		"case s.Peers.HasMixedAvailable(group) &&",
		"case false &&",
	},
	{
		"the new version is not preferred", objections,
		"ranks:  placing,\n\t\tcost:   costIf(isBeingReplaced)", "cost: costIf(isBeingReplaced)",
	},
	{
		"the first of a new version gets the share of many", objections,
		"ranks: placing, cost: costIf(hasTwiceItsShare)", "cost: costIf(hasTwiceItsShare)",
	},
	{"the first worker gets everything", fleetRules, "= 3 * time.Second", "= 0 * time.Second"},
	{
		"all moves at once", "rules/choice/calm.go",
		`s.Placements.CountIn(group, "")/10)`, `s.Placements.CountIn(group, ""))`,
	},
	{
		"a break counts where work must not run twice", "monitor/breaks.go",
		"return !s.Workloads.Of(group).StopWhenCutOff", "return true",
	},
	{"an inherited token starts again", "rules/placement/restore.go", "return !reported &&", "return false &&"},
	{"a lost revision proves nothing", "rules/placement/restore.go", "if !lost ||", "if true || !lost ||"},
	{"an inherited epoch starts again", "coordinator/elections.go", "if t.Starting {", "if false {"},
	{"an inherited claim keeps its token", "query/claims.go", "v.Terms.IsFromEarlierTerm(r.Token)", "false"},
	{"a term forgets the gaps before it", "state/term.go", "append(slices.Clone(kept), g)", "append(kept[:0:0], g)"},
	{"a revision lies in a gap", "rules/placement/serve.go", "s.NewestEntry()", "s.Number"},
	{"breaks with one cause count each", "monitor/breaks.go", "b.sameProcess(own) ||", "true ||"},
	{
		"a new config restarts nothing",
		members,
		"o.restartAfterChange(\"its config has changed\")",
		"",
	},
	{"a new config moves its member", members, "o.revoke(o.Owner.ID,", `o.revoke("",`},
	{"the same config restarts its member", members, "old.Config == m.Config:", "false:"},
	{"a removed member waits for its crashed owner", members, "o.Crashed = false", ""},
	{"a removed member stays paused", members, "o.Pause = nil", ""},
	{"a new config does not end a wait", members, "o.forgetBadRuns()", ""},
	{"a bad config marks a version", marks, "r == nil || untestedConfig", "r == nil"},
	{"a removal moves another member", members, "relaxed.Relaxed = true", ""},
	{"the owner stops before its successor has prepared", prepare, "case prepared, ", "case prepared || true, "},
	{
		"a prepared successor starts beside the owner",
		prepare,
		"o.revokeFor(o.Next, o.Preparation.Cause)",
		"o.makeFree()",
	},
	{"a lost successor is awaited", prepare, "case !p.Eligible() ||", "case p == nil || p.Placement == nil ||"},
	{"a preparation outlasts the drain", prepare, ", o.mustLeave(owner):", ":"},
	{
		"a failed preparation is repeated at once", prepare,
		"now.Add(o.FailureStatus().RetryWait(len(o.FailureStatus().FailedAttempts()), 0))", "now",
	},
	{
		"a failed preparation is no mark", prepare,
		"o.judgeVersion(o.NewConfig && now.Sub(o.Run.ReadyAt) < failures.MinHealthyRun)", "",
	},
	{"preparations do not count as moving", "state/placement_table.go", " || x.Preparation != nil) {", ") {"},
	{"an old token starts with a new config", "rules/placement/serve.go", "case !configOutdated(s, x):", "default:"},
	{
		"an open range offers what is not declared", "state/placement_offer.go",
		"begins) && s.Declared(group, sub)", "begins)",
	},
	{
		"a new leader forgets queued members",
		"state/placement_changes.go",
		"range d.Members.All()",
		`range d.Members.All("")`,
	},
	{"catching up counts as load", weights, "warmUp = time.Minute", "warmUp = 0"},
	{"every measured weight is stored", weights, "weightBand = 1.25", "weightBand = 1.0"},
	{"idle names weigh nothing", weights, "state.AverageWeight / 20", "1"},
	{"weights are absolute", weights, "r.mean/total*float64(len(readings))", "r.mean"},
	{"a new leader forgets the stored weights", weights, "	seedFromStoredWeights(readings)\n", ""},
	{"two versions share one unit", weights, "g.version != version", "version == `none`"},
	{"a paused name counts in the average", weights, " && x.Pause == nil && a.reportedAt.After(cutoff)", ""},
	{"a weight outlasts its reports", weights, "d.QueueWeight(name, 0)", "_ = name"},
	{"weights move without a slack", balance, "slackPercent = 28", "slackPercent = 0"},
	{"a heavy name needs the whole slack", balance, "min(2*(gap-slack), gap-slack/2)", "gap - slack"},
	{"any weight is moved", balance, "gapAfter(x) < gapAfter(chosen) ||", ""},
	{"capacity counts weights", "rules/choice/room.go", "count := c.Placements.Count(", "count := c.Placements.Load("},
	{
		"a new weight keeps the old rank", "state/placement_worker.go",
		"oldPart == newPart", "oldPart.count == newPart.count",
	},
	{"balancing undoes a move", balance, ` || x.PinnedTo != ""`, ""},
	{"a pin outlasts its owner", ownership, "	o.checkPin()\n", ""},
	{"a move skips the preparation", "rules/placement/move.go", "o.moveTo(target, ", "o.revokeFor(target.ID, "},
	{"a cordoned worker gets work", "state/placement_worker.go", " && p.Cordon == nil }", " }"},
	{"a cordoned worker keeps its work", ownership, "\t\t\to.leaveCordoned()\n", ""},
	{"a cordon stops work that has no place", "rules/placement/cordon.go", "o.Waiting = true", `o.revokeFor("", "")`},
	{"work awaits a cordoned worker", "rules/placement/wait.go", "awaitsInVain ||", "awaitsInVain && false ||"},
	{
		"a router misses a change", "state/placement_changes.go",
		"old.ServingOn() != x.ServingOn()", `x.ServingOn() != ""`,
	},
	{"a report does not confirm a start or a stop", "state/placement_changes.go", "d.enqueueUnsettled(p)", ""},
}

const (
	backoff = "rules/placement/failures.go"
	streak  = "rules/placement/streak.go"
	balance = "rules/placement/balance.go"
	free    = "rules/placement/free.go"
)

// runMistakes must be caught by the simulation of troubles, or the tables of the rules for bad runs.
var runMistakes = []mistake{
	{
		"time alone ends a streak", streak,
		"ApplyHeartbeat(owner.LastSeen,", "ApplyHeartbeat(model.Later(owner.LastSeen, o.d.Now),",
	},
	{"ten seconds always end a streak", "failures/proof.go", "max(proof, 2*run.Lasted)", "MinHealthyRun"},
	{"an unchanged heartbeat ends no streak", "rules/placement/serve.go", " || provesRunHealthy(s, now, hb)", ""},
	{"a process that is back has crashed", ownership, "	o.withdrawFalseCrashes()\n", ""},
	{
		"each start ends the alarm", "rules/placement/downtime.go",
		"finishes) && (!o.Failing() || o.ProgressToken == o.Token)", "finishes)",
	},
	{"one bad run raises the alarm", "failures/history.go", "h.Streak >= 2", "h.Streak >= 1"},
	{
		"a bad version gets it again", objections,
		"forbids: ToRetry, ranks: placing, cost: costIf(hasTriedVersion)", "forbids: ToRetry, cost: costIf(hasTriedVersion)",
	},
	{"a bad worker gets it again", "rules/choice/attempts.go", "recentAttempts = 3", "recentAttempts = 0"},
	{
		"a young process gets it during a streak", "rules/choice/attempts.go",
		"c.now.Before(settled)", "settled.IsZero()",
	},
	{
		"a failing subscription waits for its worker", "rules/placement/lost_owner.go",
		"ReturnWithin > 0 && !o.Failing()", "ReturnWithin > 0",
	},
	{"no worker ends a backoff", free, "	o.endBackoffEarly()\n", ""},
	{
		"any worker ends a backoff", objections,
		"forbids: ToRetry, ranks: placing, cost: costIf(hasTriedVersion)", "ranks: placing, cost: costIf(hasTriedVersion)",
	},
	{"all subscriptions of a crashed worker rest", "failures/poison.go", "h.Blame() != WholeBlame || ", ""},
	{
		"no subscription is on trial", objections,
		"costIf(hasEnoughSuspects)", "func(*Choice, *state.Peer) int { return 0 }",
	},
	{"a trial never ends", "rules/choice/trial.go", "trialProofs = 3", "trialProofs = 3000"},
	{
		"an old poison message marks a new version", "failures/rollout.go",
		"h.Exempt || failedBefore", "h.Exempt || failedBefore && false",
	},
	{
		"a run on an old version clears the marks", "failures/proof.go",
		"s.RetriesNewVersion() && arrived", "s.VersionFailures != nil && arrived",
	},
	{"balancing ignores kinds", balance, "&& lead > maxLead", "&& lead > maxLead+1000"},
	{"no subscription moves to make room", "rules/placement/room.go", "&& displace(", "&& false && displace("},
	{
		"a stopping subscription takes no place", "rules/choice/room.go",
		" || names >= p.Placement.Capacity", " || names < 0",
	},
	{"a bad move is no setback", balance, "!reason.IsOptional()", "true"},
	{
		"a crashing machine gets more after each start", "rules/choice/calm.go",
		"count = max(count, inherited)", "_ = inherited",
	},
	{"retries stay in step", "failures/retry.go", "wait - s.jitter(wait/2)", "wait"},
	{"a recovery wakes no other streak", streak, "o.d.QueueRecovery(o.Group, recovery.Onset)", ""},
	{"the others wait for the proof after an outage", streak, "\t\to.retryOthersIfOutageEnded()\n", ""},
	{"a chance run ends all waits", backoff, "!o.d.Placements.AnyFailedAfter(o.Group, o.Since)", "true"},
	{"every retry is in the journal", "rules/placement/run.go", "End.Bad() && due {", "End.Bad() && (due || true) {"},
	{
		"a lone suspect rests without a contrast", "failures/poison.go",
		"known && n.Served >= proof ||", "known || true ||",
	},
	{
		"the most suspected go first", objections,
		"forbids: ToRun, cost: costIf(waitsForLessSuspected)", "cost: costIf(waitsForLessSuspected)",
	},
	{"a lone suspect takes the others down for ever", "failures/poison.go", "h.setSuspects(Bystander)", ""},
	{
		"balancing is not woken when a worker is calm",
		"rules/choice/choice.go",
		"c.scheduleRecheck(o.expiresAt(c, p))",
		"",
	},
	{
		"balancing moves a failing subscription", "state/placement_table.go",
		"x.Phase == model.PhaseServing && !x.Failing() {", "x.Phase == model.PhaseServing {",
	},
	{"an outage leaves its marks", marks, "\t\trecordOutage(o.d, r)\n", ""},
	{"a marked subscription never tries again", ownership, "\t\t\to.tryNewVersion()\n", ""},
	{"every marked subscription tries a failing version", marks, "probed.Probe = o.Subscription", ""},
	{"the second try waits for a full contrast", "failures/proof.go", "if s.NeedsSecondTry() {", "if false {"},
	{
		"a long run is blamed without a contrast",
		"failures/rollout.go",
		"case h.lacksComparison(e, bad):",
		"case false:",
	},
	{"each try goes to the bad machine", "rules/choice/choice.go", "c.attempts = x.BadRuns", ""},
	{"the others still wait after a repair", marks, "\tr.ProbedAt = d.Now.UTC()\n", ""},
	{
		"a rollout ends before its work has run", "rules/placement/rollout.go",
		"if allWorkOnNew(d, r, passed) && ", "if ",
	},
	{"a crashed version starts clean", "rules/placement/rollout.go", "r.LostAt = d.Now.UTC()", ""},
	{
		"a failing version ends a wait", objections,
		"forbids: ToRetry, ranks: placing, cost: costIf(runsPausedVersion)", "ranks: placing, cost: costIf(runsPausedVersion)",
	},
}
