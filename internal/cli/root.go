package cli

import (
	"context"
	"fmt"
	"io"
	"slices"

	"github.com/spf13/cobra"

	"github.com/coordsvc/coordsvc/internal/app"
	"github.com/coordsvc/coordsvc/internal/model/spelling"
)

// Process has what the program was started with.
type Process struct {
	Args, Environ  []string
	Stdout, Stderr io.Writer
	Build          app.Build
}

// Run executes one command line, and returns its exit code. The end of ctx asks the command to stop. A build can add
// more commands.
func Run(ctx context.Context, p Process, more ...*cobra.Command) int {
	s := &streams{out: p.Stdout, err: p.Stderr, environ: p.Environ}
	root := rootCommand(s, p.Build, more...)
	root.SetArgs(p.Args)
	err := root.ExecuteContext(ctx)
	if err == nil {
		return exitOK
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
		Long: `coordsvc tracks worker processes that share subscriptions. It detects workers that crash or shut down.
It gives each subscription one owner, moves it when that worker is gone, and calls your webhooks if nothing runs it.

A subscription is a named unit of work. A peer is a worker process. To drain is to finish work before stopping.

  coordsvc serve                      starts the service on http://127.0.0.1:8080; needs no settings
  coordsvc demo                       starts it with a simulated fleet
  coordsvc orphans                    lists the subscriptions that have lost their worker
  coordsvc webhook listen             prints the webhook calls about them
  coordsvc agent --group orders --each 'invoices-{0..7}' -- ./worker --shard {index}
                                      runs a program once for each subscription that this agent gets
  coordsvc status                     shows how much of each group runs
  coordsvc workload show orders       lists a group's subscriptions and their owners
  coordsvc workload wait orders --version v2
                                      waits until a rollout is complete, or fails

Exit codes: 0 done · 1 failed · 2 wrong flags or configuration · 3 the service refused ·
4 the service cannot be reached or cannot take the request now · 5 the wait ran out · 6 the rollout fails ·
7 status --check has found trouble.
The agent exits with its program's code instead.`,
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
	root.AddCommand(
		serveCommand(s, build), configCommand(s), versionCommand(s, build), healthcheckCommand(s),
		heartbeatCommand(s), shutdownCommand(s), agentCommand(s), tokenCommand(s), installCommand(s),
		demoCommand(s, build), workloadCommand(s), workerCheckCommand(s, build), storeCommand(s), statusCommand(s),
		peersCommand(s), drainCommand(s), cordonCommand(s), uncordonCommand(s), eventsCommand(s),
		orphansCommand(s), webhookCommand(s), silenceCommand(s))
	root.AddCommand(more...)
	wrapArgs(root)
	return root
}

// wrapArgs gives unexpected arguments the exit code of wrong usage.
func wrapArgs(c *cobra.Command) {
	check := c.Args
	if check == nil {
		check = cobra.NoArgs
	}
	c.Args = func(cmd *cobra.Command, args []string) error {
		if err := check(cmd, args); err != nil {
			return wrongUsage(cmd, args, err)
		}
		return nil
	}
	for _, sub := range c.Commands() {
		wrapArgs(sub)
	}
}

// wrongUsage words an error in the arguments or flags. An unknown command is the likelier cause of an unknown flag.
func wrongUsage(cmd *cobra.Command, args []string, err error) error {
	if cmd.HasSubCommands() && len(args) > 0 {
		err = fmt.Errorf("unknown command %q for %q", args[0], cmd.CommandPath())
		if meant := meantCommand(cmd, args[0]); meant != nil {
			return usageError("%w; did you mean `%s`?", err, meant.CommandPath())
		}
	}
	return usageError("%w; see `%s --help`", err, cmd.CommandPath())
}

// meantCommand also looks one level down, so that `show` finds `workload show`.
func meantCommand(parent *cobra.Command, typed string) *cobra.Command {
	candidates := slices.Clone(parent.Commands())
	for _, sub := range parent.Commands() {
		candidates = append(candidates, sub.Commands()...)
	}
	for _, candidate := range candidates {
		if candidate.IsAvailableCommand() && spelling.NearMiss(typed, []string{candidate.Name()}) != "" {
			return candidate
		}
	}
	return nil
}
