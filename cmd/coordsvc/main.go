package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"syscall"

	"github.com/spf13/cobra"

	"github.com/coordsvc/coordsvc/internal/agent/keeper"
)

// version and revision are set by the build (-ldflags "-X main.version=v1.2.3"); a release is built from sources
// without their repository, too, where the toolchain finds no revision.
var (
	version  = ""
	revision = "" //nolint:gochecknoglobals // the linker can set nothing else
)

// The exit codes, of every subcommand but agent; `coordsvc --help` lists them.
const (
	exitOK = iota
	// exitFailed: it did not work, and nothing below says why more precisely.
	exitFailed
	// exitUsage: flags, settings or configuration are wrong.
	exitUsage
	// exitRefused: the service answered, and refused.
	exitRefused
	// exitUnreachable: no service answered, or it could not take the request now.
	exitUnreachable
	// exitWaitEnded: the time ran out before a drain or a rollout ended.
	exitWaitEnded
	// exitRolloutFails: the version that `workload wait` waited for is failing.
	exitRolloutFails
)

// exitError carries an exit code to main; without an error there is nothing to say besides.
type exitError struct {
	code int
	err  error
}

func (e *exitError) Error() string {
	if e.err == nil {
		return ""
	}
	return e.err.Error()
}

func (e *exitError) Unwrap() error { return e.err }

func main() {
	if keeper.IsKeeper() {
		keeper.Main()
		return
	}
	os.Exit(run())
}

func run() int {
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGINT, syscall.SIGTERM)
	defer stop()
	// A second signal finds Go's default again: it ends the process at once.
	go func() {
		<-ctx.Done()
		stop()
	}()
	root := rootCommand(&streams{out: os.Stdout, err: os.Stderr, environ: os.Environ()})
	root.SetArgs(os.Args[1:])
	if err := root.ExecuteContext(ctx); err != nil {
		if text := err.Error(); text != "" {
			fmt.Fprintln(os.Stderr, "coordsvc:", text)
		}
		return exitCode(err)
	}
	return exitOK
}

func exitCode(err error) int {
	var config *configError
	var exit *exitError
	switch {
	case errors.As(err, &exit):
		return exit.code
	case errors.As(err, &config):
		return exitUsage
	}
	return exitFailed
}

func usageError(format string, args ...any) error {
	return &exitError{exitUsage, fmt.Errorf(format, args...)}
}

func rootCommand(s *streams) *cobra.Command {
	root := &cobra.Command{
		Use:   "coordsvc",
		Short: "Tracks worker processes, and hands their work over when they crash or leave",
		Long: `coordsvc tracks worker processes that share subscriptions. It detects workers that crash or shut down.
It gives each subscription one owner, moves it when that worker is gone, and calls your webhooks if nothing runs it.

A subscription is a named unit of work. A peer is a worker process. To drain is to finish work before stopping.

  coordsvc serve                      starts the service on http://127.0.0.1:8080; needs no settings
  coordsvc demo                       starts it with a simulated fleet
  coordsvc agent --group orders --each 'invoices-{0..7}' -- ./worker --shard {index}
                                      runs a program once for each subscription that this agent gets
  coordsvc status                     shows how much of each group runs
  coordsvc workload show orders       lists a group's subscriptions and their owners
  coordsvc workload wait orders --version v2
                                      waits until a rollout is complete, or fails

Exit codes: 0 done · 1 failed · 2 wrong flags or configuration · 3 the service refused ·
4 the service cannot be reached or cannot take the request now · 5 the wait ran out · 6 the rollout fails.
The agent exits with its program's code instead.`,
		SilenceErrors: true, SilenceUsage: true,
		Args:             cobra.NoArgs,
		PersistentPreRun: func(cmd *cobra.Command, _ []string) { s.warnOfIgnoredVariables(cmd) },
		RunE:             func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
	}
	root.SetOut(s.out)
	root.SetErr(s.err)
	root.CompletionOptions.HiddenDefaultCmd = true
	root.SetFlagErrorFunc(func(cmd *cobra.Command, err error) error {
		return usageError("%w; see `%s --help`", err, cmd.CommandPath())
	})
	root.AddCommand(
		serveCommand(s), configCommand(s), versionCommand(s), healthcheckCommand(s),
		heartbeatCommand(s), shutdownCommand(s), agentCommand(s), tokenCommand(s), installCommand(s), demoCommand(s),
		workloadCommand(s), workerCheckCommand(s), storeCommand(s), statusCommand(s), peersCommand(s), drainCommand(s),
		cordonCommand(s), uncordonCommand(s), eventsCommand(s))
	root.AddCommand(buildTimeCommands(s)...)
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
			return usageError("%w; see `%s --help`", err, cmd.CommandPath())
		}
		return nil
	}
	for _, sub := range c.Commands() {
		wrapArgs(sub)
	}
}
