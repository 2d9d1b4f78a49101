package cli

import (
	"cmp"
	"crypto/rand"
	"errors"
	"log/slog"
	"os"
	"runtime/debug"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/coordsvc/coordsvc/client"
	"github.com/coordsvc/coordsvc/internal/agent"
	"github.com/coordsvc/coordsvc/internal/cli/parse"
)

const envToken = "COORDSVC_TOKEN" //nolint:gosec // its name, not its value

// The environment variables for preemption, which is configured alike for all workers of a machine.
const (
	envWatchPreemption    = "COORDSVC_AGENT_WATCH_PREEMPTION"
	envPreemptionEndpoint = "COORDSVC_AGENT_PREEMPTION_ENDPOINT"
	envDrainOnRebalance   = "COORDSVC_AGENT_DRAIN_ON_REBALANCE"
)

// agentFlags holds the flags of `coordsvc agent`.
type agentFlags struct {
	server, logLevel   string
	labels             []string
	clouds, stopSignal string
	all                []string
	reload             string
	options            agent.Options
}

func agentCommand(s *streams) *cobra.Command {
	f := &agentFlags{options: agent.DefaultOptions()}
	cmd := &cobra.Command{
		Use:   "agent [flags] -- COMMAND [ARGUMENT...]",
		Short: "Run a program as a worker: send its heartbeats, and drain before it stops",
		Long: `Run a program as a worker. The agent sends heartbeats while the program runs. On SIGTERM, it
announces the shutdown, forwards the signal, and waits for the program to finish.

  --subscriptions   the program chooses its own work, and the agent reports it
  --replacement     run it for orphaned --subscriptions, until an ordinary worker is back
  --each            run the program once for each subscription that coordsvc assigns
  --each --every    run it as a periodic step, with a checkpoint
  --all             run one program for all assigned subscriptions, listed in a file
  --elect           run the program only while this agent leads an election

With --subscriptions, the program gets them in COORDSVC_SUBSCRIPTIONS, separated by commas.

With --each, the program gets COORDSVC_SUBSCRIPTION, COORDSVC_INDEX and COORDSVC_FENCING_TOKEN,
which also replace {subscription}, {index} and {fencing_token} in its arguments. A subscription fails
if its name could become shell code or an option there. A step reads COORDSVC_CHECKPOINT, and writes
its next checkpoint to the file in COORDSVC_CHECKPOINT_FILE. A program can report its progress to
the URL in COORDSVC_AGENT: see docs/details/agent.md.

The agent exits with the program's exit code. A replacement exits with 0 if it is not needed or has
handed its work back, and with 4 if it cannot reach coordsvc for the workload's start_within.`,
		Example: `  coordsvc agent --server http://a:8080,http://b:8080 --group orders --instance-id "$HOSTNAME" \
    --subscriptions invoices,shipping --drain-timeout 30s -- ./worker --its-own-flag
  coordsvc agent --group orders --replacement --subscriptions invoices -- ./worker
  coordsvc agent --group jobs --subscriptions backup --next-run-within 25h -- ./backup
  coordsvc agent --group bots --each 'bot-{0..7}' -- ./bot --shard {index}
  coordsvc agent --group pollers --each 'tenant-{..}' --every 30s -- ./poll
  coordsvc agent --group scrapers --all 'target-{..}' --list targets.json --reload HUP -- ./scraper
  coordsvc agent --elect nightly --once -- ./job`,
		Args: cobra.ArbitraryArgs,
		RunE: func(cmd *cobra.Command, args []string) error { return f.run(cmd, s, args) },
	}
	flags := cmd.Flags()
	o := &f.options
	flags.StringVar(&f.server, "server", "",
		"comma-separated URLs of the replicas [COORDSVC_SERVER] (default "+defaultServer+")")
	flags.StringVar(&o.Worker.Group, "group", "default", "the worker's group")
	flags.StringVar(&o.Worker.InstanceID, "instance-id", "",
		"the worker's id, or its prefix with --replacement; without it, the agent uses the host's name and its process id")
	parse.ListVar(flags, &o.Each, "each",
		"the names that this agent offers, such as 'bot-{0..7}' or 'tenant-{..}'")
	f.registerStepsAndList(flags)
	flags.IntVar(&o.Worker.Capacity, "capacity", 0,
		"with --each, the most subscriptions that this agent takes")
	flags.BoolVar(&o.Prepare, "prepare", false,
		"like --staged, but let the program load while the old owner still runs it")
	flags.BoolVar(&o.Worker.Staged, "staged", false,
		"with --each, count a program as starting until it posts to /ready or /progress")
	parse.DurationVar(flags, &o.ReadyAfter, "ready-after", 0, "with --each or --all, treat a program as ready after this time")
	flags.BoolVar(&o.ReportStderr, "report-stderr", false,
		"report the last lines of standard error with a failure; every viewer can read them")
	flags.StringVar(&o.ProbeListen, "probe-listen", "",
		"serve a readiness probe at /readyz on this address, such as :8081")
	flags.StringVar(&o.Elect, "elect", "", "run the program only while this agent leads the election of that name")
	parse.DurationVar(flags, &o.Lease, "lease", o.Lease, "with --elect, the duration of the lease")
	flags.BoolVar(&o.Once, "once", false, "with --elect, run once, or exit with 0 if another agent leads; for cron")
	flags.StringVar(&o.Worker.Incarnation, "incarnation", "",
		"a value that is new at each start; without it, the agent generates one")
	parse.ListVar(flags, &o.Worker.Subscriptions, "subscriptions", "the program's subscriptions, comma-separated")
	flags.BoolVar(&o.Replacement, "replacement", false,
		"stand in for a lost worker: run only those --subscriptions that are orphans, and hand them back")
	parse.DurationVar(flags, &o.Worker.NextRunWithin, "next-run-within", 0,
		"run the program as a job, whose next run must begin within this time; for cron")
	flags.StringArrayVar(&f.labels, "label", nil, "a label as KEY=VALUE; repeat for more")
	flags.StringVar(&o.Worker.TokenFile, "token-file", "",
		"a file with the access token, instead of ["+envToken+"]")
	flags.StringVar(&o.Worker.CAFile, "tls-ca-file", "",
		"PEM file of the CAs that verify an https:// server ["+envCAFile+"] (default the system's)")
	parse.DurationVar(flags, &o.Worker.DrainTimeout, "drain-timeout", o.Worker.DrainTimeout,
		"kill a stopping program after this time; an agent that only watches does so only if you give the flag")
	flags.StringVar(&f.stopSignal, "stop-signal", "",
		"the signal that stops the program, and also the agent (default TERM, or the one that the agent got)")
	flags.BoolVar(&o.Recycle, "recycle", false, "restart the program when it exits with 0")
	flags.BoolVar(&o.StopOnLost, "stop-on-lost", false,
		"stop the program when another process has taken over one of its subscriptions; on with a fixed --subscriptions")
	flags.BoolVar(&o.Overstay, "overstay", false,
		"do not kill the program at the end of --drain-timeout; it then shows as overdue")
	flags.StringVar(&o.Endpoint, "endpoint", o.Endpoint,
		"the loopback address at which the program reports its work; empty turns it off")
	flags.StringVar(&o.StateFile, "state-file", "", "a JSON file with the program's subscriptions and counts")
	flags.StringVar(&o.StateCommand, "state-command", "", "a shell command that prints the program's subscriptions and counts as JSON")
	parse.DurationVar(flags, &o.StateInterval, "state-interval", o.StateInterval,
		"how often to read the program's state")
	parse.DurationVar(flags, &o.SignalDelay, "signal-delay", o.SignalDelay,
		"the longest delay of a signal while the shutdown is announced")
	flags.StringVar(&f.clouds, "watch-preemption", "",
		"drain on a preemption notice from these comma-separated clouds: aws, gcp, azure ["+envWatchPreemption+"]")
	flags.BoolVar(&o.Preemption.Rebalance, "drain-on-rebalance", false,
		"also drain on AWS's rebalance recommendation, instead of only logging it ["+envDrainOnRebalance+"=true]")
	flags.StringVar(&o.Preemption.Endpoint, "preemption-endpoint", "",
		"the URL of a mock metadata service ["+envPreemptionEndpoint+"]")
	flags.StringVar(&f.logLevel, "log-level", "warn",
		"the lowest level logged to standard error: debug, info, warn or error")
	return cmd
}

func (f *agentFlags) run(cmd *cobra.Command, s *streams, args []string) error {
	o := &f.options
	// A program whose subscriptions are fixed cannot give one up, so it would run that work beside the new owner.
	if !cmd.Flags().Changed("stop-on-lost") && !o.StopOnLost {
		o.StopOnLost = len(o.Worker.Subscriptions) > 0 && o.StateFile+o.StateCommand == ""
	}
	// Keep the agent's heap small, so that it leaves memory to the program.
	debug.SetGCPercent(25)
	if err := f.fill(s, args); err != nil {
		return err
	}
	// Nobody waits for the work of a program that is only watched, and its supervisor has a deadline of its own.
	o.Worker.PatientDrain = !o.Managed() && !o.Replacement && !o.Overstay && !cmd.Flags().Changed("drain-timeout")
	signals, stop := catchSignals(o.StopSignal)
	defer stop()
	o.Signals = signals
	code, err := agent.Run(cmd.Context(), *o)
	switch {
	case errors.Is(err, agent.ErrNotStarted):
		return &exitError{agent.NotStartedCode(err), err}
	case errors.Is(err, agent.ErrUnanswered), errors.Is(err, client.ErrUnconfirmed):
		return &exitError{exitUnreachable, err}
	case err != nil:
		return usageError("%w", err)
	case code != 0:
		return &exitError{code: code} // the program has printed its own error
	}
	return nil
}

// fill builds the agent's options from the flags and the environment.
func (f *agentFlags) fill(s *streams, args []string) error {
	o := &f.options
	o.Worker.Servers = serverList(s, f.server)
	if len(o.Worker.Servers) == 0 {
		return usageError("--server has no URL; give one such as %s", defaultServer)
	}
	if err := f.fillList(); err != nil {
		return err
	}
	if o.Replacement { // duplicates with the same id would all get the work
		o.Worker.InstanceID = cmp.Or(o.Worker.InstanceID, "replacement") + "-" + strings.ToLower(rand.Text()[:8])
	}
	o.Worker.InstanceID = cmp.Or(o.Worker.InstanceID, client.DefaultInstanceID())
	o.Worker.Subscriptions = slices.DeleteFunc(o.Worker.Subscriptions, func(name string) bool { return name == "" })
	if err := cmp.Or(checkNotSplit("each", o.Each), checkNotSplit("subscriptions", o.Worker.Subscriptions),
		checkProgram(o.Each, args)); err != nil {
		return err
	}
	s.warnOfJoinedLabels(f.labels)
	s.warnOfLiterals(o.Each...)
	s.warnOfOddNames(slices.Concat(o.Each, o.Worker.Subscriptions)...)
	s.warnOfEmptyIndex(o.Each, args)
	s.warnOfRanges("subscriptions", o.Worker.Subscriptions)
	o.Worker.CAFile = cmp.Or(o.Worker.CAFile, s.getenv(envCAFile))
	if o.Worker.TokenFile == "" {
		o.Worker.Token = s.getenv(envToken)
	}
	if err := f.fillPreemption(s); err != nil {
		return err
	}
	var err error
	if o.StopSignal, err = parseSignal("--stop-signal", f.stopSignal); err != nil {
		return err
	}
	labels, err := keyValues("label", f.labels)
	if err != nil {
		return err
	}
	var level slog.Level
	if err := level.UnmarshalText([]byte(f.logLevel)); err != nil {
		return usageError("--log-level: %q is none of debug, info, warn and error", f.logLevel)
	}
	o.Worker.Labels = labels
	o.Logger = slog.New(slog.NewTextHandler(s.err, &slog.HandlerOptions{Level: level})).With("component", "agent")
	o.Worker.Logger = o.Logger
	o.Command = args
	o.Environ = s.environ
	o.Stdin = os.Stdin
	o.Stdout = s.out
	o.Stderr = s.err
	return nil
}

func (f *agentFlags) fillPreemption(s *streams) error {
	o := &f.options.Preemption
	o.Clouds = parse.List(cmp.Or(f.clouds, s.getenv(envWatchPreemption)))
	o.Endpoint = cmp.Or(o.Endpoint, s.getenv(envPreemptionEndpoint))
	if text := s.getenv(envDrainOnRebalance); text != "" && !o.Rebalance {
		drain, err := strconv.ParseBool(text)
		if err != nil {
			return usageError("%s: %q is neither true nor false", envDrainOnRebalance, text)
		}
		o.Rebalance = drain
	}
	return nil
}
