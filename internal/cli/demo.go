package cli

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"os"
	"strings"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/spf13/cobra"
	"golang.org/x/sync/errgroup"

	"github.com/coordsvc/coordsvc/internal/app"
	"github.com/coordsvc/coordsvc/internal/cli/demo"
	"github.com/coordsvc/coordsvc/internal/cli/parse"
)

type demoFlags struct {
	servers         []string
	tokenFile       string
	listen, dataDir string
	receiveOn       string
	timeout         time.Duration
	seed            uint64
	rounds          int
	join, noAuth    bool
	allowedHosts    []string
	build           app.Build
}

func demoCommand(s *streams, build app.Build) *cobra.Command {
	f := &demoFlags{build: build}
	cmd := &cobra.Command{
		Use:   "demo",
		Short: "Start the service with a simulated fleet",
		Long: `Start the service with a fleet of simulated workers, which go through a rollout, a crash and a bad
version. Ctrl-C stops the fleet.

With --server or --join, the fleet joins a running service instead. It creates orphans and triggers
webhooks, so don't point it at production.`,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if f.timeout < 500*time.Millisecond || f.timeout > time.Minute {
				return usageError("--heartbeat-timeout: %s is out of range, it may be 500ms to 1m", f.timeout)
			}
			ofService := peekSettings(s).Options
			if !cmd.Flags().Changed("listen") {
				f.listen = ofService.Listen
			}
			f.noAuth = f.noAuth || ofService.InsecureNoAuth
			f.allowedHosts = ofService.AllowedHosts
			return f.run(cmd.Context(), s, cmd.Flags().Changed("heartbeat-timeout"))
		},
	}
	parse.ListVar(cmd.Flags(), &f.servers, "server",
		"URLs of the replicas of a running service to join, comma-separated, instead of starting one")
	cmd.Flags().BoolVar(&f.join, "join", false, "if a service already runs at --listen, join it")
	cmd.Flags().StringVar(&f.tokenFile, "token-file", "",
		"when joining, a file with an admin's token, instead of ["+envToken+"]")
	cmd.Flags().StringVar(&f.receiveOn, "receive-on", "",
		"the address of the fleet's webhook receiver, instead of a free local port")
	cmd.Flags().StringVar(&f.listen, "listen", "127.0.0.1:8080",
		"address of the service that is started [COORDSVC_LISTEN]")
	cmd.Flags().BoolVar(&f.noAuth, "insecure-no-auth", false,
		"allow a --listen that other machines can reach [COORDSVC_INSECURE_NO_AUTH]")
	cmd.Flags().StringVar(&f.dataDir, "data-dir", "",
		"the service's data directory, instead of a temporary one")
	parse.DurationVar(cmd.Flags(), &f.timeout, "heartbeat-timeout", 4*time.Second,
		"the started service's heartbeat timeout, and the pace of the script")
	cmd.Flags().Uint64Var(&f.seed, "seed", 1, "seed of the script's random choices")
	cmd.Flags().IntVar(&f.rounds, "rounds", 0, "stop after this many rounds of the script; 0: run until Ctrl-C")
	return cmd
}

// run runs the demo against an existing service, or starts one. paced is true if the user chose the heartbeat timeout.
func (f *demoFlags) run(ctx context.Context, s *streams, paced bool) error {
	if local := fromListen(f.listen, false); f.join && len(f.servers) == 0 && local != "" && isService(ctx, s, local) {
		s.printf("joining the service at %s\n", local)
		f.servers = []string{local}
	}
	if len(f.servers) > 0 {
		if !paced {
			f.timeout = 0
		}
		return f.drive(ctx, s, f.servers...)
	}
	err := f.serveAndDrive(ctx, s)
	if errors.Is(err, syscall.EADDRINUSE) {
		return fmt.Errorf("%w; choose another --listen, or use --join if that is a coordsvc", err)
	}
	return err
}

// isService reports whether a ready coordsvc answers at a URL.
func isService(ctx context.Context, s *streams, server string) bool {
	client := &clientFlags{streams: s, server: server, timeout: 3 * time.Second}
	response, err := client.call(ctx, http.MethodGet, "/readyz", nil)
	var probe struct {
		Reasons []string `json:"reasons"`
	}
	return err == nil && json.Unmarshal(response, &probe) == nil && probe.Reasons != nil
}

func (f *demoFlags) serveAndDrive(ctx context.Context, s *streams) error {
	options := app.Defaults()
	options.Build = f.build
	options.Listen = f.listen
	options.InsecureNoAuth = f.noAuth
	options.AllowedHosts = append([]string{"localhost"}, f.allowedHosts...) // an empty list would allow any name
	options.HeartbeatTimeout = new(f.timeout)
	options.LogLevel = slog.LevelWarn
	options.StuckAfter = new(2 * f.timeout) // soon enough to be seen
	options.PeerRetention = 10 * time.Minute
	options.DataDir = f.dataDir
	return withService(ctx, s, options, func(ctx context.Context, url string) error { return f.drive(ctx, s, url) })
}

// withService runs a service and its simulated workers. When either ends, it stops the other, the workers first.
// Without a data directory, the store is temporary.
func withService(
	ctx context.Context, s *streams, options app.Options, workers func(ctx context.Context, url string) error,
) error {
	options.LogOutput = s.err
	if options.DataDir == "" {
		dir, err := os.MkdirTemp("", "coordsvc-demo-")
		if err != nil {
			return fmt.Errorf("make a data directory: %w", err)
		}
		defer func() { _ = os.RemoveAll(dir) }() // a leftover temporary directory does no harm
		options.DataDir = dir
	}
	listening := make(chan net.Addr, 1)
	options.OnListening = func(a net.Addr) { listening <- a }

	// The service outlives the workers, so that they can delete their webhook.
	serviceCtx, stopService := context.WithCancel(context.WithoutCancel(ctx))
	fleetCtx, stopFleet := context.WithCancel(ctx)
	defer stopService()
	var g errgroup.Group
	g.Go(func() error {
		defer stopFleet()
		return app.Run(serviceCtx, options)
	})
	g.Go(func() error {
		defer stopService()
		select {
		case address := <-listening:
			return workers(fleetCtx, fromListen(address.String(), false))
		case <-fleetCtx.Done():
			return nil
		}
	})
	return g.Wait()
}

func (f *demoFlags) drive(ctx context.Context, s *streams, servers ...string) error {
	s.printf("\n  dashboard  %s\n  end        Ctrl-C\n\n", strings.Join(servers, " "))
	token, err := tokenOf(s, f.tokenFile)
	if err != nil {
		return err
	}
	err = demo.Run(ctx, demo.Options{
		Servers: servers, Token: token, ReceiveOn: f.receiveOn, HeartbeatTimeout: f.timeout, Seed: f.seed, Out: s.out,
		Rounds: f.rounds, Call: f.caller(s, servers),
	})
	if ctx.Err() != nil && errors.Is(err, context.Canceled) {
		return nil
	}
	return err
}

// caller returns the function that sends the demo's requests. It tries each replica once, and all simulated workers
// share which one responded last.
func (f *demoFlags) caller(s *streams, servers []string) demo.Caller {
	var current atomic.Int64
	return func(ctx context.Context, method, path string, body any) ([]byte, error) {
		client := clientFlags{
			streams: &streams{out: io.Discard, err: io.Discard, environ: s.environ}, server: strings.Join(servers, ","),
			tokenFile: f.tokenFile, timeout: time.Duration(len(servers)) * callTimeout / 2,
			current: int(current.Load()),
		}
		response, err := client.call(ctx, method, path, body)
		current.Store(int64(client.current))
		if refused, is := errors.AsType[*apiError](err); is && refused.status == http.StatusConflict {
			err = fmt.Errorf("%w: %w", demo.ErrConflict, err)
		}
		return response, err
	}
}
