package sim

const ownership, choice, fleetRules = "rules/ownership.go", "rules/choice.go", "rules/fleet.go"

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
	{"what runs without an owner is placed", ownership, "case len(runners) > 0:", "case false:"},
	{"balance and preference undo one another", ownership, "o.r.fits(s, o.peer(o.Next), o.Placement):", "false:"},
	{
		"balance while versions are mixed", fleetRules,
		"if !f.MixedSince.IsZero() {\n\t\treturn", "if false {\n\t\treturn",
	},
	{"the new version is not preferred", choice, "p.Version() != f.NewestVersion || ", ""},
	{"the first of a new version gets the share of many", choice, "own.load >= 2*fairShare", "fairShare < 0"},
	{"the first worker gets everything", fleetRules, "= 3 * time.Second", "= 0 * time.Second"},
	{"a version that fails gets it again", choice, "= crashedOn(", "= false && crashedOn("},
	{"suspects stay together", choice, "own.suspects = ", "own.suspects = 0 * "},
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
}
