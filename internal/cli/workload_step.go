package cli

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/coordsvc/coordsvc/client/rest"
	"github.com/coordsvc/coordsvc/internal/model/ranges"
)

func stepHeadings() []any {
	return []any{
		"EVERY", instant.heading("SUCCEEDED"), "TOOK", instant.heading("NEXT"), lastError.heading("ERROR"),
	}
}

func stepCells(p *rest.Placement) []any {
	s := cmp.Or(p.Step, &rest.Step{})
	var every, took, next, failure string
	if s.EverySeconds > 0 {
		every = lengthText(s.EverySeconds)
	}
	if s.DurationSeconds != nil {
		took = lengthText(*s.DurationSeconds)
	}
	if p.Pause == nil {
		next = timestamp(s.DueAt)
	}
	if s.ErrorAt != nil {
		failure = fmt.Sprintf("%s %q", timestamp(s.ErrorAt), textOr(s.Error, ""))
	}
	return []any{every, timestamp(s.SucceededAt), took, next, failure}
}

// lengthText returns a duration such as 12ms, 2.5s, 1m30s or 24h.
func lengthText(seconds float64) string {
	d := time.Duration(seconds * float64(time.Second))
	unit := time.Millisecond
	switch {
	case d >= 10*time.Second:
		unit = time.Second
	case d >= time.Second:
		unit = 100 * time.Millisecond
	}
	return strings.NewReplacer("h0m0s", "h", "m0s", "m").Replace(d.Round(unit).String())
}

func runCommand(s *streams) *cobra.Command {
	run := &remedy{name: "run", done: "asked to run", needs: "is a step that can run"}
	cmd := run.command(s, "Run an extra step now, without changing the schedule")
	cmd.Example = "  coordsvc workload run reports tenant-acme --wait"
	var wait effectWait
	wait.register(cmd, "the steps have succeeded, or one has failed three times in a row")
	run.follow = func(ctx context.Context, group string, named []string, got *rest.Remedied) error {
		if got.Skipped > 0 {
			explainSkipped(ctx, run.client, group, named, got.Changed)
		}
		steps := stepWait{client: run.client, group: group, left: got.Changed}
		return wait.await(cmd, run.client, steps.look)
	}
	return cmd
}

func explainSkipped(ctx context.Context, client *clientFlags, group string, named, changed []string) {
	changed = slices.Sorted(slices.Values(changed))
	skipped := slices.DeleteFunc(ranges.Expand(named), func(name string) bool {
		_, found := slices.BinarySearch(changed, name)
		return found
	})
	for _, name := range skipped[:min(len(skipped), maxRowsShown)] {
		switch p, err := get[rest.Placement](ctx, client, placementPath(group, name)); {
		case err != nil: // the count of skipped names is printed even without a reason
		case p.Pause != nil:
			client.streams.warnf("%s is paused; resume it first", name)
		case p.Phase != "serving":
			client.streams.warnf("%s has not started as a step yet", name)
		default:
			client.streams.warnf("%s is no step, or %s reports no results of its steps", name,
				textOr(p.Owner, ""))
		}
	}
}

// stepWait waits for the steps that an operator has asked for, one after the other.
type stepWait struct {
	client *clientFlags
	group  string
	left   []string
	// errorsBefore is the error count of the first remaining subscription when the wait for it began.
	errorsBefore *int64
}

// errorsToFail is the number of consecutive errors after which a worker fails a step's run.
const errorsToFail = 3

func (w *stepWait) look(ctx context.Context) error {
	for len(w.left) > 0 {
		name := w.left[0]
		p, err := get[rest.Placement](ctx, w.client, placementPath(w.group, name))
		if err != nil {
			return err
		}
		if p.Pause != nil || p.Step == nil {
			return fmt.Errorf("%s has not run: it is now paused, or its worker reports no step", name)
		}
		w.errorsBefore = cmp.Or(w.errorsBefore, &p.Step.Errors)
		switch {
		case !p.Step.RunRequested:
		case p.Step.Errors >= errorsToFail && p.Step.Errors > *w.errorsBefore:
			return fmt.Errorf("%s has failed, and is still retried: %s", name, printable(textOr(p.Step.Error, "")))
		default:
			return pending("the step of %s has not succeeded", name)
		}
		w.left = w.left[1:]
		w.errorsBefore = nil
	}
	return nil
}
