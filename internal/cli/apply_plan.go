package cli

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/coordsvc/coordsvc/client/rest"
)

type applyOptions struct {
	source                       string
	dryRun, prune, onlyWorkloads bool
}

// applyStep makes one object match its file, or removes it.
type applyStep interface {
	// check asks the service what would change.
	check(ctx context.Context, client *clientFlags) error
	changes() bool
	execute(ctx context.Context, client *clientFlags) error
	// report prints the change, and adds it to the result for -o json. tense is "would be " for a dry run, or "".
	report(client *clientFlags, tense string, result *applyResult)
}

// applyResult is what -o json prints.
type applyResult struct {
	Changed         bool                     `json:"changed"`
	Items           []decoded[rest.Workload] `json:"items"`
	ChangedSettings []changedSetting         `json:"changed_settings"`
	Webhooks        []appliedWebhook         `json:"webhooks,omitempty"`
	Removed         []*removalStep           `json:"removed,omitempty"`
}

// applySetup checks every object with the service, and then changes those that differ.
func applySetup(ctx context.Context, client *clientFlags, objects setup, opts applyOptions) error {
	// The webhooks come first, so that they hear of what the workloads cause. Removals come last.
	var webhooks, workloads []applyStep
	for i := range objects.webhooks {
		webhooks = append(webhooks, &webhookStep{webhookDeclaration: objects.webhooks[i]})
	}
	for i := range objects.workloads {
		workloads = append(workloads, &workloadStep{declaration: objects.workloads[i]})
	}
	checked := slices.Concat(webhooks, workloads)
	var removals []applyStep
	err := checkSteps(ctx, client, checked)
	if err == nil && opts.prune {
		removals, err = findRemovals(ctx, client, checked, opts)
	}
	if err == nil {
		err = checkSteps(ctx, client, removals)
	}
	if err != nil {
		return fmt.Errorf("nothing was changed. %w", err)
	}
	result := applyResult{Items: []decoded[rest.Workload]{}, ChangedSettings: []changedSetting{}}
	for _, steps := range [][]applyStep{webhooks, workloads, removals} {
		if err := runSteps(ctx, client, steps, opts.dryRun, &result); err != nil {
			return errors.Join(err, client.printJSON(result)) // it may have a new secret
		}
	}
	if !result.Changed {
		client.printf("nothing to change\n")
	}
	return client.printJSON(result)
}

// checkSteps reports every invalid object, but stops at any other error.
func checkSteps(ctx context.Context, client *clientFlags, steps []applyStep) error {
	refusals := make([]error, len(steps))
	err := forEach(ctx, client, len(steps), func(client *clientFlags, i int) error {
		err := steps[i].check(ctx, client)
		if exitCode(err) == exitRefused && !isProblem(err, "unauthenticated") {
			refusals[i] = err
			return nil
		}
		return err
	})
	if refused := errors.Join(refusals...); err == nil && refused != nil {
		return abridgedError{refused}
	}
	return err
}

// runSteps executes steps, and reports those that have succeeded in their order.
func runSteps(ctx context.Context, client *clientFlags, steps []applyStep, dryRun bool, result *applyResult) error {
	done := make([]bool, len(steps))
	err := forEach(ctx, client, len(steps), func(client *clientFlags, i int) (err error) {
		if !dryRun && steps[i].changes() {
			err = steps[i].execute(ctx, client)
		}
		done[i] = err == nil
		return err
	})
	tense := ""
	if dryRun {
		tense = "would be "
	}
	for i, step := range steps {
		if done[i] {
			result.Changed = result.Changed || step.changes()
			step.report(client, tense, result)
		}
	}
	return err
}
