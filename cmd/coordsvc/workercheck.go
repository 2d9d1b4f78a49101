package main

import (
	"context"
	"errors"
	"log/slog"

	"github.com/spf13/cobra"

	"github.com/coordsvc/coordsvc/internal/app"
	"github.com/coordsvc/coordsvc/internal/workercheck"
)

func workerCheckCommand(s *streams) *cobra.Command {
	return &cobra.Command{
		Use:   "worker-check -- COMMAND [ARGUMENT...]",
		Short: "Test a worker against timeouts, an outage, a drain, a restart and a takeover",
		Long: `Test a worker against timeouts, an outage, a drain, a restart and a takeover.

It starts a service of its own. The program finds the URL in COORDSVC_SERVER, and in place of {server} in its
arguments. The program really runs, so give it a test database. A check takes about half a minute.

The report goes to standard output, and the program's own output to standard error.
Exit code: 0 if no rule was broken, else 1. The rules are in docs/worker.md.`,
		Example: `  coordsvc worker-check -- python3 worker.py
  coordsvc worker-check -- ./worker --coordsvc {server}`,
		Args: cobra.ArbitraryArgs,
		RunE: func(cmd *cobra.Command, args []string) error {
			if len(args) == 0 {
				return usageError("no command to check; give it after --, as in: coordsvc worker-check -- ./worker")
			}
			options := app.Defaults()
			options.Listen = "127.0.0.1:0"
			options.HeartbeatTimeout = workercheck.Timeout
			options.DataDir = ""
			options.LogLevel = slog.LevelError
			err := withService(cmd.Context(), s, options, func(ctx context.Context, url string) error {
				return workercheck.Run(ctx, workercheck.Options{
					Service: url, Command: args, Environ: s.environ, Report: s.out, Output: s.err,
				})
			})
			if errors.Is(err, workercheck.ErrFailed) {
				return &exitError{code: 1}
			}
			return err
		},
	}
}
