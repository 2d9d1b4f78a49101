package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/coordsvc/coordsvc/client/rest"
	"github.com/coordsvc/coordsvc/internal/cli/parse"
	"github.com/coordsvc/coordsvc/internal/model"
)

func workloadWaitCommand(s *streams) *cobra.Command {
	w := &rolloutWait{client: &clientFlags{streams: s}}
	var limit time.Duration
	cmd := &cobra.Command{
		Use:   "wait GROUP --version V",
		Short: "Wait until a rollout is complete, or fails",
		Args:  cobra.ExactArgs(1),
		Long: `Wait until a rollout is complete: only workers with the label version=V have or can get work,
nothing is moving or orphaned, and the version has lasted for the workload's stable_for. Exit with 6
as soon as that version is failing, and with 5 if the wait times out.`,
		Example: `  coordsvc workload wait orders --version "$TAG" --wait-timeout 15m`,
		RunE: func(cmd *cobra.Command, args []string) error {
			w.group = args[0]
			w.version = strings.TrimSpace(w.version)
			if w.version == "" {
				return usageError("--version is missing or empty; give the label version of the new workers")
			}
			if cmd.Flags().Changed("timeout") && !cmd.Flags().Changed("wait-timeout") { // as in kubectl
				limit = w.client.timeout
				w.client.timeout = min(limit, callTimeout)
			}
			w.client.warnOfUnknownGroups(cmd.Context(), w.group)
			err := await(cmd.Context(), w.client, limit, w.poll)
			if exitCode(err) == exitWaitEnded && w.isPartial() {
				err = fmt.Errorf("%w\nA group is one deployment. If you deploy only a part of %s, give that part a "+
					"group of its own", err, w.group)
			}
			if w.last.text != nil {
				err = cmp.Or(err, w.client.printJSON(w.last))
			}
			return err
		},
	}
	cmd.Flags().StringVar(&w.version, "version", "", "the new workers' version label (required)")
	cmd.Flags().BoolVar(&w.failFast, "fail-fast", true, "with false, keep waiting although the version is failing")
	cmd.Flags().BoolVar(&w.allowUntested, "allow-untested", false,
		"pass a version that has never run, if the group is an idle job or has scaled to zero")
	cmd.Flags().BoolVar(&w.allowIdle, "allow-idle", false,
		"don't wait for watched workers of other versions that have no work")
	parse.LengthVar(cmd.Flags(), &limit, "wait-timeout", 10*time.Minute, "longest time to wait")
	w.client.registerInGroup(cmd)
	return cmd
}

// rolloutWait waits for the verdict on one version.
type rolloutWait struct {
	client                             *clientFlags
	group, version                     string
	failFast, allowIdle, allowUntested bool
	// oldFailures is set if the version had failed and no longer ran when the wait began. It counts the failures so
	// far, which say nothing about this deploy.
	oldFailures *int
	// hasWaited is true once a poll has found the rollout unfinished.
	hasWaited bool
	last      decoded[rest.Rollout]
}

// poll looks less often at a large group, because the service reads all of its workers and subscriptions each time.
func (w *rolloutWait) poll(ctx context.Context) error {
	const perRecord, longestPause = 150 * time.Microsecond, 4500 * time.Millisecond
	err := w.look(ctx)
	if unfinished, is := errors.AsType[*pendingError](err); is {
		records := w.last.value.Counts.Declared
		for i := range w.last.value.Versions {
			records += w.last.value.Versions[i].Workers
		}
		unfinished.pause = min(time.Duration(records)*perRecord, longestPause)
	}
	return err
}

func (w *rolloutWait) look(ctx context.Context) error {
	path := workloadPath(w.group) + "/rollout?version=" + url.QueryEscape(w.version)
	got, err := get[decoded[rest.Rollout]](ctx, w.client, path)
	hasWaited := w.hasWaited
	w.hasWaited = hasWaited || err == nil || notFound(err)
	if notFound(err) { // the group may not exist before its first rollout
		return pending("the group %q has no workload and no worker", w.group)
	} else if err != nil {
		return err
	}
	r := &got.value
	if link := textOr(r.DashboardURL, ""); link != "" && link != textOr(w.last.value.DashboardURL, "") {
		w.client.streams.warnf("watch the rollout at %s", printable(link))
	}
	w.last = got
	if len(r.Versions) == 0 {
		return errors.New("the answer has no versions")
	}
	judged := &r.Versions[len(r.Versions)-1]
	w.trackOldFailures(r, judged, hasWaited)
	switch j := r.Judgement; {
	case r.Verdict == "complete" && j != nil && j.OldWorkers > 0 && !w.allowIdle:
		return pending("%s, but without --allow-idle the wait also needs the idle workers of other versions to "+
			"stop, and %d remained", printable(j.Summary), j.OldWorkers)
	case r.Verdict == "complete":
		w.printComplete(r, judged)
		if !hasWaited && j != nil {
			w.warnOfEarlierDeploy(j)
		}
		return nil
	case r.Verdict == "failing":
		return w.failing(ctx, r, judged)
	case isTrue(r.Untested) && w.allowUntested:
		w.client.printf("%s has not run yet, and the group is at rest\n", w.version)
		return nil
	case isTrue(r.Untested):
		return pending("%s has not run, because the group is at rest; --allow-untested accepts that", w.version)
	case j != nil:
		return pending("%s", printable(j.Summary))
	}
	return w.progress(r, judged)
}

// trackOldFailures sets oldFailures at the first poll, and clears it once the version fails again or recovers.
func (w *rolloutWait) trackOldFailures(r *rest.Rollout, judged *rest.RolloutVersion, hasWaited bool) {
	failures := judged.BadRuns + *cmp.Or(r.Crashes, new(0))
	switch {
	case r.Verdict != "failing", w.oldFailures != nil && failures > *w.oldFailures:
		w.oldFailures = nil
	case w.oldFailures != nil, !hasWaited && judged.Workers == 0:
		w.oldFailures = &failures
	}
}

func (w *rolloutWait) failing(ctx context.Context, r *rest.Rollout, judged *rest.RolloutVersion) error {
	if w.oldFailures != nil {
		return pending("%s had failed before the wait began, and has not lasted since", w.version)
	}
	var text string
	if r.Judgement != nil {
		text = printable(r.Judgement.Summary)
	} else {
		text = w.version + " is failing" + w.causes(ctx, judged.Failing)
	}
	if !w.failFast {
		return pending("%s", text)
	}
	return &exitError{exitRolloutFails, errors.New(text)}
}

func (w *rolloutWait) warnOfEarlierDeploy(j *rest.RolloutJudgement) {
	age := ""
	if j.NewestWorkerSeconds != nil {
		age = ", and its newest worker started " + lengthText(*j.NewestWorkerSeconds) + " ago"
	}
	w.client.streams.warnf("%s was complete before the wait began%s; if you have deployed the same version again, "+
		"this says nothing about that deploy", w.version, age)
}

// isPartial reports whether the last poll has found work on the awaited version, and on another.
func (w *rolloutWait) isPartial() bool {
	versions := w.last.value.Versions
	hasWork := func(v rest.RolloutVersion) bool { return v.Subscriptions > 0 }
	last := len(versions) - 1
	return last > 0 && hasWork(versions[last]) && slices.ContainsFunc(versions[:last], hasWork)
}

func (w *rolloutWait) printComplete(r *rest.Rollout, judged *rest.RolloutVersion) {
	run := "workers run"
	if judged.Workers == 1 {
		run = "worker runs"
	}
	overlap := ""
	if r.LongestOverlapSeconds != nil {
		overlap = fmt.Sprintf(", and the longest overlap %.1fs", *r.LongestOverlapSeconds)
	}
	if judged.Workers == 0 {
		w.client.printf("%s is complete, and the group is at rest\n", w.version)
		return
	}
	w.client.printf("%s is complete: %d %s %d of %d subscriptions; the longest gap was %.1fs%s\n",
		w.version, judged.Workers, run, r.Counts.Served, r.Counts.Declared, r.LongestGapSeconds, overlap)
	if isTrue(r.Uncertain) {
		w.client.streams.warnf("the longest gap is uncertain, because coordsvc, its store or the bus was down")
	}
	if r.Steps != nil && r.Stepped != nil {
		w.client.streams.warnf("a step has run on %s for %d of %d subscriptions", w.version, *r.Stepped, *r.Steps)
	}
	if judged.Stalled > 0 {
		w.client.streams.warnf("runs that are stalled: %d; see `coordsvc workload show`", judged.Stalled)
	}
	if r.Counts.Missing > 0 {
		w.client.streams.warnf("subscriptions without a worker: %d; see `coordsvc workload show`", r.Counts.Missing)
	}
}

func waitingFor(r *rest.Rollout) string {
	if r.WaitingFor == nil {
		return ""
	}
	return "; still waiting for " + printable(*r.WaitingFor)
}

func (w *rolloutWait) progress(r *rest.Rollout, judged *rest.RolloutVersion) error {
	var others []string
	for _, v := range r.Versions[:len(r.Versions)-1] {
		others = append(others, fmt.Sprintf("%d on %s", v.Workers, printable(textOr(v.Version, "no version"))))
	}
	return pending(
		"%s has %d workers (others: %s) and %d of %d subscriptions; %d are missing%s",
		w.version,
		judged.Workers,
		cmp.Or(strings.Join(others, ", "), "none"),
		judged.Subscriptions,
		r.Counts.Declared,
		r.Counts.Missing,
		waitingFor(r),
	)
}

// causes returns a line for each of the first failing subscriptions, with its latest failure on the new version.
func (w *rolloutWait) causes(ctx context.Context, failing []string) string {
	var lines strings.Builder
	for _, name := range failing[:min(len(failing), 5)] {
		lines.WriteString("\n  " + name)
		// The verdict is printed even without this detail.
		p, _ := get[rest.Placement](ctx, w.client, placementPath(w.group, name))
		for _, run := range *cmp.Or(p.Runs, new([]rest.Run)) {
			end := textOr(run.End, "")
			if textOr(run.Version, "") == w.version && (end == "failed" || end == "crashed") {
				line := " failed on " + run.InstanceID
				if run.WorkerEnd != nil {
					line = " ran on " + run.InstanceID + ", which " + model.Ending(*run.WorkerEnd).Verb()
				}
				line += ": " + printable(textOr(run.Detail, ""))
				lines.WriteString(strings.TrimSuffix(line, ": "))
				break
			}
		}
	}
	return lines.String()
}
