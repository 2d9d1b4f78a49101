package cli

import (
	"cmp"
	"context"
	"encoding/json"
	"encoding/json/jsontext"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"go.yaml.in/yaml/v4"

	"github.com/coordsvc/coordsvc/internal/model"
)

// maxSetAttempts bounds the retries of workload set. They need no delay, because each conflict means that another
// client's write has succeeded.
const maxSetAttempts = 20

func workloadSetCommand(s *streams) *cobra.Command {
	client := &clientFlags{streams: s}
	dryRun := false
	cmd := &cobra.Command{
		Use: "set GROUP KEY=VALUE...", Short: "Change some settings of a group's workload, and keep the rest",
		Args: cobra.MinimumNArgs(2),
		Long: `Change some settings of a group's workload, and keep the others and its subscriptions. A group without a
workload gets one. KEY= restores a setting's default, and apply --help lists the settings.
If you keep the workload in a file, add the setting there too, because apply replaces all settings.
source= releases the workload from the files that have applied it, so that others can.`,
		Example: "  coordsvc workload set images shared_subscriptions=true heartbeat_timeout=1m",
		RunE: func(cmd *cobra.Command, args []string) error {
			group := args[0]
			if _, err := readAssignments(args[:1]); err == nil {
				return usageError("name the group before %s", group)
			}
			changes, err := readAssignments(args[1:])
			if err != nil {
				return err
			}
			client.warnOfUnknownGroups(cmd.Context(), group)
			for attempt := 1; ; attempt++ {
				err := changeSettings(cmd.Context(), client, group, changes, dryRun)
				if !isProblem(err, "workload-changed") || attempt == maxSetAttempts {
					return err
				}
			}
		},
	}
	cmd.Flags().BoolVar(&dryRun, "dry-run", false, "only show what would change")
	client.registerInGroup(cmd)
	return cmd
}

// changeSettings reads a group's workload, and writes it back with the changes unless another client has written first.
func changeSettings(ctx context.Context, client *clientFlags, group string, changes map[string]any, dryRun bool) error {
	body, err := get[map[string]jsontext.Value](ctx, client, workloadPath(group))
	if notFound(err) {
		body = map[string]jsontext.Value{"subscriptions": jsontext.Value("[]")}
	} else if err != nil {
		return err
	}
	text := func(key string) (value string) {
		_ = json.Unmarshal(body[key], &value) // it stays empty if the key is absent
		return value
	}
	origin := model.Origin{Source: text("source"), AppliedBy: model.Applier(text("applied_by"))}
	body["if_updated_at"], _ = json.Marshal(text("updated_at"))
	for key, value := range changes {
		body[key], _ = json.Marshal(value) // it is a boolean, a string or a finite number
		if value == nil {
			delete(body, key)
		}
	}
	objects := setup{workloads: []declaration{{group: group, edited: body}}}
	if err := applySetup(ctx, client, objects, applyOptions{dryRun: dryRun}); err != nil {
		return err
	}
	if _, moves := changes["source"]; !moves {
		client.streams.warnOfApply(group, origin)
	}
	return nil
}

// warnOfApply is for a command that has changed an object by hand.
func (s *streams) warnOfApply(name string, o model.Origin) {
	if o.IsManaged() {
		s.warnf("%s comes from the files of %s; make this change there too, or the next apply undoes it",
			printable(name), printable(cmp.Or(o.Source, "`coordsvc apply`")))
	}
}

// readAssignments parses KEY=VALUE arguments, and returns the values by their keys in the API. nil resets a setting to
// its default.
func readAssignments(args []string) (map[string]any, error) {
	all := model.WorkloadSettings()
	changes := map[string]any{}
	for _, arg := range args {
		key, text, found := strings.Cut(arg, "=")
		if !found {
			return nil, usageError("%q is not KEY=VALUE, such as alert_after=2m", arg)
		}
		key = strings.ReplaceAll(strings.ToLower(strings.TrimSpace(key)), "-", "_")
		if key == "source" {
			changes[key] = strings.TrimSpace(text)
			continue
		}
		i := slices.IndexFunc(all, func(s model.GroupSetting) bool { return s.Key == key })
		if key == "group" || key == "subscriptions" || key == "jobs" {
			return nil, usageError("change %s with `coordsvc workload apply`", key)
		} else if i < 0 {
			return nil, usageError("%w; see `coordsvc apply --help`", unknownSetting(key))
		}
		var value any
		if word := strings.TrimSpace(text); !slices.Contains([]string{"", "~", "null"}, strings.ToLower(word)) {
			var err error
			if value, err = readSetting(&all[i], &yaml.Node{Kind: yaml.ScalarNode, Value: word}); err != nil {
				return nil, usageError("%s: %q is not %s", key, text, expectedValue(&all[i]))
			}
		}
		changes[all[i].APIKey()] = value
	}
	return changes, nil
}

func expectedValue(s *model.GroupSetting) string {
	switch {
	case s.IsDuration():
		return "a duration such as 30s or 5m"
	case s.MostCount > 0:
		return "a whole number"
	}
	return "true or false"
}
