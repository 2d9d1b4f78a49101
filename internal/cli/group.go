package cli

import (
	"context"
	"errors"
	"net/http"
	"net/url"
	"slices"

	"github.com/spf13/cobra"

	"github.com/coordsvc/coordsvc/client/rest"
	"github.com/coordsvc/coordsvc/internal/model/spelling"
)

// acceptGroupFlag lets --group replace a command's first argument. If the service finds nothing, the command
// checks whether the group was mistyped.
func (f *clientFlags) acceptGroupFlag(cmd *cobra.Command) {
	var group string
	cmd.Flags().StringVar(&group, "group", "", "the group, in place of the first argument")
	check, run := cmd.Args, cmd.RunE
	withGroup := func(args []string) []string {
		if group == "" {
			return args
		}
		return slices.Concat([]string{group}, args)
	}
	cmd.Args = func(cmd *cobra.Command, args []string) error { return check(cmd, withGroup(args)) }
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if group != "" && len(args) > 0 && f.hasGroup(cmd.Context(), args[0]) {
			return usageError("%q is a group too; give the group as the first argument, and leave --group out", args[0])
		}
		args = withGroup(args)
		err := run(cmd, args)
		if notFound(err) {
			f.warnOfUnknownGroups(cmd.Context(), args[0])
		}
		return err
	}
}

// registerInGroup registers the flags of a command whose first argument is a group.
func (f *clientFlags) registerInGroup(cmd *cobra.Command) {
	f.registerWithOutput(cmd)
	f.acceptGroupFlag(cmd)
}

// groupPath is the path of a watched or placed group.
func groupPath(group string) string { return "/v1/groups/" + url.PathEscape(group) }

func (f *clientFlags) hasGroup(ctx context.Context, group string) bool {
	_, err := get[rest.Workload](ctx, f, workloadPath(group))
	return err == nil
}

// lacksGroup reports whether the service says that the group does not exist, or is not visible to the token.
func (f *clientFlags) lacksGroup(ctx context.Context, group string) bool {
	peers, err := get[page[rest.Peer]](ctx, f, "/v1/peers?limit=1&group="+url.QueryEscape(group))
	if refused, is := errors.AsType[*apiError](err); is && refused.status == http.StatusForbidden {
		// The only route that the members scope may read.
		_, err = get[page[rest.Member]](ctx, f, workloadPath(group)+"/members?limit=1")
		return err != nil
	}
	if err != nil || len(peers.Items) > 0 {
		return false
	}
	_, err = get[rest.Workload](ctx, f, groupPath(group))
	return notFound(err)
}

// groupsIn parses the values of a --group filter. It returns nil for all groups.
func (f *clientFlags) groupsIn(ctx context.Context, typed []string) []string {
	return splitNames(typed, func(group string) bool { return !f.lacksGroup(ctx, group) })
}

func (f *clientFlags) warnOfUnknownGroups(ctx context.Context, groups ...string) {
	for _, group := range groups {
		if !f.lacksGroup(ctx, group) {
			continue
		}
		all, _ := getAll[rest.GroupSummary](ctx, f, "/v1/groups", url.Values{}) // a worker's token gets no list
		known := make([]string, len(all))
		for i := range all {
			known[i] = all[i].value.Group
		}
		f.streams.warnf("the group %q has no worker and no workload%s", group, spelling.DidYouMean(group, known))
	}
}

// overlap reports whether two lists share a group. An empty list stands for all groups.
func overlap(a, b []string) bool {
	inB := func(group string) bool { return slices.Contains(b, group) }
	return len(a) == 0 || len(b) == 0 || slices.ContainsFunc(a, inB)
}
