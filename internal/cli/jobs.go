package cli

import (
	"cmp"
	"context"
	"maps"
	"net/url"
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/client/rest"
	"github.com/coordsvc/coordsvc/internal/model/wire"
	"github.com/coordsvc/coordsvc/internal/rules/health"
)

// jobPeriods returns the periods of a workload's jobs, as a file has them.
func jobPeriods(w *rest.Workload) map[string]string {
	periods := map[string]string{}
	for name, seconds := range wire.Value(w.Jobs) {
		periods[name] = formatSettingValue(wire.Duration(seconds))
	}
	return periods
}

func changedJobs(before, after *rest.Workload) (changed []changedSetting) {
	from, to := jobPeriods(before), jobPeriods(after)
	all := maps.Clone(from)
	maps.Copy(all, to)
	for _, name := range slices.Sorted(maps.Keys(all)) {
		if from[name] != to[name] {
			changed = append(changed,
				changedSetting{after.Group, "jobs." + name, cmp.Or(from[name], "null"), cmp.Or(to[name], "null")})
		}
	}
	return changed
}

// fetchTroubledWork returns the jobs in trouble and the subscriptions that are failing or behind. It searches the given
// groups, or else all that are not fine.
func fetchTroubledWork(ctx context.Context, client *clientFlags, groups []string) (troubled []rest.Placement, _ error) {
	if len(groups) == 0 {
		all, err := getAll[rest.GroupSummary](ctx, client, "/v1/groups", url.Values{})
		if err != nil {
			return nil, err
		}
		for i := range all {
			if g := &all[i].value; wire.Value(g.Health).State != health.Fine.String() {
				groups = append(groups, g.Group)
			}
		}
	}
	for _, group := range groups {
		all, err := getAll[rest.Placement](ctx, client, groupPath(group)+"/subscriptions", url.Values{})
		if err != nil && !notFound(err) {
			return nil, err
		}
		for i := range all {
			p := &all[i].value
			reason := wire.Value(p.Reason)
			if wire.Value(p.Job).Trouble != nil || reason == health.MessagesFail || reason == health.TooFarBehind {
				troubled = append(troubled, *p)
			}
		}
	}
	return troubled, nil
}

func jobRunTable(newestFirst []rest.JobRun) table {
	rows := table{{
		instant.heading("BEGAN"), "TOOK", "WORKER", "VERSION", outcome.heading("RESULT"), "EXIT",
		detail.heading("STDERR"),
	}}
	for _, run := range slices.Backward(newestFirst) {
		var code any = ""
		if run.ExitCode != nil {
			code = *run.ExitCode
		}
		rows = append(rows, []any{
			timestamp(&run.BeganAt), wire.Duration(run.DurationSeconds).Round(time.Millisecond).String(),
			run.InstanceID, textOr(run.Version, ""), run.Result, code, textOr(run.Stderr, ""),
		})
	}
	return rows
}
