package cli

import (
	"strings"

	"github.com/spf13/cobra"
	"go.yaml.in/yaml/v4"

	"github.com/coordsvc/coordsvc/client/rest"
)

func workloadGetCommand(s *streams) *cobra.Command {
	client := &clientFlags{streams: s}
	cmd := &cobra.Command{
		Use: "get GROUP", Short: "Print a group's workload as a file for apply", Args: cobra.ExactArgs(1),
		Long: `Print a group's workload as a file for apply, with the settings that apply to its kind of work or are set.
The members are not part of it.`,
		Example: "  coordsvc workload get orders > orders.yaml",
		RunE: func(cmd *cobra.Command, args []string) error {
			w, err := get[decoded[rest.Workload]](cmd.Context(), client, workloadPath(args[0]))
			if err != nil {
				return err
			}
			text, err := workloadFile(&w.value)
			if err != nil {
				return err
			}
			client.printf("%s", text)
			return client.printJSON(w)
		},
	}
	client.registerInGroup(cmd)
	return cmd
}

func workloadFile(w *rest.Workload) (string, error) {
	names := make([]yaml.Node, len(w.Subscriptions))
	for i, name := range w.Subscriptions { // in quotes, a comma separates nothing
		names[i] = yaml.Node{Kind: yaml.ScalarNode, Style: yaml.DoubleQuotedStyle, Value: name}
	}
	var text strings.Builder
	encoder := yaml.NewEncoder(&text)
	encoder.SetIndent(2)
	document := map[string]any{"group": w.Group, "subscriptions": names}
	if w.Jobs != nil {
		document["jobs"] = jobPeriods(w)
	}
	err := encoder.Encode(document)
	defaults := settingsOf(nil)
	for i, setting := range settingsOf(w) {
		isPlaced := !isTrue(w.Watched) && w.Capacity != nil && w.Capacity.Workers > 0
		isForOtherWork := setting.OnlyPlaced && isTrue(w.Watched) || setting.OnlyWatched && isPlaced
		if !isForOtherWork || setting.value != defaults[i].value {
			text.WriteString(setting.Key + ": " + setting.value + "\n")
		}
	}
	return text.String(), err
}
