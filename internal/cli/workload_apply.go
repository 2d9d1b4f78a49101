package cli

import (
	"cmp"
	"context"
	"net/http"
	"slices"

	"github.com/coordsvc/coordsvc/client/rest"
	"github.com/coordsvc/coordsvc/internal/model/wire"
)

// splitLists reads an item such as `- stock, mail` as two names, unless the group has declared that exact item.
func (w *declaration) splitLists(ctx context.Context, client *clientFlags) {
	if len(w.lists) == 0 {
		return
	}
	current, err := get[rest.Workload](ctx, client, workloadPath(w.group))
	unknown := err != nil && !notFound(err)
	w.request.Subscriptions = splitNames(w.request.Subscriptions, func(item string) bool {
		return unknown || !slices.Contains(w.lists, item) || slices.Contains(current.Subscriptions, item)
	})
	for _, item := range w.lists {
		if !slices.Contains(w.request.Subscriptions, item) {
			client.streams.warnf("%q is read as a list; put it in quotes if it is one name", item)
		}
	}
}

// workloadStep applies a workload. before has no UpdatedAt if the group declares nothing yet.
type workloadStep struct {
	declaration

	before rest.Workload
	after  decoded[rest.Workload]
	// settings has those that change.
	settings []changedSetting
}

func (w *workloadStep) check(ctx context.Context, client *clientFlags) (err error) {
	if err := w.put(ctx, client, "?dry_run=true"); err != nil {
		return err
	}
	switch w.before, err = get[rest.Workload](ctx, client, workloadPath(w.group)); {
	case notFound(err):
		w.settings = changedSettings(settingsOf(nil), &w.after.value)
	case err != nil:
		return w.locate("group", w.group, err)
	default:
		w.settings = changedSettings(settingsOf(&w.before), &w.after.value)
	}
	w.settings = append(w.settings, changedJobs(&w.before, &w.after.value)...)
	return nil
}

func (w *workloadStep) changes() bool {
	return w.before.UpdatedAt == nil || len(w.settings) > 0 ||
		!slices.Equal(w.before.Subscriptions, w.after.value.Subscriptions) ||
		len(w.originChanges()) > 0
}

func (w *workloadStep) originChanges() []changedSetting {
	after := &w.after.value
	return slices.DeleteFunc([]changedSetting{
		{w.group, "source", textOr(w.before.Source, "null"), textOr(after.Source, "null")},
		{w.group, "applied_by", textOr(w.before.AppliedBy, "null"), textOr(after.AppliedBy, "null")},
	}, func(c changedSetting) bool { return c.From == c.To || w.before.UpdatedAt == nil })
}

func (w *workloadStep) execute(ctx context.Context, client *clientFlags) error {
	return w.put(ctx, client, "")
}

func (w *workloadStep) put(ctx context.Context, client *clientFlags, query string) (err error) {
	var body any = w.request
	if w.edited != nil {
		body = w.edited
	}
	w.after, err = callFor[decoded[rest.Workload]](ctx, client,
		request{method: http.MethodPut, path: workloadPath(w.group) + query, body: body})
	return w.locate("group", w.group, err)
}

func (w *workloadStep) report(client *clientFlags, tense string, result *applyResult) {
	result.Items = append(result.Items, w.after)
	result.ChangedSettings = append(result.ChangedSettings, w.settings...)
	defer warnOfSettings(client.streams, &w.after.value)
	if !w.changes() {
		return
	}
	client.printf("%s %sdeclared\n", w.group, tense)
	for _, c := range slices.Concat(w.settings, w.originChanges()) {
		client.printf("  %s changes from %s to %s\n", c.Setting, printable(c.From), printable(c.To))
	}
	printChanges(client, &w.after.value)
}

type changedSetting struct {
	Group   string `json:"group"`
	Setting string `json:"setting"`
	From    string `json:"from"`
	To      string `json:"to"`
}

func changedSettings(before []workloadSetting, after *rest.Workload) (changed []changedSetting) {
	for i, now := range settingsOf(after) {
		if now.value != before[i].value {
			changed = append(changed, changedSetting{after.Group, now.Key, before[i].value, now.value})
		}
	}
	return changed
}

func printChanges(client *clientFlags, after *rest.Workload) {
	changes := cmp.Or(after.Changes, &rest.WorkloadChanges{})
	for _, name := range changes.Added {
		client.printf("  + %s\n", name)
	}
	for _, name := range changes.Removed {
		client.printf("  - %s\n", name)
	}
	for _, m := range changes.Moves {
		client.printf("  %s moves from %s to %s\n", m.Subscription,
			textOr(m.From, "no worker"), textOr(m.To, "no worker"))
	}
}

// warnOfSettings warns of the settings that have no effect.
func warnOfSettings(s *streams, got *rest.Workload) {
	for _, warning := range wire.Value(got.Warnings) {
		s.warnf("%s: %s", printable(got.Group), printable(warning))
	}
}
