package sim

const ownership, choice, fleetRules = "rules/ownership.go", "rules/choice.go", "rules/fleet.go"

const members, prepare = "rules/member.go", "rules/prepare.go"

// placementMistakes must be caught by the simulation of placement, its scenarios, or the tables of its rules.
var placementMistakes = []mistake{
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
	{"a placement's tokens repeat", ownership, "o.Token = o.d.Number", "o.Token = max(o.Token, 1)"},
	{"a replaced process is not told to stop", "rules/serve.go", " || p.Incarnation != incarnation", ""},
	{"another process under the id is the owner", ownership, " || p.Process() != o.Owner", ""},
	{
		"a new leader takes everything for free", "state/placement_changes.go",
		"for name := range d.Placements.All() {\n", "for name, x := range d.Placements.All() {\n" +
			"x.Phase = model.PhaseFree\n",
	},
	{"no one waits for a worker that is cut off", ownership, "o.workload.StopWhenCutOff &&", "false &&"},
	{"what runs without an owner is placed", free, "case len(runners) > 0:", "case false:"},
	{"balance and preference undo one another", free, "o.r.fits(s, o.peer(o.Next), o.Placement):", "false:"},
	{
		"balance while versions are mixed", fleetRules,
		"if !f.MixedSince.IsZero() {\n\t\treturn", "if false {\n\t\treturn",
	},
	{"the new version is not preferred", choice, "p.Version() != f.NewestVersion || ", ""},
	{"the first of a new version gets the share of many", choice, "own.load >= 2*fairShare", "fairShare < 0"},
	{"the first worker gets everything", fleetRules, "= 3 * time.Second", "= 0 * time.Second"},
	{"a restless fleet is never balanced", fleetRules, "f.RestlessSince.Add(", "f.ChangedAt.Add("},
	{"all moves at once", "rules/balance.go", `d.Placements.In(group, "")/10)`, `d.Placements.In(group, ""))`},
	{
		"a break counts where work must not run twice", "monitor/breaks.go",
		" && !d.Workloads.Of(state.GroupOf(name)).StopWhenCutOff", ` && state.GroupOf(name) != ""`,
	},
	{"an inherited token starts again", "rules/restore.go", "return !reported &&", "return false &&"},
	{"a lost revision proves nothing", "rules/restore.go", "if !lost ||", "if true || !lost ||"},
	{"an inherited epoch starts again", "coordinator/elections.go", "if t.Starting {", "if false {"},
	{"an inherited claim keeps its token", "query/claims.go", "v.Terms.Inherited(r.Token)", "false"},
	{"a term forgets the gaps before it", "state/term.go", "append(slices.Clone(kept), g)", "append(kept[:0:0], g)"},
	{"a revision lies in a gap", "rules/serve.go", "s.NewestEntry()", "s.Number"},
	{"breaks with one cause count each", "monitor/breaks.go", "b.name == name ||", "true ||"},
	{
		"a new config restarts nothing",
		members,
		`o.revoke(o.Owner.ID, model.RunRestarted, "its config has changed")`,
		"",
	},
	{"a new config moves its member", members, "o.revoke(o.Owner.ID,", `o.revoke("",`},
	{"the same config restarts its member", members, "old.Config == m.Config:", "false:"},
	{"a removed member waits for its crashed owner", members, "o.Crashed = false", ""},
	{"a removed member stays paused", members, "o.Pause = nil", ""},
	{"a new config does not end a wait", members, "o.forgive()", ""},
	{"a bad config convicts a version", streak, " && !o.NewConfig", ""},
	{"a removal moves another member", members, "relaxed.Relaxed = true", ""},
	{"the owner stops before its successor has prepared", prepare, "case prepared, ", "case prepared || true, "},
	{
		"a prepared successor starts beside the owner",
		prepare,
		"o.revokeFor(o.Next, o.Preparation.Cause)",
		"o.makeFree()",
	},
	{"a lost successor is awaited", prepare, "case !p.Eligible() ||", "case p == nil || p.Worker == nil ||"},
	{"a preparation outlasts the drain", prepare, ", o.mustLeave(owner):", ":"},
	{"a failed preparation is repeated at once", prepare, "now.Add(retryWait(earlier))", "time.Time{}"},
	{"a failed preparation convicts no version", prepare, "Convicts: convicts", "Convicts: convicts && false"},
	{"preparations do not count as moving", "state/placements.go", " || x.Preparation != nil) {", ") {"},
	{"an old token starts with a new config", "rules/serve.go", "case !configOutdated(s, x):", "default:"},
	{"an open range offers what is not declared", "state/offer.go", "begins) && s.Declared(group, sub)", "begins)"},
	{
		"a new leader forgets queued members",
		"state/placement_changes.go",
		"range d.Members.All()",
		`range d.Members.All("")`,
	},
	{"a report does not confirm a start or a stop", "state/placement_changes.go", "d.markUnsettled(p)", ""},
}

const failures, streak, balance, free = "rules/failures.go", "rules/streak.go", "rules/balance.go", "rules/free.go"

// runMistakes must be caught by the simulation of troubles, or the tables of the rules for bad runs.
var runMistakes = []mistake{
	{"time alone ends a streak", streak, "o.ProvedBy(owner.LastSeen,", "o.ProvedBy(later(owner.LastSeen, o.d.Now),"},
	{"ten seconds always end a streak", "state/streak.go", "max(proof, 2*run.Lasted)", "LeastProof"},
	{"an unchanged heartbeat ends no streak", "rules/serve.go", " || provesRun(s, now, hb)", ""},
	{"the same position ends a streak", "state/streak.go", "work.Position > *last", "work.Position >= *last"},
	{"a process that is back has crashed", ownership, "	o.pardonReturned()\n", ""},
	{"each start ends the alarm", "rules/alarm.go", "PhaseServing && !o.Failing()", "PhaseServing"},
	{"one bad run raises the alarm", "state/streak.go", "x.Streak >= 2", "x.Streak >= 1"},
	{"a bad version gets it again", choice, "own.badVersion = ", "own.badVersion = false && "},
	{
		"a first failure leaves the version",
		choice,
		"own.leavesVersion = x.Streak",
		"own.leavesVersion = false && x.Streak",
	},
	{"a bad worker gets it again", choice, "own.badRuns = ", "own.badRuns = 0 * "},
	{"a young process gets it during a streak", choice, "own.young = ", "own.young = false && "},
	{"the accused stay together", choice, "own.blame = ", "own.blame = 0 * "},
	{"a failing subscription waits for its worker", ownership, "ReturnWithin > 0 && !o.Failing()", "ReturnWithin > 0"},
	{"no worker ends a backoff", free, "	o.endBackoffEarly()\n", ""},
	{"a new process ends a rest", failures, "newProcess && !x.Resting", "newProcess"},
	{"all subscriptions of a crashed worker rest", failures, "bad.Accused == 1 &&", ""},
	{"no subscription is on trial", failures, "return others <= 0 ||", "return true ||"},
	{"a trial never ends", failures, "trialProofs = 3", "trialProofs = 3000"},
	{"an old poison message convicts a new version", streak, "= !o.FailedBefore(bad.Version)", "= true"},
	{"a proof on one version clears all", streak, "if run.Version == o.Run.Version {", "{"},
	{"balancing ignores kinds", balance, "lead > mostLead", "lead > mostLead+1000"},
	{"no subscription moves to make room", "rules/room.go", "&& r.displace(", "&& false && r.displace("},
	{"a proved version stays bad", streak, " && !run.Redeemed", ""},
	{"a stopping subscription takes no place", choice, "names < p.Worker.Capacity", "names < r.MaxServed()"},
	{"a troubled worker gets more", balance, "!troubled(d, to) ||", "true ||"},
	{"a crashing machine gets more after each start", balance, "if crashes == 0 {", "if crashes >= 0 {"},
}
