package sim

const ownership, placement = "rules/ownership.go", "rules/placement.go"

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
	{"a placement's tokens repeat", ownership, "to.ID, o.d.Number, o.d.Number", "to.ID, o.d.Number, max(o.Token, 1)"},
	{"a replaced process is not told to stop", "rules/workload.go", " || p.Incarnation != incarnation", ""},
	{"another process under the id is the owner", ownership, " || p.Process() != o.Owner", ""},
	{
		"a new leader takes everything for free", "state/fleet.go",
		"for name := range d.Placements.All() {\n", "for name, x := range d.Placements.All() {\n" +
			"x.Phase = model.PhaseFree\n",
	},
	{"no one waits for a worker that is cut off", ownership, "o.workload.StopWhenCutOff &&", "false &&"},
	{"what runs without an owner is placed", ownership, "case len(runners) > 0:", "case false:"},
	{"balance and preference undo one another", ownership, "o.r.fits(s, o.peer(next), o.Placement):", `next == "?":`},
	{
		"balance while versions are mixed", placement,
		"if !f.MixedSince.IsZero() {\n\t\treturn", "if false {\n\t\treturn",
	},
	{"the new version is not preferred", placement, "p.Version() != f.Newest || ", ""},
	{"the first of a new version gets the share of many", placement, "load >= 2*fair", "fair < 0"},
	{"the first worker gets everything", placement, "= 3 * time.Second, 10", "= 0 * time.Second, 10"},
	{"a version that fails gets it again", placement, "lostOnVersion := mixed &&", "lostOnVersion := false &&"},
	{"suspects stay together", placement, "oneIf(suspect) *", "0 *"},
	{"a restless fleet is never balanced", placement, "f.RestlessSince.Add(", "f.ChangedAt.Add("},
	{"all moves at once", placement, `d.Placements.In(group, "")/10)`, `d.Placements.In(group, ""))`},
	{
		"a break counts where work must not run twice", "coordinator/breaks.go",
		" && !d.Workloads.Of(state.Parts(name)[0]).StopWhenCutOff", ` && state.Parts(name)[0] != ""`,
	},
	{"an inherited token starts again", "rules/restore.go", "return !reported &&", "return false &&"},
	{"a lost revision proves nothing", "rules/restore.go", "if !lost ||", "if true || !lost ||"},
	{"an inherited epoch starts again", "coordinator/elections.go", "if t.Starting {", "if false {"},
	{"an inherited claim keeps its token", "coordinator/claims.go", "v.Terms.Inherited(r.Token)", "false"},
	{"a term forgets the gaps before it", "state/term.go", "append(slices.Clone(kept), g)", "append(kept[:0:0], g)"},
	{"a revision lies in a gap", "rules/workload.go", "s.NewestEntry()", "s.Number"},
	{"breaks with one cause count each", "coordinator/breaks.go", "b.name == name ||", "true ||"},
}
