package api

import (
	"context"
	"fmt"
	"net/url"
	"strings"

	"github.com/coordsvc/coordsvc/internal/api/apigen"
	"github.com/coordsvc/coordsvc/internal/model/wire"
	"github.com/coordsvc/coordsvc/internal/query"
)

func (h *handlers) GetRollout(
	_ context.Context, r apigen.GetRolloutRequestObject,
) (apigen.GetRolloutResponseObject, error) {
	report, err := h.reader.JudgeRollout(r.Group, strings.TrimSpace(wire.Value(r.Params.Version)))
	out := apigen.GetRollout200JSONResponse{
		Group: r.Group, Verdict: string(report.Verdict), LongestGapSeconds: report.LongestGap.Seconds(),
		Versions: mapSlice(report.Versions, rolloutVersion), Counts: workloadCounts(report.Counts),
		WaitingFor: orNull(report.WaitingFor), Uncertain: orNull(report.Uncertain),
		LongestOverlapSeconds: orNull(report.LongestOverlap.Seconds()),
		Crashes:               orNull(report.Crashes), Untested: orNull(report.Untested),
	}
	if report.Watched {
		out.Watched = new(true)
		out.Judgement = &apigen.RolloutJudgement{
			Verdict: string(report.Verdict), Summary: report.String(), OldWorkers: report.OldWorkers,
		}
		if n := len(report.Versions); n > 0 && report.Versions[n-1].Workers > 0 {
			out.Judgement.NewestWorkerSeconds = new(report.Now.Sub(report.Versions[n-1].LastStart).Seconds())
		}
	}
	if report.Number > 0 && h.opts.DashboardURL != "" {
		out.DashboardURL = new(fmt.Sprintf("%s/rollouts/%d?group=%s", strings.TrimRight(h.opts.DashboardURL, "/"),
			report.Number, url.QueryEscape(r.Group)))
	}
	if report.Steps > 0 {
		out.Steps = &report.Steps
		out.Stepped = &report.Stepped
	}
	if n := len(out.Versions); n > 0 {
		out.Version = out.Versions[n-1].Version
	}
	return out, err
}

func rolloutVersion(v query.VersionReport) apigen.RolloutVersion {
	return apigen.RolloutVersion{
		Version: orNull(v.Name), Workers: v.Workers, Subscriptions: v.Subscriptions, BadRuns: v.BadRuns,
		Stalled: v.Stalled, Failing: orEmpty(v.Failing),
	}
}

func (h *handlers) ListRollouts(
	_ context.Context, r apigen.ListRolloutsRequestObject,
) (apigen.ListRolloutsResponseObject, error) {
	records, err := h.reader.Rollouts(r.Group)
	return apigen.ListRollouts200JSONResponse{Rollouts: mapSlice(records, rolloutRecord)}, err
}

func rolloutRecord(r query.RolloutRecord) apigen.RolloutRecord {
	out := apigen.RolloutRecord{
		Version: orNull(r.Version), From: orEmpty(r.From), BeganAt: responseTime(r.BeganAt),
		EndedAt: timeOrNull(r.EndedAt),
		Verdict: string(r.Verdict), Moves: r.Moves, LongestGapSeconds: r.LongestGap.Seconds(),
		Reason: orNull(r.Left), Summary: orNull(r.String()), FirstDrainAt: timeOrNull(r.FirstDrainAt),
		Uncertain: orNull(r.Uncertain), LongestOverlapSeconds: orNull(r.LongestOverlap.Seconds()),
		FailedRuns: orNull(r.Log.Failures),
	}
	if a := r.Afterwards; a != nil {
		out.Afterwards = &apigen.RolloutAfterwards{
			Crashes: a.Crashes, FailedRuns: a.FailedRuns, Incidents: orEmpty(a.Incidents),
			LongestGapSeconds: orNull(a.LongestGap.Seconds()),
		}
	}
	if len(r.Log.Samples) > 0 { // a rollout from an older version has no log
		out.Crashes = &r.Log.CrashCount
	}
	return out
}
