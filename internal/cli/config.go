package cli

import (
	"errors"

	"github.com/spf13/cobra"

	"github.com/coordsvc/coordsvc/internal/auth"
	"github.com/coordsvc/coordsvc/internal/cli/settings"
)

func configCommand(s *streams) *cobra.Command {
	parent := &cobra.Command{
		Use: "config", Short: "Inspect the configuration",
		RunE: func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
	}
	flags := settings.NewFlags(s.environ)
	var output outputFormat
	check := &cobra.Command{
		Use:   "check",
		Short: "Check the configuration, and print the effective settings",
		RunE: func(*cobra.Command, []string) error {
			config, err := s.load(flags)
			if err != nil {
				return err
			}
			// The file may be absent, because people also check the settings of another machine.
			if _, err := auth.Load(config.Options.AuthFile); errors.As(err, new(*auth.InvalidError)) {
				return usageError("%w", err)
			}
			if output.json {
				items := []map[string]string{}
				for _, shown := range config.Effective() {
					items = append(
						items,
						map[string]string{"name": shown.Name, "value": shown.Value, "origin": shown.Origin},
					)
				}
				return s.printJSON(map[string]any{"items": items})
			}
			s.printf("%s", config.YAML())
			return nil
		},
	}
	flags.Register(check, `Check the settings as serve would, and print each effective value with its origin. Passwords are
redacted. If a setting is wrong, the exit code is 2. -o json prints JSON.`)
	output.register(check)
	parent.AddCommand(check)
	return parent
}

// load merges a command's settings, and prints their warnings.
func (s *streams) load(flags *settings.Flags) (settings.Config, error) {
	config, err := flags.Load()
	for _, warning := range config.Warnings {
		s.warnf("%s", warning)
	}
	return config, err
}
