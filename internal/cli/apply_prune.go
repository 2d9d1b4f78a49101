package cli

import (
	"context"
	"fmt"
	"net/http"
	"net/url"

	"github.com/coordsvc/coordsvc/client/rest"
	"github.com/coordsvc/coordsvc/internal/model/wire"
)

// removalStep removes an object that its source no longer has.
type removalStep struct {
	Kind string `json:"kind"`
	Name string `json:"name"`
	path string
	// isForbidden is never true for a workload, because removing one needs no more rights than any other step.
	isForbidden bool
}

func (r *removalStep) check(context.Context, *clientFlags) error {
	if r.isForbidden {
		return &exitError{exitRefused, fmt.Errorf("--prune would remove the %s %s, which needs a token with the scope "+
			"admin; use one, or leave the webhooks alone with `coordsvc workload apply`", r.Kind, printable(r.Name))}
	}
	return nil
}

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

// findRemovals returns a step for each object of the source that no checked step keeps, and that the service lets this
// caller prune.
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
	consider := func(source, appliedBy *string, prunable *bool, r *removalStep) {
		switch {
		case wire.Value(source) != opts.source || kept[r.path]:
		case wire.Value(prunable):
			steps = append(steps, r)
		case appliedBy == nil:
			client.streams.warnf("the %s %s stays, because it is not known who applied it; if it is yours, "+
				"apply it once more before you prune it", r.Kind, printable(r.Name))
		}
	}
	workloads, err := getAll[rest.ListedWorkload](ctx, client, "/v1/workloads", url.Values{})
	for i := range workloads {
		w := &workloads[i].value
		consider(w.Source, w.AppliedBy, w.Prunable, &removalStep{
			Kind: "workload", Name: w.Group, path: workloadPath(w.Group),
		})
	}
	if err != nil || opts.onlyWorkloads {
		return steps, err
	}
	webhooks, err := getAll[rest.Webhook](ctx, client, webhooksPath, url.Values{})
	for i := range webhooks {
		w := &webhooks[i].value
		consider(w.Source, w.AppliedBy, w.Prunable, &removalStep{
			Kind: "webhook", Name: textOr(w.Name, w.ID), path: itemPath(webhooksPath, w.ID),
			isForbidden: !wire.Value(w.Editable),
		})
	}
	return steps, err
}
