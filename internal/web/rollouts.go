package web

import (
	"fmt"

	"github.com/coordsvc/coordsvc/internal/query"
	"github.com/coordsvc/coordsvc/internal/web/views"
)

// rolloutHistory lists a group's current and ended rollouts.
func (p *screen) rolloutHistory(records []query.RolloutRecord) node {
	keys := map[query.Verdict]string{
		query.VerdictProgressing: blue, query.VerdictPaused: amber, query.VerdictFailing: amber,
		query.VerdictComplete: green, query.VerdictAbandoned: grey,
	}
	columns := []views.Column{
		{Name: "Version"},
		{Name: "Verdict", Width: views.WidthState},
		{Name: "Began", Width: views.WidthWhen},
		{Name: "Took", Width: views.WidthShare, Wide: true},
		{Name: "Moves", Width: views.WidthShare, Wide: true},
		{Name: "Longest gap", Width: views.WidthWhen, Wide: true},
	}
	return when(len(records) > 0, extract(p, "rollouts", "Rollouts", columns, listOf(records, len(records)),
		func(r *query.RolloutRecord) views.Row {
			took := pick(r.End == "", p.age(r.BeganAt), nodeOf(length(r.EndedAt.Sub(r.BeganAt))))
			from := when(len(r.From) > 0, below("after", join(", ", each(r.From, versionName))))
			return row("rollout-"+decimal(r.Number), all(versionName(r.Version), from),
				views.Badge(status(keys[r.Verdict], capital(string(r.Verdict)))),
				p.clock(r.BeganAt), took, r.Moves, fmt.Sprintf("%.1f s", r.LongestGap.Seconds()))
		}))
}
