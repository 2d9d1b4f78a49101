package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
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
	return cmp.Or(err, errors.Join(refusals...))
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

// removalStep removes an object that its source no longer has.
type removalStep struct {
	Kind string `json:"kind"`
	Name string `json:"name"`
	path string
}

func (*removalStep) check(context.Context, *clientFlags) error { return nil }

func (*removalStep) changes() bool { return true }

func (r *removalStep) execute(ctx context.Context, client *clientFlags) error {
	if _, err := client.call(ctx, http.MethodDelete, r.path, nil); err != nil && !notFound(err) {
		return fmt.Errorf("%s %s: %w", r.Kind, r.Name, err)
	}
	return nil
}

func (r *removalStep) report(client *clientFlags, tense string, result *applyResult) {
	client.printf("%s %s %sremoved\n", r.Kind, printable(r.Name), tense)
	result.Removed = append(result.Removed, r)
}

// findRemovals returns a step for each object of the source that no checked step keeps.
func findRemovals(
	ctx context.Context, client *clientFlags, checked []applyStep, opts applyOptions,
) (steps []applyStep, _ error) {
	kept := map[string]bool{}
	for _, step := range checked {
		switch s := step.(type) {
		case *workloadStep:
			kept[workloadPath(s.group)] = true
		case *webhookStep:
			kept[itemPath(webhooksPath, s.change.Webhook.ID)] = true
		}
	}
	consider := func(source *string, r *removalStep) {
		if textOr(source, "") == opts.source && !kept[r.path] {
			steps = append(steps, r)
		}
	}
	workloads, err := getAll[rest.ListedWorkload](ctx, client, "/v1/workloads", url.Values{})
	for _, w := range workloads {
		consider(w.value.Source, &removalStep{"workload", w.value.Group, workloadPath(w.value.Group)})
	}
	if err != nil || opts.onlyWorkloads {
		return steps, err
	}
	webhooks, err := getAll[rest.Webhook](ctx, client, webhooksPath, url.Values{})
	for i := range webhooks {
		w := &webhooks[i].value
		consider(w.Source, &removalStep{"webhook", textOr(w.Name, w.ID), itemPath(webhooksPath, w.ID)})
	}
	return steps, err
}
