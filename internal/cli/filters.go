package cli

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// refuseEmptyFilters returns an error for a filter that is given but empty. That comes from an unset shell variable,
// and would otherwise select everything, or the default group.
func refuseEmptyFilters(cmd *cobra.Command, args []string) error {
	const advice = "is empty; if it comes from a variable, set that, and otherwise leave it out"
	isBlank := func(text string) bool { return strings.Trim(text, " \t\r\n,") == "" }
	if strings.HasSuffix(cmd.Use, groupArgument) && slices.ContainsFunc(args, isBlank) {
		return usageError("the group %s", advice)
	}
	filters := []string{"group", "instance-id", "subscription", "type", "status", "label"}
	if cmd.GroupID == runSection { // there, the others describe a worker
		filters = []string{"group"}
	}
	for _, name := range filters {
		flag := cmd.Flags().Lookup(name)
		if flag == nil || !flag.Changed {
			continue
		}
		values := []string{flag.Value.String()}
		if repeated, is := flag.Value.(pflag.SliceValue); is {
			values = repeated.GetSlice()
		}
		if slices.ContainsFunc(values, isBlank) {
			return usageError("--%s %s", name, advice)
		}
	}
	return nil
}
