package cli

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"os/signal"
	"syscall"

	"github.com/spf13/cobra"

	"github.com/coordsvc/coordsvc/internal/app"
	"github.com/coordsvc/coordsvc/internal/cli/settings"
	"github.com/coordsvc/coordsvc/internal/telemetry"
)

func serveCommand(s *streams, build app.Build) *cobra.Command {
	flags := settings.NewFlags(s.environ)
	cmd := &cobra.Command{
		Use:   "serve",
		Short: "Start the service",
		RunE: func(cmd *cobra.Command, _ []string) error {
			config, err := flags.Load()
			if err != nil {
				return err
			}
			config.Options.Settings = config.Effective()
			config.Options.Build = build
			config.Options.Warnings = config.Warnings
			return serve(cmd.Context(), s, config.Options)
		},
	}
	flags.Register(cmd,
		`Start the service. Without settings, it runs as a single replica on 127.0.0.1:8080, with its store
in ./coordsvc-data.`)
	return cmd
}

func serve(ctx context.Context, s *streams, options app.Options) error {
	options.LogOutput = s.err
	options.InContainer = os.Getpid() == 1
	options.Getenv = s.getenv
	options.Level = new(slog.LevelVar)
	options.Level.Set(options.LogLevel)
	defer switchLevelOnSignal(options.Level, options.LogLevel)()
	options.OwnsProcess = true
	if s.errIsTerminal() && options.LogFormat == telemetry.LogFormatText {
		options.OnDashboard = func(url string) {
			_, _ = fmt.Fprintf(s.err, "\n    Open the dashboard at %s\n\n", url) // the log has it too
		}
	}
	if err := app.Run(ctx, options); err != nil {
		return fmt.Errorf("serve: %w", err)
	}
	return nil
}

// switchLevelOnSignal toggles debug logging on SIGUSR1, so that a service can be diagnosed without a restart.
func switchLevelOnSignal(level *slog.LevelVar, configured slog.Level) (stop func()) {
	signals := make(chan os.Signal, 1)
	done := make(chan struct{})
	signal.Notify(signals, syscall.SIGUSR1)
	go func() {
		for {
			select {
			case <-signals:
				if level.Level() == slog.LevelDebug {
					level.Set(configured)
				} else {
					level.Set(slog.LevelDebug)
				}
			case <-done:
				return
			}
		}
	}()
	return func() {
		signal.Stop(signals)
		close(done)
	}
}
