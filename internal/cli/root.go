package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/coordsvc/coordsvc/internal/app"
	"github.com/coordsvc/coordsvc/internal/model/spelling"
)

// Process has the program's arguments, environment and streams.
type Process struct {
	Args, Environ  []string
	Stdout, Stderr io.Writer
	Build          app.Build
}

// Run executes one command line, and returns its exit code. Cancelling ctx stops the command. more has additional
// subcommands.
func Run(ctx context.Context, p Process, more ...*cobra.Command) int {
	s := &streams{out: p.Stdout, err: p.Stderr, environ: p.Environ}
	root := rootCommand(s, p.Build, more...)
	root.SetArgs(p.Args)
	err := root.ExecuteContext(ctx)
	if err == nil {
		return exitOK
	}
	if errors.Is(err, fs.ErrPermission) { // in a container, the user is not the one who typed the command
		err = fmt.Errorf("%w (coordsvc runs as user %d and group %d)", err, os.Geteuid(), os.Getegid())
	}
	if text := err.Error(); text != "" {
		s.warnf("%s", text)
	}
	return exitCode(err)
}

func rootCommand(s *streams, build app.Build, more ...*cobra.Command) *cobra.Command {
	wantsVersion := false
	root := &cobra.Command{
		Use:   "coordsvc",
		Short: "Tracks worker processes, and hands their work over when they crash or leave",
		Long: `coordsvc tracks worker processes that share subscriptions, which are named units of work.
It gives each subscription one owner, moves it when that worker crashes or leaves,
and calls your webhooks if it does not run.

  coordsvc serve                  start the service on http://127.0.0.1:8080
  coordsvc status                 show how much of each group is running
  coordsvc workload show orders   list a group's subscriptions and their owners

Exit codes: 0 success · 1 failure · 2 wrong flags or configuration · 3 the service refused the
request · 4 the service is unreachable or unavailable · 5 the wait timed out · 6 the rollout is
failing · 7 status --check found a problem. The agent exits with its program's code instead.`,
		SilenceErrors: true, SilenceUsage: true,
		Args:             cobra.NoArgs,
		PersistentPreRun: func(cmd *cobra.Command, _ []string) { s.warnOfIgnoredVariables(cmd) },
		RunE: func(cmd *cobra.Command, _ []string) error {
			if wantsVersion {
				printVersion(s, build)
				return nil
			}
			return cmd.Help()
		},
	}
	root.Flags().BoolVar(&wantsVersion, "version", false, "print the version")
	root.SetOut(s.out)
	root.SetErr(s.err)
	root.CompletionOptions.HiddenDefaultCmd = true
	root.SetFlagErrorFunc(func(cmd *cobra.Command, err error) error { return wrongUsage(cmd, cmd.Flags().Args(), err) })
	addSection(root, runSection, serveCommand(s, build), demoCommand(s, build), agentCommand(s), heartbeatCommand(s),
		shutdownCommand(s), workerCheckCommand(s, build))
	addSection(root, "Watch", statusCommand(s), groupsCommand(s), workersCommand(s), orphansCommand(s),
		alarmsCommand(s), incidentsCommand(s), rolloutsCommand(s), eventsCommand(s), auditCommand(s))
	addSection(root, "Operate", applyCommand(s), workloadCommand(s), drainCommand(s), cordonCommand(s),
		uncordonCommand(s), silenceCommand(s))
	addSection(root, "Administer", webhookCommand(s), tokenCommand(s), storeCommand(s), configCommand(s),
		healthcheckCommand(s), installCommand(s), versionCommand(s, build))
	root.SetHelpCommandGroupID("Administer")
	root.AddCommand(more...)
	wrapArgs(root)
	s.fitHelp(root)
	return root
}

const runSection = "Run"

// addSection adds commands under a heading of the parent's help.
func addSection(parent *cobra.Command, heading string, commands ...*cobra.Command) {
	parent.AddGroup(&cobra.Group{ID: heading, Title: heading + ":"})
	for _, c := range commands {
		c.GroupID = heading
	}
	parent.AddCommand(commands...)
}

// wrapArgs gives unexpected arguments and empty filters the exit code of wrong usage.
func wrapArgs(c *cobra.Command) {
	check := c.Args
	if check == nil {
		check = cobra.NoArgs
	}
	c.Args = func(cmd *cobra.Command, args []string) error {
		if err := check(cmd, args); err != nil {
			return wrongUsage(cmd, args, err)
		}
		return refuseEmptyFilters(cmd, args)
	}
	for _, sub := range c.Commands() {
		wrapArgs(sub)
	}
}

// wrongUsage returns the error for wrong arguments or flags. It reports an unknown flag as an unknown command if that
// is the likelier cause.
func wrongUsage(cmd *cobra.Command, args []string, err error) error {
	mayBeGroup := len(args) == 1 && strings.HasSuffix(cmd.Use, groupArgument)
	if cmd.HasSubCommands() && len(args) > 0 && !mayBeGroup {
		err = fmt.Errorf("unknown command %q for %q", args[0], cmd.CommandPath())
		if meant := suggestCommand(cmd, args[0]); meant != nil {
			return usageError("%w; did you mean `%s`?", err, meant.CommandPath())
		}
	}
	return usageError("%w; see `%s --help`", err, cmd.CommandPath())
}

// suggestCommand returns the command that a user probably meant. It searches the parent's subcommands first, and then
// the other commands, so `show` finds `workload show`, and `workload list` finds `groups`.
func suggestCommand(parent *cobra.Command, typed string) *cobra.Command {
	candidates := slices.Concat(parent.Commands(), parent.Root().Commands())
	for _, sub := range parent.Commands() {
		candidates = append(candidates, sub.Commands()...)
	}
	for _, candidate := range candidates {
		names := slices.Concat([]string{candidate.Name()}, candidate.SuggestFor)
		if candidate.IsAvailableCommand() && candidate != parent && spelling.NearMiss(typed, names) != "" {
			return candidate
		}
	}
	return nil
}
