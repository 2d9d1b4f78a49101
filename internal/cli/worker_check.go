package cli

import (
	"context"
	"encoding/json"
	"errors"
	"log/slog"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/coordsvc/coordsvc/internal/app"
	"github.com/coordsvc/coordsvc/internal/cli/parse"
	"github.com/coordsvc/coordsvc/internal/cli/workercheck"
)

func workerCheckCommand(s *streams, build app.Build) *cobra.Command {
	var o workercheck.Options
	cmd := &cobra.Command{
		Use:   "worker-check [flags] -- COMMAND [ARGUMENT...]",
		Short: "Test a worker against outages, bad proxies, drains, takeovers and elections",
		Long: `Test a worker against outages, bad proxies, drains, takeovers and elections, and exit with 1 if it
breaks a rule of docs/integrate/protocol.md.

Each test, or story, starts a service and a copy of your program. The service's URL is in
COORDSVC_SERVER, and replaces {server} in the arguments. The program really runs, so give it a test
database.`,
		Example: `  coordsvc worker-check -- python3 worker.py
  coordsvc worker-check --strict --story 'short cut' -- ./worker --coordsvc {server}`,
		Args: cobra.ArbitraryArgs,
		RunE: func(cmd *cobra.Command, args []string) error {
			o.Command = args
			return runWorkerCheck(cmd.Context(), s, build, o)
		},
	}
	flags := cmd.Flags()
	flags.BoolVar(&o.Strict, "strict", false, "fail for every broken rule, and not only for the six basic ones")
	parse.ListVar(flags, &o.Stories, "story", "run only these comma-separated stories; the story named start always runs first")
	flags.StringVar(&o.MemberConfig, "member-config", "{}", "the JSON config of the test members for a range such as 'tenant-{..}'")
	flags.IntVar(&o.Parallel, "parallel", 0, "the most copies of the program that run at once; 0: no limit")
	parse.DurationVar(flags, &o.Slack, "slack", 0, "add this to every deadline")
	flags.Lookup("slack").Hidden = true // for our own tests on a busy machine; a worker must meet the real deadlines
	return cmd
}

func runWorkerCheck(ctx context.Context, s *streams, build app.Build, o workercheck.Options) error {
	if len(o.Command) == 0 {
		return usageError("no command to check; give it after --, as in: coordsvc worker-check -- ./worker")
	}
	if o.Parallel < 0 {
		return usageError("--parallel is %d; give 0 or more", o.Parallel)
	}
	if !json.Valid([]byte(o.MemberConfig)) {
		return usageError("--member-config: %q is not JSON", o.MemberConfig)
	}
	for i, given := range o.Stories {
		o.Stories[i] = strings.Join(strings.Fields(strings.ToLower(strings.ReplaceAll(given, "-", " "))), " ")
		if !slices.Contains(workercheck.Names(), o.Stories[i]) {
			return usageError("--story: %q is none of: %s", given, strings.Join(workercheck.Names(), ", "))
		}
	}
	o.Environ = s.environ
	o.Report = s.out
	o.Output = s.err
	o.WithService = func(ctx context.Context, timeout time.Duration, use func(context.Context, string) error) error {
		options := app.Defaults()
		options.Build = build
		options.Listen = "127.0.0.1:0"
		options.HeartbeatTimeout = new(timeout)
		options.DataDir = ""
		options.LogLevel = slog.LevelError
		return withService(ctx, s, options, use)
	}
	err := workercheck.Run(ctx, o)
	if errors.Is(err, workercheck.ErrFailed) {
		return &exitError{code: 1}
	}
	return err
}
